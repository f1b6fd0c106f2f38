#include "broker/queue/local/queue_tap.h"

#include "broker/model/dead_letter/death.h"

namespace coney {
namespace {

using StepKind = MessageStep::Kind;

// The message is null if only the disk has it.
void tap_queue(MessageQueue& queue, MessageStep step, const MessageRef& message) {
  assert(queue.host().tap());
  step.vhost = queue.record().vhost;
  step.queue = queue.record().name;
  if (!queue.is_replicated()) step.position.reset();
  message ? queue.host().tap()->see(step, {&message, 1}) : queue.host().tap()->miss(step);
}

void tap_if_ready(MessageQueue& queue, QueuePosition position, std::string_view reason) {
  using State = MessageLane::State;
  MessageLane* lane = queue.core().lanes().find(level_of(position));
  const MessageLane::Entry* entry = lane ? lane->find(place_of(position)) : nullptr;
  if (!entry || entry->is_hollow() || entry->state() == State::kUnacked ||
      entry->state() == State::kLeaving)
    return;
  tap_queue(queue, {.kind = StepKind::kDropped, .reason = reason, .position = position},
            entry->message);
}

}  // namespace

[[gnu::noinline]] void tap_settled(MessageQueue& queue, QueuePosition first, std::uint64_t count,
                                   Settlement how) {
  const bool returns = how == Settlement::kRequeue || how == Settlement::kGiveBack;
  if (!returns && how != Settlement::kAcknowledge) return;
  for (QueuePosition at = first; at != first + count; ++at) {
    if (!queue.core().is_with_client(at)) continue;
    MessageStep step{.kind = returns ? StepKind::kRequeued : StepKind::kAcknowledged};
    if (!returns) step.position = at;
    const MessageLane::Entry& entry = *queue.core().lanes().of(at).find(place_of(at));
    tap_queue(queue, step, entry.is_hollow() ? MessageRef() : entry.message);
  }
}

[[gnu::noinline]] void tap_death(MessageQueue& queue, QueuePosition position,
                                 const MessageRef& message, DeathReason reason) {
  MessageStep step{.kind = StepKind::kDropped, .position = position};
  if (reason == DeathReason::kRejected) {
    step.kind = StepKind::kRejected;
  } else if (reason == DeathReason::kExpired) {
    step.kind = StepKind::kExpired;
  } else {
    step.reason = death_reason_name(reason);
  }
  tap_queue(queue, step, message);
}

[[gnu::noinline]] void tap_refused(MessageQueue& queue, const MessageRef& message) {
  tap_queue(queue, {.kind = StepKind::kRefused, .reason = "maxlen"}, message);
}

[[gnu::noinline]] void tap_duplicate(MessageQueue& queue, const MessageRef& message) {
  tap_queue(queue, {.kind = StepKind::kDropped, .reason = "duplicate"}, message);
}

void tap_released(MessageQueue& queue, const MessageRef& message,
                  std::span<const CatalogQueue* const> targets) {
  std::vector<QueueId> ids(targets.size());
  std::ranges::transform(targets, ids.begin(), &CatalogQueue::id);
  tap_queue(queue, {.kind = StepKind::kReleased, .targets = ids}, message);
}

void tap_purged(MessageQueue& queue) {
  queue.core().lanes().for_each([&queue](QueueLevel level, MessageLane& lane) {
    for (auto at = lane.next_resident(0); at < lane.end(); at = lane.next_resident(at + 1))
      tap_if_ready(queue, at_level(level, at), "purged");
  });
}

void tap_removed(MessageQueue& queue, const RemoveCall& call) {
  for (const ReadyMessage& message : call.messages)
    tap_if_ready(queue, at_level(call.level, message.position), "removed");
}

}  // namespace coney
