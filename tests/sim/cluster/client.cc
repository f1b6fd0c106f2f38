#include "tests/sim/cluster/client.h"

namespace coney::sim::cluster {
namespace {

coney::client::Login login_of(const std::string& user, const std::string& password) {
  coney::client::Login login = coney::client::plain_login(user, password.empty() ? user : password);
  login.consumer_cancel_notify = true;
  return login;
}

constexpr std::string_view kConsumerTag = "c";

amqp::Table headers_of(const Outgoing& message) {
  using amqp::Value;
  amqp::Table headers;
  if (message.delay_ms) headers.set("x-delay", Value::int64(*message.delay_ms));
  if (message.filter_value)
    headers.set("x-stream-filter-value", Value::text(*message.filter_value));
  for (const auto& [name, text] : message.labels) headers.set(name, Value::text(text));
  if (message.delivery_time)
    headers.set("x-opt-delivery-time", Value::int64(*message.delivery_time));
  if (message.deduplication_key) {
    headers.set("x-deduplication-header", Value::text(*message.deduplication_key));
  }
  return headers;
}

amqp::Value stream_offset_of(const StreamStart& start) {
  using amqp::Value;
  using enum StreamStart::Kind;
  if (start.kind == kOffset) return Value::int64(start.value);
  if (start.kind == kAge) return Value::text(fmt::format("{}s", start.value));
  if (start.kind == kTime) return Value::timestamp(static_cast<std::uint64_t>(start.value));
  return Value::text(start.kind == kFirst ? "first" : start.kind == kLast ? "last" : "next");
}

amqp::Table arguments_of(const Subscription& subscription) {
  using amqp::Value;
  amqp::Table arguments;
  if (subscription.priority) arguments.set("x-priority", Value::int64(*subscription.priority));
  if (subscription.ends_at_failover) arguments.set("x-cancel-on-ha-failover", Value::boolean(true));
  if (subscription.start) arguments.set("x-stream-offset", stream_offset_of(*subscription.start));
  if (subscription.filter) arguments.set("x-stream-filter", Value::text(*subscription.filter));
  return arguments;
}

}  // namespace

Client::Client(Node& node, std::string_view user, const std::string& password)
    : Connection(node, 5672), protocol_(login_of(std::string(user), password)) {
  add_proxy_header();
  await("the handshake", [this] { return protocol_.is_open(); });
}

void Client::begin_transactions() {
  call<amqp::TxSelectOk>(amqp::TxSelect{});
}

void Client::commit() {
  call<amqp::TxCommitOk>(amqp::TxCommit{});
}

void Client::roll_back() {
  call<amqp::TxRollbackOk>(amqp::TxRollback{});
}

void Client::begin_confirms() {
  call<amqp::ConfirmSelectOk>(amqp::ConfirmSelect{});
}

void Client::listen_to_publishes(ConfirmHandler confirmed, MessageHandler returned) {
  when_confirmed = std::move(confirmed);
  on_return = std::move(returned);
}

std::uint64_t Client::publish(const Outgoing& message) {
  amqp::PropertyList properties{.delivery_mode = message.is_persistent ? 2 : 1};
  if (message.priority != 0) properties.priority = message.priority;
  const std::string expiration = std::to_string(message.time_to_live_ms.value_or(0));
  if (message.time_to_live_ms) properties.expiration = expiration;
  const std::string headers = encoded(headers_of(message));
  if (!headers.empty()) properties.headers = headers;
  return publish({0, message.exchange, message.key, message.is_mandatory}, properties,
                 message.body);
}

void Client::limit_unsettled(std::uint16_t most, bool is_shared) {
  call<amqp::BasicQosOk>(amqp::BasicQos{.prefetch_count = most, .global = is_shared});
}

void Client::subscribe(const Subscription& subscription, MessageHandler delivered) {
  on_delivery = [take = std::move(delivered),
                 is_stream = subscription.start.has_value()](const Delivery& delivery) {
    if (!is_stream) return take(delivery);
    Received received = delivery;
    received.offset = delivery.headers().find("x-stream-offset")->as_integer();
    take(received);
  };
  const std::string arguments = encoded(arguments_of(subscription));
  call<amqp::BasicConsumeOk>(amqp::BasicConsume{.queue = subscription.queue,
                                                .consumer_tag = kConsumerTag,
                                                .no_ack = subscription.is_presettled,
                                                .exclusive = subscription.is_exclusive,
                                                .arguments = arguments});
}

void Client::unsubscribe() {
  call<amqp::BasicCancelOk>(amqp::BasicCancel{kConsumerTag});
}

void Client::ignore_deliveries() {
  on_delivery = [](const Delivery&) {};
}

void Client::settle(std::uint64_t tag, Verdict verdict) {
  switch (verdict) {
    case Verdict::kAck:
      return send(amqp::BasicAck{tag});
    case Verdict::kRequeue:
      return send(amqp::BasicNack{.delivery_tag = tag, .requeue = true});
    case Verdict::kFail:
      return send(amqp::BasicReject{tag, true});
    case Verdict::kReject:
      return send(amqp::BasicReject{tag, false});
  }
}

void Client::ack_up_to(std::uint64_t tag) {
  send(amqp::BasicAck{tag, true});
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
  return is_blocked_ ? now() : std::max(unblocked_at_, Connection::excused_until());
}

void Client::await_answer(std::string_view request) {
  answer_id_.reset();
  await(request, [this] { return answer_id_.has_value(); });
}

void Client::unexpected(std::string_view request) const {
  violate(6, "{} has answered {} with method {:#x}", node().name(), request,
          answer_id_.value_or(0));
}

void Client::on_message(coney::client::Message message) {
  using enum coney::client::Message::Kind;
  Delivery delivery{{message.tag, message.redelivered, std::move(message.body)},
                    std::move(message.consumer),
                    std::move(message.properties)};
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
      violate(11, "{} answers on a closed channel", node().name());
    if (id == amqp::ChannelCloseOk::kMethod.id.packed()) side_channels_.erase(channel);
    return;
  }
  answer_id_ = id;
  answer_ = arguments;
}

}  // namespace coney::sim::cluster
