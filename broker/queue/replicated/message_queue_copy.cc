#include <algorithm>

#include "broker/log/log.h"
#include "broker/message/stored_message.h"
#include "broker/queue/replicated/message_queue_group.h"

// A member that has been away for too long gets the messages of the leader's queue.

namespace coney {
namespace {

constexpr std::uint64_t kPartBytes = std::uint64_t{1} << 20;

void add(OperationWriter& to, QueueLevel level, QueuePosition place, const MessageFacts& facts,
         const Message& message) {
  const StoredMessage stored(message);
  to.add(PublishOperation{at_level(level, place), {}, facts, stored.prefix(), stored.data()});
}

}  // namespace

void MessageQueue::forget_messages() {
  core_.clear();
  if (PendingLetters* letters = pending_letters()) {
    letters->start_over();
    letters->lane().clear();
  }
  for (LaneStorage& lane : storages_) {
    lane.storage->clear();
    lane_of(lane.level).restore(0, 0);
    lane_of(lane.level).restored();
  }
}

// A position never names two messages, so what is here of those that live stays. But what a former
// leader had decided may not have come about.
void MessageQueue::begin_copy(std::string_view image) {
  log::info(log::Category::kQueue, "queue '{}' in vhost '{}': this node gets the messages it lacks",
            record_->name, record_->vhost);
  if (std::exchange(group_->has_led, false) || image.empty()) forget_messages();
  OperationReader reader(image);
  while (const QueueOperation* operation = reader.next()) {
    const auto* state = std::get_if<StateOperation>(operation);
    if (!state) {
      apply(*operation);
      continue;
    }
    std::vector<PositionRange> live;
    for (const PositionRange& each : state->live) {
      live.push_back({place_of(each.first), place_of(each.last)});
    }
    storage_of(level_of(state->next)).keep_only(live);
  }
  changed();
}

// The lanes are sent one after the other, the highest first.
QueuePosition MessageQueue::lacks_from(std::optional<QueuePosition> next) {
  if (!next) {
    QueueLevel highest = pending_letters() ? PendingLetters::kLevel : 0;
    core_.for_each_lane(
        [&highest](QueueLevel level, const MessageLane&) { highest = std::max(highest, level); });
    next = at_level(highest, 0);
  }
  const QueueLevel level = level_of(*next);
  return at_level(level, std::max(place_of(*next), lane_of(level).end()));
}

// What was published since then comes as an entry of the group.
void MessageQueue::copy(const Payload& messages) {
  OperationReader reader(*messages);
  while (const QueueOperation* operation = reader.next()) {
    const auto* publish = std::get_if<PublishOperation>(operation);
    if (!publish) continue;
    MessageLane& lane = lane_of(level_of(publish->position));
    if (place_of(publish->position) < lane.end()) continue;
    lane.skip_to(place_of(publish->position));
    keep(*publish);
  }
  changed();
}

void MessageQueue::end_copy() {
  changed();
  log::info(log::Category::kQueue, "queue '{}' in vhost '{}': {} messages are here", record_->name,
            record_->vhost, core_.ready_count());
}

// The messages are here. The last positions may have none.
void MessageQueue::restore(std::string_view image) {
  group_->horizon = {};
  OperationReader reader(image);
  while (const QueueOperation* operation = reader.next()) {
    if (const auto* horizon = std::get_if<HorizonOperation>(operation)) apply_horizon(*horizon);
    const auto* state = std::get_if<StateOperation>(operation);
    if (!state) continue;
    MessageLane& lane = lane_of(level_of(state->next));
    lane.skip_to(std::max(lane.end(), place_of(state->next)));
    storage_of(level_of(state->next));  // Otherwise snapshot() would leave out the lane's end.
  }
}

void MessageQueue::read_copy(const CopyRequest& request, CopyThen then) {
  const std::uint64_t usual = core_.ready_bytes() / std::max<std::uint64_t>(core_.ready_count(), 1);
  BrowseCall call;
  call.most = static_cast<std::uint32_t>(
      std::clamp<std::uint64_t>(kPartBytes / std::max<std::uint64_t>(usual, 1), 1, call.kMost));
  call.from = MessagePlace{level_of(request.from), place_of(request.from)};
  const auto read = [this, request, then = std::move(then)](const BrowseSlice& slice) {
    if (slice.gone || slice.failed) return;  // it asks again
    OperationWriter messages;
    std::uint64_t unreadable = 0;
    const auto& found = slice.chunk ? messages_of(*slice.chunk, unreadable) : slice.messages;
    for (const BrowsedMessage& each : found) {
      add(messages, each.place.level, each.place.position, each.facts, *each.message);
    }
    CopyPart part{.copy = request.copy, .messages = {}, .is_last = !slice.next};
    if (slice.next) part.next = at_level(slice.next->level, slice.next->position);
    PendingLetters* letters = pending_letters();
    if (part.is_last && letters && !request.letters_first) {
      letters->lane().visit(0, [&messages](const ResidentMessage& each) {
        add(messages, PendingLetters::kLevel, each.position, each.facts, *each.message);
        return true;
      });
    }
    if (!messages.empty()) part.messages = messages.take();
    then(part);
  };
  browse_lanes(call, Look::kForCopy, while_here(read));
}

}  // namespace coney
