#include "broker/queue/local/queue_annotations.h"

#include <algorithm>

#include "broker/base/log/log.h"
#include "broker/model/amqp10_message/annotations.h"
#include "broker/model/arguments/value_check.h"
#include "broker/queue/local/message_queue.h"

namespace coney {

QueueAnnotations::QueueAnnotations(MessageQueue& queue)
    : queue_(queue), table_([this](QueuePosition position) { return is_needed(position); }) {}

bool QueueAnnotations::is_behind_end(QueuePosition position) {
  const MessageLane* lane = queue_.core().lanes().find(level_of(position));
  return !lane || place_of(position) >= lane->end();
}

// A snapshot brings the annotations before their messages are copied.
bool QueueAnnotations::is_needed(QueuePosition position) {
  if (is_behind_end(position)) return true;
  if (queue_.core().lanes().of(position).find(place_of(position))) return true;
  QueueStorage* const storage = queue_.lanes().find_storage(level_of(position));
  return storage && storage->is_paged_out(place_of(position));
}

// ---- settling ----

void QueueAnnotations::settle(QueuePosition position, Settlement settlement,
                              std::string_view annotations) {
  std::string all = table_.merged(position, annotations);
  if (removes(settlement)) {
    rejected_.emplace(position, std::move(all));
    queue_.settle(position, 1, settlement, false);
    return rejected_.reset();
  }
  keep(position, std::move(all));
  const std::optional<std::uint64_t> delay = delay_in(annotations);
  if (!delay) return queue_.settle(position, 1, settlement, false);
  const bool has_failed = settlement == Settlement::kRequeue;
  queue_.schedule(position, has_failed ? Return::kFailed : Return::kGivenBack, *delay);
}

void QueueAnnotations::keep(QueuePosition position, std::string map) {
  if (table_.has_room_for(position, map)) {
    write(position, map);
    queue_.hold_until_stored();  // A crash must not lose annotations that a consumer has seen.
    return table_.put(position, std::move(map), queue_.journal().epoch());
  }
  if (std::exchange(has_warned_, true)) return;
  log::warning(log::Category::kQueue,
               "queue '{}' in vhost '{}' requeues messages without the annotations that consumers "
               "add, because it keeps at most {} bytes of them",
               queue_.record().name, queue_.record().vhost, AddedAnnotations::kMostBytes);
}

std::optional<std::uint64_t> QueueAnnotations::delay_in(std::string_view map) {
  const std::optional<std::uint64_t> time = delivery_time_in(map);
  if (!time) return std::nullopt;
  lowest_offset_ = std::min(lowest_offset_, clock_offset());
  highest_offset_ = std::max(highest_offset_, clock_offset());
  const std::uint64_t rest = *time - std::min(*time, queue_.host().wall_time());
  return std::min<std::uint64_t>(rest, kMaxMilliseconds);
}

std::int64_t QueueAnnotations::clock_offset() const {
  return static_cast<std::int64_t>(queue_.host().wall_time() - queue_.host().uptime());
}

void QueueAnnotations::follow_clock() {
  constexpr std::int64_t kTolerance = 1000;  // Milliseconds.
  const std::int64_t offset = clock_offset();
  if (offset - kTolerance <= lowest_offset_ && offset + kTolerance >= highest_offset_) return;
  lowest_offset_ = INT64_MAX;
  highest_offset_ = INT64_MIN;
  queue_.core().set_steady_time(queue_.host().uptime());
  queue_.core().reschedule([this, &live = table_.live()](QueuePosition position) {
    const auto found = live.find(position);
    return found == live.end() ? std::nullopt : delay_in(found->second.map);
  });
  queue_.changed();
}

// A replica that continues with an unfinished copy gives the positions of lost messages to others.
void QueueAnnotations::begin_to_decide() {
  table_.forget_if([this](QueuePosition position) { return is_behind_end(position); });
  queue_.core().set_steady_time(queue_.host().uptime());
  for (const auto& [position, entry] : table_.live()) {
    const std::uint64_t delay = delay_in(entry.map).value_or(0);
    if (delay != 0) queue_.core().schedule_again(position, delay);
  }
}

// ---- on the way out ----

MessageRef QueueAnnotations::applied_to(QueuePosition position, MessageRef message) const {
  if (rejected_ && rejected_->first == position)
    return with_annotations(*message, rejected_->second);
  return table_.applied_to(position, std::move(message));
}

BrowseThen QueueAnnotations::applied_before(BrowseThen then) {
  const auto annotate_if_alive = lifetime_.guard([this](BrowseSlice* slice) { annotate(*slice); });
  return [annotate_if_alive, then = std::move(then)](BrowseSlice slice) {
    annotate_if_alive(&slice);
    then(std::move(slice));
  };
}

void QueueAnnotations::annotate(BrowseSlice& slice) const {
  if (slice.chunk) {
    const auto [first, last] = slice.chunk->view.positions;
    const QueueLevel level = slice.chunk->level;
    if (!table_.has_any_in({at_level(level, first), at_level(level, last)})) return;
    std::uint64_t unreadable = 0;
    slice.messages = messages_of(*slice.chunk, unreadable);
    slice.chunk.reset();
  }
  for (BrowsedMessage& each : slice.messages) {
    each.message =
        applied_to(at_level(each.place.level, each.place.position), std::move(each.message));
  }
}

// ---- the disk ----

// A replica's checkpoint has its annotations.
bool QueueAnnotations::logs() const {
  return queue_.logs() && !queue_.is_replicated();
}

void QueueAnnotations::write(QueuePosition position, std::string_view map) {
  if (QueueReplication* const replication = queue_.replication()) {
    if (replication->all_keep_annotations())
      replication->group().log(AnnotateOperation{position, map});
  } else if (queue_.logs()) {
    queue_.journal().log().annotated(stored_lane(queue_.stored_id(), level_of(position)),
                                     place_of(position), map);
  }
}

void QueueAnnotations::moved_out(LogEpoch up_to, bool whole) {
  for (auto& [position, entry] : table_.live()) {
    if (!whole && entry.epoch > up_to) continue;
    write(position, entry.map);
    entry.epoch = queue_.journal().epoch();
  }
}

void QueueAnnotations::describe(OperationWriter& to) {
  if (!queue_.replication()->all_keep_annotations()) return;
  for (const auto& [position, entry] : table_.live())
    to.add(AnnotateOperation{position, entry.map});
}

}  // namespace coney
