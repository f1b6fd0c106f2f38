#include "broker/channel/deliveries.h"

#include "broker/arguments/resource_text.h"
#include "broker/channel/channel_trace.h"
#include "broker/channel/client_checks.h"
#include "broker/channel/content_frames.h"
#include "broker/message/counted_message.h"
#include "broker/stream/stream_header.h"

namespace coney {

// ---- to consumers ----

void Deliveries::deliver(DeliverMail& mail) {
  const Consumer* consumer = consumers_.find(mail.consumer.number);
  if (!consumer) {  // cancelled meanwhile
    if (mail.limited) consumers_.limit().give_back(1);
    // By mail, because the queue may still have the consumer and would deliver again at once.
    return client_.shard().post(mail.queue.shard, unseen(mail));
  }
  const bool is_remote = node_of(mail.queue.shard) != NodeNumber{};
  if (!is_remote || !consumers_.limit().active()) return send(*consumer, mail);
  for (std::uint32_t n = 0; n != mail.messages.size(); ++n) {
    DeliverMail one = mail.one(n);
    if (!consumers_.hold_back(*consumer, one)) send(*consumer, one);
  }
}

void Deliveries::send(const Consumer& consumer, DeliverMail& mail) {
  const std::uint32_t count = mail.messages.size();
  stats_.delivered(mail.queue, consumer.no_ack, mail.redelivered, count);
  const DeliveryTag tag = consumer.no_ack ? unacked_.skip(count) : remember(consumer, mail);
  if (consumer.stream) return send_stream_message(consumer, tag, mail);
  const std::span<MessageRef> messages = mail.messages.all();
  if (mail.counts.acquired != 0) {
    for (MessageRef& message : messages) message = counted_message(*message, mail.counts);
  }
  send_deliveries(client_, consumer.prefix, tag, mail.redelivered, messages);
  if (!client_.catalog().tracing()) [[likely]]
    return;
  for (const MessageRef& message : messages)
    trace_delivered(client_, *message, consumer.queue_name, mail.redelivered);
}

void Deliveries::go_on() {
  while (auto mail = consumers_.next_held()) deliver(*mail);
}

// Until it is settled.
[[gnu::flatten]] DeliveryTag Deliveries::remember(const Consumer& consumer,
                                                  const DeliverMail& mail) {
  ChannelLimit& limit = consumers_.limit();
  const bool late = limit.active() && !mail.limited;  // it was sent before there was a limit
  if (late) limit.count(static_cast<std::int32_t>(mail.messages.size()));
  return unacked_.add({mail.queue, client_.shard().ticks(), mail.position, consumer.number,
                       mail.limited || late, false, consumer.stream},
                      mail.messages.size());
}

void Deliveries::send_stream_message(const Consumer& consumer, DeliveryTag tag,
                                     const DeliverMail& mail) {
  assert(mail.messages.size() == 1);
  consumer.reads_on_at(mail.position + 1);
  thread_local std::string header;
  write_stream_header(header, mail.messages.front()->header(), mail.position);
  send_delivery(client_, consumer.prefix, tag, false, mail.messages.front(), header);
}

void Deliveries::deliver(const DirectReplyMail& mail) {
  const Consumer* consumer = consumers_.of_direct_replies(mail.key);
  if (!consumer) return;
  send_delivery(client_, consumer->prefix, unacked_.skip(), false, mail.message,
                mail.message->header());
}

// ---- basic.get ----

void Deliveries::on(const amqp::BasicGet& get) {
  const auto name = queue_name(client_, get.queue);
  if (!name || !check_access(client_, Access::kRead, "queue", *name)) return;
  const CatalogQueue* queue = lookup_queue(client_, *name);
  if (!queue || !check_get(*queue)) return;
  client_.ask(queue->id, GetCall{get.no_ack},
              [this, id = queue->id, name = *name, no_ack = get.no_ack](QueueAnswer& answer) {
                if (answer.delivery) return send_got(id, name, no_ack, *answer.delivery);
                if (is_unanswered(id, answer)) return client_.fail(has_no_leader(client_, name));
                stats_.got_nothing(id);
                client_.send(amqp::BasicGetEmpty{});
              });
}

// False: failed.
bool Deliveries::check_get(const CatalogQueue& queue) {
  const auto text = [&] { return queue_text(queue.record->name, client_.vhost_name()); };
  if (queue.settings->type == QueueType::kQuorum && queue.settings->single_active_consumer) {
    client_.fail(
        channel_error(ReplyCode::kResourceLocked, "cannot obtain access to locked " + text() +
                                                      ". basic.get operations are not supported by "
                                                      "<<\"quorum\">> queues with single active "
                                                      "consumer"));
    return false;
  }
  if (queue.settings->type == QueueType::kStream) {
    client_.fail(connection_error(ReplyCode::kNotImplemented,
                                  "basic.get not supported by stream queues " + text()));
    return false;
  }
  return true;
}

void Deliveries::send_got(QueueId queue, const std::string& queue_name, bool no_ack,
                          const QueueDelivery& delivery) {
  const bool redelivered = delivery.facts.redelivered;
  stats_.got(queue, no_ack, redelivered);
  DeliveryTag tag = 0;
  if (no_ack) {
    tag = unacked_.skip();
  } else {
    tag = unacked_.add({queue, client_.shard().ticks(), delivery.position});
    consumers_.add_other_holder(queue, queue_name);
  }
  std::string method;
  amqp::encode_method(
      method, amqp::BasicGetOk{.delivery_tag = tag,
                               .redelivered = redelivered,
                               .exchange = delivery.message->exchange(),
                               .routing_key = delivery.message->routing_key(),
                               .message_count = static_cast<std::uint32_t>(delivery.ready_left)});
  const DeliveryCounts counts = delivery.facts.counts;
  send_content(
      client_, method,
      counts.acquired == 0 ? delivery.message : counted_message(*delivery.message, counts));
  if (client_.catalog().tracing()) {
    trace_delivered(client_, *delivery.message, queue_name, redelivered);
  }
}

// ---- basic.qos ----

void Deliveries::on(const amqp::BasicQos& qos) {
  if (qos.prefetch_size != 0) {
    return client_.fail(
        connection_error(ReplyCode::kNotImplemented,
                         "prefetch_size!=0 (" + std::to_string(qos.prefetch_size) + ")"));
  }
  if (qos.global) {
    if (qos.prefetch_count != 0) count_unlimited();
    consumers_.limit().set(qos.prefetch_count);
    consumers_.resume_all();
  } else {
    consumers_.set_prefetch(qos.prefetch_count);
  }
  client_.send(amqp::BasicQosOk{});
}

// What consumers got while there was no limit counts, and gives it back when it is settled.
void Deliveries::count_unlimited() {
  std::int32_t found = 0;
  unacked_.visit(0, [&found](DeliveryTag, Unacked& unacked) {
    if (unacked.consumer == 0 || unacked.limited) return;
    unacked.limited = true;
    ++found;
  });
  consumers_.limit().count(found);
}

}  // namespace coney
