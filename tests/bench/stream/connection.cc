#include "tests/bench/stream/connection.h"

#include <poll.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <map>

#include "tests/bench/failure.h"
#include "tests/bench/stream/keys.h"

namespace bench::stream {
namespace {

// RabbitMQ delivers chunks that exceed the negotiated frame size.
constexpr std::size_t kLargestFrame = std::size_t{256} * 1024 * 1024;
constexpr std::size_t kSmallestRead = std::size_t{64} * 1024;

std::string_view take_text(amqp::Decoder& from) {
  return from.bytes(from.u16());
}

std::string product_in(amqp::Decoder from) {
  std::map<std::string_view, std::string_view> properties;
  for (std::uint32_t left = from.u32(); left > 0 && from.ok(); --left) {
    const std::string_view name = take_text(from);
    properties[name] = take_text(from);
  }
  return fmt::format("{} {}", properties["product"], properties["version"]);
}

std::map<std::uint16_t, Node> take_nodes(amqp::Decoder& from) {
  std::map<std::uint16_t, Node> nodes;
  for (std::uint32_t left = from.u32(); left > 0 && from.ok(); --left) {
    Node& node = nodes[from.u16()];
    node.host = take_text(from);
    node.port = from.u32();
  }
  return nodes;
}

Failure unexpected(std::uint16_t got, amqp::Decoder from) {
  if (got == key::kClose) {
    from.u32();
    const std::uint16_t code = from.u16();
    return Failure("the broker closed the connection with code {}: {}", code, take_text(from));
  }
  if (got == key::kPublishError) {
    from.bytes(1 + 4 + 8);  // The publisher, the number of errors, and the first publishing id.
    return Failure("the broker refused a message with code {}", from.u16());
  }
  if (got == key::kMetadataUpdate) return Failure("the stream has become unavailable");
  return Failure("the broker sent an unexpected frame with the key {:#x}", got);
}

}  // namespace

Connection::Connection(const Target& target, const Node& node)
    : socket_(connect_to(resolve({.host = node.host, .port = std::to_string(node.port)}))),
      timeout_seconds_(target.timeout_seconds) {
  socket_.set_non_blocking();
  product_ = product_in(ask("the client's properties", key::kPeerProperties,
                            Fields().count(1).text("product").text("coney-stream-bench")));
  log_in(target);
  frame_max_ = receive(key::kTune).u32();
  send(key::kTune, Fields().number(frame_max_).number(std::uint32_t{0}));  // No heartbeats.
  ask("the vhost", key::kOpen, Fields().text("/"));
}

void Connection::log_in(const Target& target) {
  ask("the SASL handshake", key::kSaslHandshake, {});
  const std::string plain = '\0' + target.user + '\0' + target.password;
  ask("the login", key::kSaslAuthenticate, Fields().text("PLAIN").count(plain.size()).raw(plain));
}

amqp::Decoder Connection::request(std::uint16_t key, const Fields& fields) {
  send(key, Fields().number(++correlation_id_).raw(fields.bytes()));
  amqp::Decoder response = receive(key | key::kResponse);
  if (response.u32() != correlation_id_) throw Failure("a response has a wrong correlation id");
  return response;
}

amqp::Decoder Connection::ask(std::string_view what, std::uint16_t key, const Fields& fields) {
  amqp::Decoder response = request(key, fields);
  const std::uint16_t code = response.u16();
  if (code != kOk) throw Failure("the broker refused {} with code {}", what, code);
  return response;
}

Placement Connection::locate(std::string_view stream) {
  amqp::Decoder from = request(key::kMetadata, Fields().count(1).text(stream));
  const std::map<std::uint16_t, Node> nodes = take_nodes(from);
  from.u32();  // The answer is about one stream.
  take_text(from);
  Placement placement;
  if (from.u16() != kOk) return placement;
  if (const auto leader = nodes.find(from.u16()); leader != nodes.end())
    placement.leader = leader->second;
  for (std::uint32_t left = from.u32(); left > 0 && from.ok(); --left) {
    if (const auto follower = nodes.find(from.u16()); follower != nodes.end())
      placement.followers.push_back(follower->second);
  }
  return placement;
}

void Connection::send(std::uint16_t key, const Fields& fields) {
  const std::string_view bytes = fields.bytes();
  send_frame(
      Fields().count(4 + bytes.size()).number(key).number(kCommandVersion).raw(bytes).bytes());
}

// This also reads while it waits, because the broker may be waiting to write.
void Connection::send_frame(std::string_view frame) {
  while (!frame.empty()) {
    const ssize_t sent = socket_.send(frame, MSG_DONTWAIT);
    if (sent >= 0) {
      frame.remove_prefix(static_cast<std::size_t>(sent));
    } else if (errno != EAGAIN) {
      throw Failure("write: {}", std::strerror(errno));
    } else if ((wait_for(POLLIN | POLLOUT) & POLLIN) != 0) {
      read_more(0);
    }
  }
}

amqp::Decoder Connection::receive(std::uint16_t key) {
  while (true) {
    amqp::Decoder from(next_frame());
    const std::uint16_t got = from.u16();
    from.u16();  // The version is 1, because the client has announced no other.
    if (got == key) return from;
    if (got != key::kHeartbeat) throw unexpected(got, from);
  }
}

std::string_view Connection::next_frame() {
  while (end_ - begin_ < 4) read_more(4);
  const std::size_t size = 4 + std::size_t{amqp::wire::load<std::uint32_t>(&buffer_[begin_])};
  while (end_ - begin_ < size) read_more(size - (end_ - begin_));
  const std::string_view frame(&buffer_[begin_], size);
  begin_ += size;
  return frame.substr(4);
}

// A read ends with the size of the frame after a large one, so that few bytes have to be moved.
void Connection::read_more(std::size_t missing) {
  if (begin_ > 0) std::memmove(buffer_.data(), buffer_.data() + begin_, end_ - begin_);
  end_ -= std::exchange(begin_, 0);
  if (end_ + missing > kLargestFrame) throw Failure("a frame is too large");
  const std::size_t wanted = std::max(missing + 4, kSmallestRead);
  if (buffer_.size() < end_ + wanted) buffer_.resize(end_ + wanted);
  ssize_t got = 0;
  while ((got = socket_.receive(&buffer_[end_], wanted, MSG_DONTWAIT)) < 0) {
    if (errno != EAGAIN) throw Failure("read: {}", std::strerror(errno));
    wait_for(POLLIN);
  }
  if (got == 0) throw Failure("the broker closed the connection");
  end_ += static_cast<std::size_t>(got);
}

short Connection::wait_for(short events) const {
  pollfd wanted{.fd = socket_.fd(), .events = events, .revents = 0};
  if (::poll(&wanted, 1, timeout_seconds_ * 1000) == 0)
    throw Failure("the broker was silent for {} s", timeout_seconds_);
  return wanted.revents;
}

}  // namespace bench::stream
