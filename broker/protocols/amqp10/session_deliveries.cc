#include "broker/protocols/amqp10/session_deliveries.h"

#include <fmt/format.h>

#include "broker/model/amqp10_message/annotations.h"
#include "protocols/amqp10/outcome.h"
#include "protocols/limits.h"

namespace coney {

void SessionDeliveries::await_outcome(DeliveryTag tag, std::uint32_t handle) {
  const DeliveryNumber number = wire_.next_delivery() - 1;
  if (unsettled_.end() != number) unsettled_.skip_to(number);
  unsettled_.emplace_back(tag, handle);
}

// ---- the client's outcomes ----

std::optional<Amqp10Error> SessionDeliveries::take(const amqp10::Disposition& disposition) {
  constexpr amqp10::Descriptor kReceived{0x23, "amqp:received:list"};
  const amqp10::Value& state = disposition.state;
  if (!disposition.settled && (state.is_null() || state.is_described_as(kReceived)))
    return std::nullopt;
  Verdict verdict;
  if (auto error = read_outcome(state, verdict)) return error;
  const Range range = range_of(disposition);
  if (auto error = check_repetition(range, verdict.annotations.size())) return error;
  settle(range, verdict);
  if (!disposition.settled) {
    wire_.send(amqp10::Disposition{.role = amqp10::kSender,
                                   .first = disposition.first,
                                   .last = disposition.last,
                                   .settled = true,
                                   .state = state});
  }
  return std::nullopt;
}

std::optional<Amqp10Error> SessionDeliveries::read_outcome(const amqp10::Value& state,
                                                           Verdict& verdict) {
  if (state.is_described_as(amqp10::Accepted::kDescriptor)) {
    verdict.settlement = Settlement::kAcknowledge;
  } else if (state.is_described_as(amqp10::Released::kDescriptor)) {
    verdict.settlement = Settlement::kGiveBack;
  } else if (state.is_described_as(amqp10::Rejected::kDescriptor)) {
    verdict.settlement = Settlement::kReject;
  } else if (const auto modified = amqp10::decode<amqp10::Modified>(state)) {
    if (modified->undeliverable_here) {
      verdict.settlement = modified->delivery_failed ? Settlement::kReject : Settlement::kDiscard;
    } else {
      verdict.settlement = modified->delivery_failed ? Settlement::kRequeue : Settlement::kGiveBack;
    }
    if (modified->message_annotations.items().left() == 0) return std::nullopt;
    amqp10::Writer(verdict.annotations).value(modified->message_annotations);
    if (auto fault = check_annotations(verdict.annotations))
      return Amqp10Error{amqp10::condition::kInvalidField, std::move(*fault)};
  } else {
    return Amqp10Error{amqp10::condition::kInvalidField,
                       "a disposition needs one of the outcomes accepted, rejected, released and "
                       "modified"};
  }
  return std::nullopt;
}

SessionDeliveries::Range SessionDeliveries::range_of(const amqp10::Disposition& disposition) const {
  const auto next = static_cast<std::int64_t>(wire_.next_delivery());
  const std::int64_t first =
      next - amqp10::distance(disposition.first, static_cast<std::uint32_t>(next));
  const std::int64_t end =
      first + 1 + amqp10::distance(disposition.first, disposition.last.value_or(disposition.first));
  return {static_cast<DeliveryNumber>(std::max<std::int64_t>(first, 0)),
          std::min(static_cast<DeliveryNumber>(std::max<std::int64_t>(end, 0)), unsettled_.end())};
}

// Each delivery gets its own copy of the annotations, which have `size` bytes.
std::optional<Amqp10Error> SessionDeliveries::check_repetition(Range range, std::size_t size) {
  if (size <= limit::kAnnotationsOfAnyRange) return std::nullopt;
  const std::size_t most = limit::kRepeatedAnnotations / size;
  std::size_t count = 0;
  for (DeliveryNumber at = unsettled_.next(range.first); at < range.end && count <= most;
       at = unsettled_.next(at + 1))
    ++count;
  if (count <= most) return std::nullopt;
  return Amqp10Error{
      amqp10::condition::kResourceLimitExceeded,
      fmt::format("one disposition can add annotations of {} bytes to {} deliveries", size, most)};
}

// Ids that are unknown or settled already are passed over. Queues are told after the loop, because
// they may deliver at once.
void SessionDeliveries::settle(Range range, const Verdict& verdict) {
  const DeliveryNumber stop = range.end;
  const bool is_accepted = verdict.settlement == Settlement::kAcknowledge;
  Settlements& settlements = subscriptions_.settlements();
  UnackedRuns others;
  std::vector<DeliveryTag> singles;
  for (DeliveryNumber at = unsettled_.next(range.first); at < stop;
       at = at + 1 == stop ? stop : unsettled_.next(at + 1)) {
    const DeliveryTag tag = unsettled_.find(at)->tag;
    unsettled_.erase(at);
    if (is_accepted && settlements.acknowledge_later(tag)) continue;
    if (verdict.annotations.empty() && subscriptions_.unacked().find(tag)) {
      others.add(subscriptions_.unacked().take(tag));
    } else {
      singles.push_back(tag);
    }
  }
  if (!is_accepted) tell_queues();
  settlements.tell_collected(others, verdict.settlement);
  for (const DeliveryTag tag : singles) {
    if (subscriptions_.unacked().find(tag)) {
      settlements.settle_annotated(tag, verdict.settlement, verdict.annotations);
    } else if (subscriptions_.unacked().may_be_late(tag)) {
      settlements.settle(tag, false, verdict.settlement);
    }
  }
}

void SessionDeliveries::settle_all_of(std::uint32_t handle, Settlement settlement) {
  UnackedRuns runs;
  for (DeliveryNumber at = unsettled_.next(0); at < unsettled_.end();
       at = unsettled_.next(at + 1)) {
    const Unsettled delivery = *unsettled_.find(at);
    if (delivery.handle != handle) continue;
    unsettled_.erase(at);
    collect(delivery.tag, runs);
  }
  subscriptions_.settlements().tell_collected(runs, settlement);
}

// ---- the queues ----

void SessionDeliveries::collect(DeliveryTag tag, UnackedRuns& runs) {
  UnackedWindow& unacked = subscriptions_.unacked();
  if (unacked.find(tag)) runs.add(unacked.take(tag));
}

void SessionDeliveries::tell_queues() {
  subscriptions_.settlements().end_batch();
  subscriptions_.settlements().tell_collected(unseen_, Settlement::kReturnUnseen);
}

// ---- the consumer timeout ----

// The deliveries stay unsettled until the client has answered.
void SessionDeliveries::tell_timeouts() {
  if (timed_out_.empty()) return;
  const std::string released = amqp10::encoded(amqp10::Released{});
  for (DeliveryNumber at = unsettled_.next(0); at < unsettled_.end() && !timed_out_.empty();
       at = unsettled_.next(at + 1)) {
    if (timed_out_.erase(unsettled_.find(at)->tag) == 0) continue;
    wire_.send(amqp10::Disposition{.role = amqp10::kSender,
                                   .first = static_cast<std::uint32_t>(at),
                                   .state = amqp10::Value::of(released)});
  }
  timed_out_.clear();
}

}  // namespace coney
