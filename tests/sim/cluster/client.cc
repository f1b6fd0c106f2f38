#include "tests/sim/cluster/client.h"

#include <unistd.h>

namespace coney::sim::cluster {
namespace {

coney::client::Login login_of(const std::string& user, const std::string& password) {
  coney::client::Login login = coney::client::plain_login(user, password.empty() ? user : password);
  login.consumer_cancel_notify = true;
  return login;
}

}  // namespace

Client::Socket::Socket(int number) : fd(number), stream(os::this_process().find(number)) {
  if (!stream) throw Closed{0, "cannot connect"};
}

Client::Socket::~Socket() {
  ::close(fd);
}

Client::Client(Node& node, std::string_view user, const std::string& password)
    : node_(node),
      socket_(connect_to(node, 5672)),
      protocol_(login_of(std::string(user), password)) {
  if (node.expects_proxy_header()) {
    protocol_.output().insert(0, "PROXY TCP4 192.0.2.1 192.0.2.2 40000 5672\r\n");
  }
  await("the handshake", [this] { return protocol_.is_open(); });
}

std::optional<Delivery> Client::get(std::string_view queue, bool no_ack) {
  send(amqp::BasicGet{.queue = queue, .no_ack = no_ack});
  await_answer("basic.get");
  if (answer_id_ == amqp::BasicGetEmpty::kMethod.id.packed()) return std::nullopt;
  if (answer_id_ != amqp::BasicGetOk::kMethod.id.packed()) unexpected("basic.get");
  return std::move(got_);
}

std::uint64_t Client::publish(const amqp::BasicPublish& method,
                              const amqp::PropertyList& properties, std::string_view body) {
  protocol_.begin_publish(method, properties, body.size());
  protocol_.end_publish(body);
  return ++published_;
}

void Client::close() {
  call<amqp::ConnectionCloseOk>(amqp::ConnectionClose{.reply_code = 200}, 0);
}

Time Client::excused_until() const {
  return is_blocked_ ? now() : std::max(unblocked_at_, node_.stalled.last_held());
}

void Client::await_answer(std::string_view request) {
  answer_id_.reset();
  await(request, [this] { return answer_id_.has_value(); });
}

void Client::await(std::string_view request, const std::function<bool()>& is_answered) {
  const Time asked_at = now();
  while (!serve(now() + 1s, is_answered)) {
    if (now() < std::max(asked_at, excused_until()) + 61s) continue;
    violate(6, "{} has not answered {} for {:.0f} s", node_.name(), request,
            seconds(now() - asked_at));
  }
}

void Client::unexpected(std::string_view request) const {
  violate(6, "{} has answered {} with method {:#x}", node_.name(), request, answer_id_.value_or(0));
}

void Client::end(Closed closed) {
  flush();
  trace(Verbosity::kLogs, "closed by {}: {} {}", node_.name(), closed.code, closed.text);
  throw std::move(closed);
}

bool Client::serve(Time deadline, const std::function<bool()>& is_done) {
  for (;;) {
    const bool is_finished = is_done && is_done();
    if (!is_finished && protocol_.take_frame(*this)) continue;
    flush();
    if (is_finished) return true;
    if (receive()) continue;
    if (now() >= deadline) return false;
    socket_.stream->waiters.wait(deadline);
  }
}

// An error shows when the socket is read, behind what the node has still sent.
void Client::flush() {
  std::string& output = protocol_.output();
  if (output.empty()) return;
  output.erase(0, static_cast<std::size_t>(std::max(socket_.stream->write(output), 0L)));
}

bool Client::receive() {
  std::array<char, 16384> bytes;
  const long count = socket_.stream->read(bytes);
  if (count == -EAGAIN) return false;
  if (count <= 0) end({0, "the socket has ended"});
  protocol_.receive({bytes.data(), static_cast<std::size_t>(count)});
  return true;
}

void Client::on_message(coney::client::Message message) {
  using enum coney::client::Message::Kind;
  Delivery delivery{message.tag, message.redelivered, std::move(message.consumer),
                    std::move(message.properties), std::move(message.body)};
  if (message.kind == kGot) {
    got_ = std::move(delivery);
    answer_id_ = amqp::BasicGetOk::kMethod.id.packed();
  } else if (message.kind == kDelivered) {
    on_delivery(delivery);
  } else if (on_return) {
    on_return(delivery);
  }
}

void Client::on_alarm(std::optional<std::string_view> reason) {
  is_blocked_ = reason.has_value();
  if (!is_blocked_) unblocked_at_ = now();
}

void Client::on_answer(std::uint16_t channel, std::uint32_t id, std::string_view arguments) {
  if (channel > 1) {
    if (!side_channels_.contains(channel))
      violate(11, "{} answers on a closed channel", node_.name());
    if (id == amqp::ChannelCloseOk::kMethod.id.packed()) side_channels_.erase(channel);
    return;
  }
  answer_id_ = id;
  answer_ = arguments;
}

}  // namespace coney::sim::cluster
