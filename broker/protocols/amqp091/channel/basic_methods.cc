#include "broker/protocols/amqp091/channel/channel.h"
#include "broker/protocols/amqp091/channel/content_frames.h"
#include "broker/protocols/amqp091/channel/method_handlers.h"

namespace coney {

// ---- consumers ----

void handle(Channel& channel, const amqp::BasicQos& method) {
  if (method.prefetch_size != 0) {
    return channel.scope().fail(
        connection_error(ReplyCode::kNotImplemented,
                         "prefetch_size!=0 (" + std::to_string(method.prefetch_size) + ")"));
  }
  if (method.global) {
    channel.subscriptions().deliveries().set_shared_prefetch(method.prefetch_count);
  } else {
    channel.subscriptions().consumers().set_prefetch(method.prefetch_count);
  }
  channel.send(amqp::BasicQosOk{});
}

void handle(Channel& channel, const amqp::BasicConsume& method) {
  auto name = channel.queue_name(method.queue);
  auto table = name ? channel.argument_table(method.arguments) : std::nullopt;
  if (!table) return;
  channel.subscriptions().consumers().subscribe(
      {std::move(*name), method.consumer_tag, method.no_ack, method.exclusive, std::move(*table)},
      [&channel, no_wait = method.no_wait](const Consumer& consumer) {
        if (!no_wait) channel.send(amqp::BasicConsumeOk{.consumer_tag = consumer.tag});
      });
}

void handle(Channel& channel, const amqp::BasicCancel& method) {
  channel.subscriptions().consumers().cancel(
      method.consumer_tag,
      [&channel, tag = std::string(method.consumer_tag), no_wait = method.no_wait] {
        if (!no_wait) channel.send(amqp::BasicCancelOk{.consumer_tag = tag});
      });
}

void handle(Channel& channel, const amqp::BasicGet& method) {
  const auto name = channel.queue_name(method.queue);
  if (!name) return;
  const auto answer = [&channel](const Deliveries::Got* got) {
    if (!got) return channel.send(amqp::BasicGetEmpty{});
    std::string get_ok;
    amqp::encode_method(
        get_ok, amqp::BasicGetOk{.delivery_tag = got->tag,
                                 .redelivered = got->redelivered,
                                 .exchange = got->message->exchange(),
                                 .routing_key = got->message->routing_key(),
                                 .message_count = static_cast<std::uint32_t>(got->ready_left)});
    send_content(channel.scope(), get_ok, got->message);
  };
  channel.subscriptions().deliveries().get(*name, method.no_ack, answer);
}

// ---- settling ----

void handle(Channel& channel, const amqp::BasicAck& method) {
  channel.subscriptions().settlements().settle(method.delivery_tag, method.multiple,
                                               Settlement::kAcknowledge);
}

void handle(Channel& channel, const amqp::BasicReject& method) {
  channel.subscriptions().settlements().settle(
      method.delivery_tag, false, method.requeue ? Settlement::kRequeue : Settlement::kReject);
}

void handle(Channel& channel, const amqp::BasicNack& method) {
  channel.subscriptions().settlements().settle(
      method.delivery_tag, method.multiple,
      method.requeue ? Settlement::kGiveBack : Settlement::kDiscard);
}

namespace {

// The client sees recover-ok before the messages come again.
void recover(Channel& channel, bool requeue, bool is_answered) {
  if (!requeue)
    return channel.scope().fail(connection_error(ReplyCode::kNotImplemented, "requeue=false"));
  if (is_answered) channel.send(amqp::BasicRecoverOk{});
  channel.subscriptions().settlements().requeue_all(Settlement::kGiveBack);
}

}  // namespace

void handle(Channel& channel, const amqp::BasicRecover& method) {
  recover(channel, method.requeue, true);
}

void handle(Channel& channel, const amqp::BasicRecoverAsync& method) {
  recover(channel, method.requeue, false);
}

}  // namespace coney
