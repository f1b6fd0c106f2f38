#include "broker/client/acknowledgement_timeouts.h"

#include <algorithm>
#include <set>

#include "broker/base/log/log.h"
#include "broker/config/live_settings.h"
#include "broker/shard/server_context.h"

namespace coney {
namespace {

// At least so often the allowances are looked up again: policies change.
constexpr TickCount kLongestWait = 20;

}  // namespace

// Milliseconds; nothing and 0: there is none.
std::optional<std::int64_t> AcknowledgementTimeouts::find_limit(QueueId id,
                                                                std::string_view queue_name,
                                                                const Consumer* consumer) {
  const Vhost* vhost = client_.catalog().find_vhost(client_.vhost_name());
  const CatalogQueue* queue = vhost ? vhost->find_queue(queue_name) : nullptr;
  if (!queue || queue->id != id || queue->settings->type == QueueType::kStream) return std::nullopt;
  if (consumer && consumer->timeout) return consumer->timeout;
  if (queue->settings->consumer_timeout) return queue->settings->consumer_timeout;
  if (consumer && consumer->link && queue->settings->type != QueueType::kQuorum)
    return std::nullopt;
  const auto configured = client_.shard().server().live->consumer_timeout();
  return configured ? std::optional<std::int64_t>(configured->count()) : std::nullopt;
}

// Of all who may have deliveries. Returns the earliest event of any.
TickCount AcknowledgementTimeouts::look_up_allowances() {
  TickCount shortest = AckAllowance::kUnlimited;
  consumers_.visit_holders([&](QueueId queue, std::string_view queue_name, const Consumer* consumer,
                               AckAllowance& allowance) {
    allowance.set(find_limit(queue, queue_name, consumer), Shard::kTickInterval);
    shortest = std::min(shortest, allowance.next_event());
  });
  return shortest;
}

TickCount AcknowledgementTimeouts::enforce(TickCount now) {
  if (unacked_.empty()) {
    consumers_.forget_other_holders();
    return UINT32_MAX;
  }
  if (!consumers_.take_new_holder() && now < next_look_) return next_look_;
  AckDeadlineScan scan(now, look_up_allowances());
  std::vector<ConsumerNumber> overdue;
  std::vector<DeliveryTag> of_links;
  const AckAllowance* closes = nullptr;
  unacked_.visit_while([&](DeliveryTag tag, const Unacked& unacked) {
    if (scan.stops_at(unacked.delivered)) return false;
    if (unacked.in_transaction) return true;
    const Holder holder = consumers_.find_holder(unacked.consumer, unacked.queue);
    if (!holder.allowance) return true;
    const auto verdict = scan.judge(unacked.delivered, *holder.allowance);
    if (verdict == AckDeadlineScan::Verdict::kWarn) warn(holder);
    if (verdict != AckDeadlineScan::Verdict::kOverdue) return true;
    if (holder.consumer && holder.consumer->link) {
      of_links.push_back(tag);
      return true;
    }
    if (!holder.consumer || !client_.connection().identity().consumer_cancel_notify) {
      closes = holder.allowance;
      return false;
    }
    if (!std::exchange(holder.consumer->overdue, true)) overdue.push_back(unacked.consumer);
    return true;
  });
  if (closes) {
    close_channel(*closes);
    return UINT32_MAX;
  }
  if (!overdue.empty()) cancel(overdue);
  if (!of_links.empty()) take_back(of_links);
  return next_look_ = std::min(scan.next_look(), now + kLongestWait);
}

void AcknowledgementTimeouts::warn(const Holder& holder) {
  holder.allowance->warned = true;
  ++client_.shard().counters().consumer_timeout_warnings;
  log::warning(log::Category::kChannel,
               "channel {} of connection {}: {} has not been acknowledged for three "
               "quarters of "
               "the consumer timeout of {} ms",
               client_.channel(), client_.connection().identity().title(),
               holder.consumer ? "a delivery of consumer '" + holder.consumer->tag + "'"
                               : std::string("a delivery of basic.get or of a cancelled consumer"),
               holder.allowance->milliseconds);
}

// RabbitMQ 3.10 does this with every client, 4.3 where there is no consumer to cancel.
void AcknowledgementTimeouts::close_channel(const AckAllowance& allowance) {
  ++client_.shard().counters().consumer_timeouts;
  client_.handles({});
  client_.fail(channel_error(
      ReplyCode::kPreconditionFailed,
      "delivery acknowledgement on channel " + std::to_string(client_.channel()) +
          " timed out. Timeout value used: " + std::to_string(allowance.milliseconds) +
          " ms. This timeout value can be configured, "
          "see consumers doc guide to "
          "learn more"));
}

// The client is told that the consumers are cancelled; what they have goes back to the queues.
void AcknowledgementTimeouts::cancel(const std::vector<ConsumerNumber>& overdue) {
  UnackedRuns taken;
  std::set<ConsumerNumber> in_transaction;
  unacked_.visit(0, [&](DeliveryTag tag, const Unacked& unacked) {
    const Consumer* consumer = consumers_.find(unacked.consumer);
    if (!consumer || !consumer->overdue) return;
    if (unacked.in_transaction) {
      in_transaction.insert(unacked.consumer);
    } else {
      taken.add(unacked_.take_overdue(tag));
    }
  });
  for (ConsumerNumber number : overdue) {
    const Consumer& consumer = *consumers_.find(number);
    ++client_.shard().counters().consumer_timeouts;
    log::warning(log::Category::kChannel,
                 "channel {} of connection {}: cancelled consumer '{}' because it has not "
                 "acknowledged a delivery for {} ms",
                 client_.channel(), client_.connection().identity().title(), consumer.tag,
                 consumer.allowance.milliseconds);
    output_.send_cancel(consumer);
    const auto held = in_transaction.contains(number) ? Outstanding::kKept : Outstanding::kReturned;
    client_.shard().routes().tell(consumer.queue, CancelCall{consumer.key, held});
  }
  for (ConsumerNumber number : overdue) consumers_.remove(number);
  settlements_.tell_queues(taken, Settlement::kGiveBack);
}

void AcknowledgementTimeouts::take_back(const std::vector<DeliveryTag>& overdue) {
  UnackedRuns taken;
  std::vector<std::pair<ConsumerNumber, DeliveryTag>> notices;
  for (const DeliveryTag tag : overdue) {
    const Unacked unacked = unacked_.take_overdue(tag);
    Consumer& consumer = *consumers_.find(unacked.consumer);
    if (consumer.link->timed_out == 0) {
      ++client_.shard().counters().consumer_timeouts;
      log::warning(
          log::Category::kChannel,
          "channel {} of connection {}: consumer '{}' has not settled a delivery for {} "
          "ms; the message is requeued, and the consumer gets no more until it has settled "
          "the delivery",
          client_.channel(), client_.connection().identity().title(), consumer.tag,
          consumer.allowance.milliseconds);
    }
    consumers_.time_out(consumer, tag);
    taken.add(unacked);
    notices.emplace_back(unacked.consumer, tag);
  }
  settlements_.tell_queues(taken, Settlement::kGiveBack);
  for (const auto& [number, tag] : notices) {
    if (const Consumer* consumer = consumers_.find(number)) output_.send_timed_out(*consumer, tag);
  }
}

}  // namespace coney
