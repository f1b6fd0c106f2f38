#include "tests/crash/connection.h"

#include <cerrno>

namespace coney::crash {
namespace {

constexpr std::size_t kReadSize = 256 * 1024;

}  // namespace

void Connection::publish(std::string_view exchange, std::string_view key,
                         std::string_view properties, std::string_view body) {
  protocol_.begin_publish({.exchange = exchange, .routing_key = key}, properties, body.size());
  protocol_.end_publish(body);
}

bool Connection::write() {
  std::string& output = protocol_.output();
  std::string_view left = output;
  bool alive = true;
  while (!left.empty()) {
    const ssize_t count = socket_.send(left, MSG_DONTWAIT);
    if (count <= 0) {
      alive = errno == EAGAIN || errno == EINTR;
      break;
    }
    left.remove_prefix(static_cast<std::size_t>(count));
  }
  output.erase(0, output.size() - left.size());
  return alive;
}

bool Connection::read() {
  receive();
  return alive_;
}

void Connection::read_rest() {
  while (receive() != 0) {
  }
}

std::size_t Connection::receive() {
  thread_local std::string bytes(kReadSize, '\0');
  const ssize_t got = socket_.receive(bytes.data(), bytes.size(), MSG_DONTWAIT);
  alive_ = got > 0 || (got < 0 && (errno == EAGAIN || errno == EINTR));
  const auto count = static_cast<std::size_t>(got > 0 ? got : 0);
  protocol_.receive({bytes.data(), count});
  while (protocol_.take_frame(*this)) {
  }
  return count;
}

void Connection::on_message(client::Message message) {
  if (message.kind == client::Message::Kind::kReturned) return tell(amqp::BasicReturn{});
  handler_.on_delivery(message);
}

void Connection::on_alarm(std::optional<std::string_view> reason) {
  reason ? tell(amqp::ConnectionBlocked{*reason}) : tell(amqp::ConnectionUnblocked{});
}

void Connection::on_close(const client::Close& close) {
  close.only_channel ? tell(amqp::ChannelClose{close.code, close.text})
                     : tell(amqp::ConnectionClose{close.code, close.text});
}

}  // namespace coney::crash
