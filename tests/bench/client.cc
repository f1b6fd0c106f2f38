#include "tests/bench/client.h"

#include <cerrno>
#include <cstring>

#include "tests/bench/login.h"

namespace bench {
namespace {

std::string reason(int error) {
  return error == EAGAIN ? "the broker does not answer" : std::strerror(error);
}

}  // namespace

Client::Client(const Uri& uri, const ClientOptions& options)
    : socket_(connect_to(resolve(uri))), protocol_(login_of(uri, options.heartbeat)) {
  socket_.set_timeout(options.timeout_seconds);
  while (!protocol_.is_open()) take_frame();
}

void Client::close() {
  amqp::ConnectionClose close;
  close.reply_code = 200;
  protocol_.send(0, close);
  await<amqp::ConnectionCloseOk>();
}

void Client::flush() {
  std::string_view rest = protocol_.output();
  while (!rest.empty()) {
    const ssize_t sent = socket_.send(rest, 0);
    if (sent < 0) throw Failure("write: {}", reason(errno));
    rest.remove_prefix(static_cast<std::size_t>(sent));
  }
  protocol_.output().clear();
}

std::string_view Client::await_method(std::uint32_t id) {
  answer_id_.reset();
  while (!answer_id_) take_frame();
  if (answer_id_ != id) throw Failure("{}", describe_method(*answer_id_, answer_));
  return answer_;
}

void Client::on_close(const coney::client::Close& close) {
  throw Failure("{}.close {} {}", close.only_channel ? "channel" : "connection", close.code,
                close.text);
}

void Client::on_answer(std::uint16_t /*channel*/, std::uint32_t id, std::string_view arguments) {
  answer_id_ = id;
  answer_ = arguments;
}

void Client::on_message(coney::client::Message /*message*/) {
  throw Failure("a message has come in place of an answer");
}

void Client::take_frame() {
  flush();
  try {
    if (protocol_.take_frame(*this)) return;
  } catch (const std::runtime_error& error) {
    throw Failure("{}", error.what());
  }
  char buffer[65536];
  const ssize_t got = socket_.receive(buffer, sizeof buffer, 0);
  if (got == 0) throw Failure("the broker closed the connection");
  if (got < 0) throw Failure("read: {}", reason(errno));
  protocol_.receive({buffer, static_cast<std::size_t>(got)});
}

Socket Client::release(std::string& unread) {
  auto [socket, protocol] = release();
  unread = protocol.unread();
  return std::move(socket);
}

std::pair<Socket, coney::client::Protocol> Client::release() {
  flush();
  socket_.set_non_blocking();
  // No event would tell the new owner of the bytes that TLS has read ahead.
  for (char buffer[16384]; socket_.has_pending();) {
    const ssize_t got = socket_.receive(buffer, sizeof buffer, MSG_DONTWAIT);
    if (got <= 0) break;
    protocol_.receive({buffer, static_cast<std::size_t>(got)});
  }
  return {std::move(socket_), std::move(protocol_)};
}

}  // namespace bench
