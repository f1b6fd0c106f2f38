// What groups and delivery times need from the log and from the node's budget.

#include <algorithm>

#include "broker/queue/local/message_queue.h"

namespace coney {

bool MessageQueue::has_room_for_order(std::uint64_t bytes) {
  constexpr std::uint64_t kAlwaysAllowed = 128 << 10;
  return bytes < kAlwaysAllowed || journal_.cache().has_room_for_index(bytes);
}

// Without replicas a write is enough, because a power failure flags all messages.
void MessageQueue::log_announcements() {
  Announcements::Batch batch = core_.choice().announcements().take_unlogged();
  std::ranges::sort(batch.positions);
  for (auto at = batch.positions.begin(); at != batch.positions.end();) {
    PositionRun run{*at, 0};
    for (; at != batch.positions.end() && *at == run.end(); ++at) ++run.count;
    lanes_.storage_of(level_of(run.first)).announce({place_of(run.first), run.count});
  }
  const auto deliver = lifetime_.guard([this, end = batch.end](bool is_logged) {
    for (auto& lane : lanes_.storages()) {
      if (!is_logged) lane.storage->mark_delivered(lanes_.lane_of(lane.level).next_fresh());
    }
    set_time();
    core_.announced(end);
    changed();
    calls_.serve();
  });
  if (!replication_) return journal_.call_when(Durability::kWrite, deliver);
  replication_->changed();
  replication_->answer_when_committed({.then = [deliver](const QueueAnswer&) { deliver(true); }},
                                      {});
}

}  // namespace coney
