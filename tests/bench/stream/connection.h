#pragma once
// A client's connection of the stream protocol, for one thread. Every call throws Failure if the
// broker refuses it, closes the connection, or is silent for longer than the target's timeout.
// Views into received frames live until the next call.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "amqp/wire.h"
#include "tests/bench/socket.h"
#include "tests/bench/stream/options.h"

namespace bench::stream {

// The fields of a command, behind its key, version and correlation id.
class Fields {
 public:
  template <typename T>
  Fields& number(T value) {
    char encoded[sizeof value];
    amqp::wire::store(encoded, value);
    return raw({encoded, sizeof value});
  }
  Fields& count(std::size_t items) { return number(static_cast<std::uint32_t>(items)); }
  Fields& text(std::string_view value) {
    return number(static_cast<std::uint16_t>(value.size())).raw(value);
  }
  Fields& raw(std::string_view value) {
    bytes_ += value;
    return *this;
  }

  std::string_view bytes() const { return bytes_; }

 private:
  std::string bytes_;
};

// The nodes that the broker advertises for a stream.
struct Placement {
  std::optional<Node> leader;
  std::vector<Node> followers;
};

class Connection {
 public:
  // Logs in, and opens the default vhost.
  Connection(const Target& target, const Node& node);

  const std::string& product() const { return product_; }  // With its version.
  std::uint32_t frame_max() const { return frame_max_; }   // 0 means no limit.

  // Returns the fields of the response behind its code. `what` names the request in an error.
  amqp::Decoder ask(std::string_view what, std::uint16_t key, const Fields& fields);
  Placement locate(std::string_view stream);
  void send(std::uint16_t key, const Fields& fields);
  void send_frame(std::string_view frame);
  // Returns the fields of the next frame other than a heartbeat, which has to have this key.
  amqp::Decoder receive(std::uint16_t key);

 private:
  void log_in(const Target& target);
  amqp::Decoder request(std::uint16_t key, const Fields& fields);
  std::string_view next_frame();
  void read_more(std::size_t missing);
  short wait_for(short events) const;

  Socket socket_;
  int timeout_seconds_;
  std::string product_;
  std::uint32_t frame_max_ = 0;
  std::uint32_t correlation_id_ = 0;
  std::vector<char> buffer_;  // The bytes from begin_ to end_ are received, but not yet taken.
  std::size_t begin_ = 0, end_ = 0;
};

}  // namespace bench::stream
