#pragma once
// The client's side of opening a connection and its channel 1: frames in, frames out, no I/O.
// It takes the server's channel-max and frame-max as they are.

#include <cstdint>
#include <optional>
#include <string>

#include "amqp/frame.h"
#include "amqp/table.h"

namespace coney::client {

struct Login {
  std::string mechanism = "PLAIN";
  std::string response = std::string("\0guest\0guest", 12);
  std::optional<std::string> secure_response{};  // The answer to connection.secure.
  std::string vhost = "/";
  amqp::Table properties{};  // Beside the capabilities.
  bool consumer_cancel_notify = false;
  std::uint16_t heartbeat = 0;  // Seconds; 0 asks for none.
};
Login plain_login(const std::string& user, const std::string& password);

// A table as methods carry it, without its length.
std::string encoded(const amqp::Table& table);

class Handshake {
 public:
  // `login` outlives the handshake.
  explicit Handshake(const Login& login) : login_(&login) {}

  enum class State : std::uint8_t { kGoingOn, kOpen, kFailed };

  // Takes a frame and appends the answer to `out`. The protocol header goes first, by the caller.
  State on_frame(const amqp::Frame& frame, std::string& out);

  std::uint32_t frame_max() const { return frame_max_; }
  // Both as the server has offered them.
  const std::string& mechanisms() const { return mechanisms_; }
  std::uint16_t channel_max() const { return channel_max_; }
  // After kFailed: what the server said.
  const std::string& error() const { return error_; }

 private:
  State on_start(std::string_view arguments, std::string& out);
  State on_tune(std::string_view arguments, std::string& out);
  State fail(std::string why);

  const Login* login_;
  std::string mechanisms_;
  std::uint16_t channel_max_ = 0;
  std::uint32_t frame_max_ = 131072;
  std::string error_;
};

// "connection.close 403 ACCESS_REFUSED - ..." for a close method, the method's name for others.
std::string describe_method(std::uint32_t id, std::string_view arguments);

}  // namespace coney::client
