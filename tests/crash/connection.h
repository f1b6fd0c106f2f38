#pragma once
// A connection to the broker under load: nothing blocks, and when the broker dies what it had sent
// before is still taken. One channel, number 1.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "amqp/frame.h"
#include "amqp/methods.h"
#include "tests/bench/client.h"
#include "tests/bench/login.h"

namespace coney::crash {

using Incoming = client::Message;

class Connection : private client::Handler {
 public:
  // Views live until the call returns.
  class Handler {
   public:
    virtual ~Handler() = default;
    virtual void on_delivery(const Incoming&) {}
    virtual void on_confirm(std::uint64_t, bool /*multiple*/, bool /*ack*/) {}
    // Any other method, without its content; `arguments` for decode_arguments().
    virtual void on_answer(std::uint32_t id, std::string_view arguments) = 0;
  };

  // Takes over what was opened and set up.
  Connection(bench::Client&& opened, Handler& handler) : Connection(opened.release(), handler) {}

  int fd() const { return socket_.fd(); }
  std::size_t unsent() const { return protocol_.unsent(); }
  template <typename Method>
  void send(const Method& method) {
    protocol_.send(1, method);
  }
  void publish(std::string_view exchange, std::string_view key, std::string_view properties,
               std::string_view body);

  // Writes what the socket takes; reads and handles what is there. False once the stream has ended.
  bool write();
  bool read();
  // Without waiting: all that the broker has sent. REQUIRES: it is dead, or will be forgotten.
  void read_rest();

 private:
  Connection(std::pair<bench::Socket, client::Protocol> opened, Handler& handler)
      : socket_(std::move(opened.first)), protocol_(std::move(opened.second)), handler_(handler) {}

  std::size_t receive();  // 0: there is nothing, or the stream has ended (alive_)
  void on_message(client::Message message) override;
  void on_confirm(std::uint64_t number, bool multiple, bool is_ack) override {
    handler_.on_confirm(number, multiple, is_ack);
  }
  void on_answer(std::uint16_t /*channel*/, std::uint32_t id, std::string_view arguments) override {
    handler_.on_answer(id, arguments);
  }
  void on_cancel(std::string_view consumer) override { tell(amqp::BasicCancel{consumer}); }
  void on_alarm(std::optional<std::string_view> reason) override;
  void on_close(const client::Close& close) override;
  template <typename Method>
  void tell(const Method& method) {
    std::string payload;
    amqp::encode_method(payload, method);
    handler_.on_answer(Method::kMethod.id.packed(), std::string_view(payload).substr(4));
  }

  bench::Socket socket_;
  client::Protocol protocol_;
  Handler& handler_;
  bool alive_ = true;
};

}  // namespace coney::crash
