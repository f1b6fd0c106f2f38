#include "tests/sim/cluster/client.h"

#include <unistd.h>

namespace coney::sim::cluster {
namespace {

using amqp::Value;

constexpr std::uint32_t kFrameMax = 131072;

template <typename Method>
std::optional<Method> decode_if(std::uint32_t id, std::string_view arguments) {
  if (id != Method::kMethod.id.packed()) return std::nullopt;
  return amqp::decode_arguments<Method>(arguments).value();
}

}  // namespace

std::string encoded(const amqp::Table& table) {
  std::string bytes;
  amqp::encode_table(bytes, table);
  return bytes.substr(sizeof(std::uint32_t));
}

Client::Socket::Socket(int number) : fd(number), stream(os::this_process().find(number)) {
  if (!stream) throw Closed{0, "cannot connect"};
}

Client::Socket::~Socket() {
  ::close(fd);
}

Client::Client(Node& node, std::string_view user) : node_(node), socket_(connect_to(node, 5672)) {
  if (node.expects_proxy_header()) output_ = "PROXY TCP4 192.0.2.1 192.0.2.2 40000 5672\r\n";
  output_ += amqp::kProtocolHeader;
  await_answer("the protocol header");
  const amqp::Table capabilities{{"authentication_failure_close", Value::boolean(true)},
                                 {"connection.blocked", Value::boolean(true)},
                                 {"consumer_cancel_notify", Value::boolean(true)}};
  const std::string properties = encoded({{"capabilities", Value::table(capabilities)}});
  const std::string login = fmt::format("{0}{1}{0}{1}", '\0', user);
  call<amqp::ConnectionTune>(amqp::ConnectionStartOk{properties, "PLAIN", login, "en_US"}, 0);
  send(amqp::ConnectionTuneOk{.channel_max = 16, .frame_max = kFrameMax}, 0);
  call<amqp::ConnectionOpenOk>(amqp::ConnectionOpen{"/"}, 0);
  call<amqp::ChannelOpenOk>(amqp::ChannelOpen{});
}

std::optional<Delivery> Client::get(std::string_view queue, bool no_ack) {
  send(amqp::BasicGet{.queue = queue, .no_ack = no_ack});
  await_answer("basic.get");
  if (answer_id_ == amqp::BasicGetEmpty::kMethod.id.packed()) return std::nullopt;
  if (answer_id_ != amqp::BasicGetOk::kMethod.id.packed()) unexpected("basic.get");
  return std::move(content_);
}

std::uint64_t Client::publish(const amqp::BasicPublish& method,
                              const amqp::PropertyList& properties, std::string_view body) {
  send(method);
  std::string header;
  amqp::encode_content_header(header, body.size(), properties);
  amqp::append_frame(output_, amqp::FrameType::kHeader, 1, header);
  amqp::append_body_frames(output_, 1, body, kFrameMax);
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
  const Time asked_at = now();
  while (!serve(now() + 1s, [this] { return answer_id_.has_value(); })) {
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
    if (!is_finished && take_frame()) continue;
    flush();
    if (is_finished) return true;
    if (receive()) continue;
    if (now() >= deadline) return false;
    socket_.stream->waiters.wait(deadline);
  }
}

// An error shows when the socket is read, behind what the node has still sent.
void Client::flush() {
  if (output_.empty()) return;
  output_.erase(0, static_cast<std::size_t>(std::max(socket_.stream->write(output_), 0L)));
}

bool Client::receive() {
  std::array<char, 16384> bytes;
  const long count = socket_.stream->read(bytes);
  if (count == -EAGAIN) return false;
  if (count <= 0) end({0, "the socket has ended"});
  input_.erase(0, std::exchange(taken_, 0));
  input_.append(bytes.data(), static_cast<std::size_t>(count));
  return true;
}

bool Client::take_frame() {
  const amqp::FrameRead read = amqp::read_frame(std::string_view(input_).substr(taken_), kFrameMax);
  if (read.status == amqp::FrameStatus::kNeedMore) return false;
  if (read.status != amqp::FrameStatus::kFrame) violate(6, "{} sends a bad frame", node_.name());
  taken_ += read.consumed;
  const std::string_view payload = read.frame.payload;
  const auto type = static_cast<amqp::FrameType>(read.frame.type);
  if (type == amqp::FrameType::kMethod) {
    take_method(amqp::wire::load<std::uint32_t>(payload.data()), payload.substr(4));
    return true;
  }
  if (type == amqp::FrameType::kHeader) {
    const amqp::ContentHeader header = amqp::decode_content_header(payload).value();
    content_size_ = header.body_size;
    content_.properties = header.properties;
  } else {
    content_.body += payload;
  }
  if (content_.body.size() >= content_size_) finish_content();
  return true;
}

void Client::take_method(std::uint32_t id, std::string_view arguments) {
  content_id_ = id;
  if (const auto deliver = decode_if<amqp::BasicDeliver>(id, arguments)) {
    content_ = {deliver->delivery_tag, deliver->redelivered, std::string(deliver->consumer_tag)};
  } else if (const auto got = decode_if<amqp::BasicGetOk>(id, arguments)) {
    content_ = {got->delivery_tag, got->redelivered};
  } else if (decode_if<amqp::BasicReturn>(id, arguments)) {
    content_ = {};
  } else if (const auto ack = decode_if<amqp::BasicAck>(id, arguments)) {
    on_confirm(ack->delivery_tag, ack->multiple, true);
  } else if (const auto nack = decode_if<amqp::BasicNack>(id, arguments)) {
    on_confirm(nack->delivery_tag, nack->multiple, false);
  } else if (decode_if<amqp::BasicCancel>(id, arguments)) {
    was_cancelled = true;
  } else if (decode_if<amqp::ConnectionBlocked>(id, arguments)) {
    is_blocked_ = true;
  } else if (decode_if<amqp::ConnectionUnblocked>(id, arguments)) {
    is_blocked_ = false;
    unblocked_at_ = now();
  } else if (const auto channel = decode_if<amqp::ChannelClose>(id, arguments)) {
    send(amqp::ChannelCloseOk{});
    end({channel->reply_code, std::string(channel->reply_text)});
  } else if (const auto connection = decode_if<amqp::ConnectionClose>(id, arguments)) {
    send(amqp::ConnectionCloseOk{}, 0);
    end({connection->reply_code, std::string(connection->reply_text)});
  } else {
    answer_id_ = id;
    answer_ = arguments;
  }
}

void Client::finish_content() {
  if (content_id_ == amqp::BasicGetOk::kMethod.id.packed()) {
    answer_id_ = content_id_;
  } else if (content_id_ == amqp::BasicDeliver::kMethod.id.packed()) {
    on_delivery(content_);
  } else if (on_return) {
    on_return(content_);
  }
}

}  // namespace coney::sim::cluster
