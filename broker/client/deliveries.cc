#include "broker/client/deliveries.h"

#include "broker/client/channel_trace.h"
#include "broker/client/client_tap.h"
#include "broker/model/arguments/resource_text.h"
#include "broker/model/message/counted_message.h"

namespace coney {

// ---- to consumers ----

void Deliveries::deliver(DeliverMail& mail) {
  const Consumer* consumer = consumers_.find(mail.consumer.number);
  if (!consumer) {  // cancelled meanwhile
    if (mail.limited) consumers_.limit().give_back(1);
    // By mail, because the queue may still have the consumer and would deliver again at once.
    return client_.shard().post(mail.queue.shard, unseen(mail));
  }
  if (consumer->link) [[unlikely]]
    return send_on_credit(*consumer, mail);
  const bool is_remote = node_of(mail.queue.shard) != NodeNumber{};
  if (!is_remote || !consumers_.limit().active()) return send(*consumer, mail);
  for (std::uint32_t n = 0; n != mail.messages.size(); ++n) {
    DeliverMail one = mail.one(n);
    if (!consumers_.hold_back(*consumer, one)) send(*consumer, one);
  }
}

void Deliveries::send(const Consumer& consumer, DeliverMail& mail) {
  if (client_.shard().tap()) [[unlikely]]
    tap_delivered(client_, consumer, mail.messages.all(), mail.redelivered);
  const std::uint32_t count = mail.messages.size();
  stats_.delivered(mail.queue, consumer.no_ack, mail.redelivered, count);
  const DeliveryTag tag = consumer.no_ack ? unacked_.skip(count) : remember(consumer, mail);
  if (consumer.stream) {
    assert(count == 1);
    consumer.reads_on_at(mail.position + 1);
    return output_.send_stream_message(consumer, tag, mail.messages.front(), mail.position);
  }
  const std::span<MessageRef> messages = mail.messages.all();
  if (mail.counts.acquired != 0) {
    for (MessageRef& message : messages) message = counted_message(*message, mail.counts);
  }
  output_.send_deliveries(consumer, tag, mail.redelivered, messages);
  if (!client_.catalog().tracing()) [[likely]]
    return;
  for (const MessageRef& message : messages)
    trace_delivered(client_, *message, consumer.queue_name, mail.redelivered);
}

[[gnu::noinline]] void Deliveries::send_on_credit(const Consumer& consumer, DeliverMail& mail) {
  if (client_.shard().tap()) [[unlikely]]
    tap_delivered(client_, consumer, mail.messages.all(), mail.redelivered);
  const std::uint32_t count = mail.messages.size();
  stats_.delivered(mail.queue, false, mail.redelivered, count);
  consumer.link->credit.sent += count;
  consumer.reads_on_at(mail.position + count);
  const DeliveryTag first = unacked_.add({.queue = mail.queue,
                                          .delivered = client_.shard().ticks(),
                                          .position = mail.position,
                                          .consumer = consumer.number,
                                          .stream = consumer.stream},
                                         count);
  if (client_.catalog().tracing() && !consumer.stream) {
    for (const MessageRef& message : mail.messages.all())
      trace_delivered(client_, *message, consumer.queue_name, mail.redelivered);
  }
  output_.send_on_credit(consumer, first, mail);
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

void Deliveries::deliver(const DirectReplyMail& mail) {
  const Consumer* consumer = consumers_.of_direct_replies(mail.key);
  if (!consumer) return;
  if (client_.shard().tap()) tap_delivered(client_, *consumer, {&mail.message, 1}, false);
  output_.send_deliveries(*consumer, unacked_.skip(), false, {&mail.message, 1});
}

// ---- without a consumer ----

void Deliveries::get(const std::string& queue_name, bool no_ack, ThenGot then) {
  const CatalogQueue* queue = client_.find_readable_queue(queue_name);
  if (!queue || !check_get(*queue)) return;
  client_.ask(
      queue->id, GetCall{no_ack},
      [this, id = queue->id, queue_name, no_ack, then = std::move(then)](QueueAnswer& answer) {
        if (answer.delivery) return send_got(id, queue_name, no_ack, *answer.delivery, then);
        if (is_unanswered(id, answer)) return client_.fail_without_leader(queue_name);
        stats_.got_nothing(id);
        then(nullptr);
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
                          const QueueDelivery& delivery, const ThenGot& then) {
  const bool redelivered = delivery.facts.redelivered;
  stats_.got(queue, no_ack, redelivered);
  if (client_.shard().tap()) [[unlikely]] {
    tap_client(client_.connection(), client_.channel(),
               {.kind = MessageStep::Kind::kDelivered,
                .queue = queue_name,
                .redelivered = redelivered,
                .no_ack = no_ack},
               {&delivery.message, 1});
  }
  DeliveryTag tag = 0;
  if (no_ack) {
    tag = unacked_.skip();
  } else {
    tag = unacked_.add({queue, client_.shard().ticks(), delivery.position});
    consumers_.add_other_holder(queue, queue_name);
  }
  const DeliveryCounts counts = delivery.facts.counts;
  const Got got{
      counts.acquired == 0 ? delivery.message : counted_message(*delivery.message, counts), tag,
      redelivered, delivery.ready_left};
  then(&got);
  if (client_.catalog().tracing()) {
    trace_delivered(client_, *delivery.message, queue_name, redelivered);
  }
}

// ---- the shared prefetch ----

void Deliveries::set_shared_prefetch(std::uint16_t messages) {
  if (messages != 0) count_unlimited();
  consumers_.limit().set(messages);
  consumers_.resume_all();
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
