#pragma once
// The client's side of an AMQP connection, without I/O. It opens the connection and channel 1,
// encodes what is to be sent, and turns the bytes that come into calls of a handler. A malformed
// frame, or an unexpected one while it opens, is thrown as std::runtime_error.

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "amqp/properties.h"
#include "tests/client/handshake.h"
#include "tests/client/method_frame.h"

namespace coney::client {

struct Message {
  enum class Kind : std::uint8_t { kDelivered, kGot, kReturned };

  Kind kind{};
  std::uint64_t tag = 0;
  bool redelivered = false;
  std::string consumer{}, routing_key{};
  std::string properties{};  // Flags and values, as they came.
  std::string body{};
};

struct Close {
  bool only_channel = false;
  std::uint16_t code = 0;
  std::string text;
  std::uint16_t channel = 0;
};

// Its methods may send and may throw. Views live until the method returns.
class Handler {
 public:
  virtual ~Handler() = default;
  virtual void on_message(Message message) = 0;
  virtual void on_confirm(std::uint64_t /*number*/, bool /*multiple*/, bool /*is_ack*/) {}
  virtual void on_cancel(std::string_view /*consumer*/) {}
  // The reason of connection.blocked; nullopt for connection.unblocked.
  virtual void on_alarm(std::optional<std::string_view> /*reason*/) {}
  // The server closes a channel or the connection. The answer is in the output already.
  virtual void on_close(const Close& close) = 0;
  // Any other method; `arguments` are for amqp::decode_arguments().
  virtual void on_answer(std::uint16_t channel, std::uint32_t id, std::string_view arguments) = 0;
};

class Protocol {
 public:
  explicit Protocol(Login login);

  // Channel 1 is open.
  bool is_open() const { return is_open_; }
  const Handshake& handshake() const { return handshake_; }

  // ---- to the server ----
  // The bytes that are to be sent. The caller erases those that it has sent.
  std::string& output() { return output_; }
  std::size_t unsent() const { return output_.size(); }
  template <typename Method>
  void send(std::uint16_t channel, const Method& method) {
    append_method(output_, channel, method);
  }
  // A publish on channel 1 in two parts. The properties are decoded, or are flags and values.
  void begin_publish(const amqp::BasicPublish& method, const amqp::PropertyList& properties,
                     std::size_t body_size);
  void begin_publish(const amqp::BasicPublish& method, std::string_view properties,
                     std::size_t body_size);
  void end_publish(std::string_view body);

  // ---- from the server ----
  void receive(std::string_view bytes);
  // Handles the next frame. False: no whole frame has come.
  bool take_frame(Handler& handler);
  // The bytes that have come and that take_frame() has not handled.
  std::string_view unread() const { return std::string_view(input_).substr(taken_); }

 private:
  void take_method(const amqp::Frame& frame, Handler& handler);
  bool take_close(const amqp::Frame& frame, Handler& handler);
  void take_content(const amqp::Frame& frame, Handler& handler);

  std::unique_ptr<const Login> login_;
  Handshake handshake_;
  bool is_open_ = false;
  std::string input_, output_;
  std::size_t taken_ = 0;           // Of the input.
  std::optional<Message> message_;  // Its content is coming.
  std::uint64_t body_size_ = 0;
};

}  // namespace coney::client
