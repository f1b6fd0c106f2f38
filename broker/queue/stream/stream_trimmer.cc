#include "broker/queue/stream/stream_trimmer.h"

#include <algorithm>
#include <cassert>
#include <optional>

#include "broker/queue/stream/stream_queue.h"
#include "persistence/groups/queue_operations.h"

namespace coney {
namespace {

constexpr std::size_t kSmallestChunkBytes = std::size_t{16} << 10;  // Each chunk costs some memory.
// How often the age of a stream is looked at, in milliseconds.
constexpr std::uint64_t kShortestWait = 1000, kLongestWait = 60'000;

}  // namespace

void StreamTrimmer::set_limits(const QueueSettings& settings) {
  auto unsigned_of = [](const std::optional<std::int64_t>& value) {
    return value ? std::optional(static_cast<std::uint64_t>(*value)) : std::nullopt;
  };
  limits_.most_bytes = unsigned_of(settings.max_length_bytes);
  if (limits_.max_age != unsigned_of(settings.max_age)) aged_end_ = 0;
  limits_.max_age = unsigned_of(settings.max_age);
  limits_.chunk_bytes = kStreamChunkBytes;
  if (settings.max_segment_bytes) {
    limits_.chunk_bytes = std::clamp(static_cast<std::size_t>(*settings.max_segment_bytes),
                                     kSmallestChunkBytes, kStreamChunkBytes);
  }
  if (stream_.storage()) stream_.storage()->set_chunk_bytes(limits_.chunk_bytes);
}

void StreamTrimmer::trim() {
  stream_.touched();
  stream_.warm();
  arm_timer();
  if (!stream_.storage() || !has_retention()) return;
  // The deletions must not become part of a client's transaction.
  if (stream_.journal().open_transaction() != TxId{}) return;
  const bool follows = stream_.replica() && !stream_.replica()->leads();
  const auto dropped = stream_.core().trim(
      limits_, stream_.host().wall_time(),
      follows ? stream_.replica()->leaders_first_offset() : stream_.core().end(), aged_end_);
  if (stream_.replica() && !dropped.empty()) log_retention();
  for (const StreamCore::Dropped& each : dropped) stream_.storage()->dropped(each);
  for (const StreamCore::Dropped& each : dropped) stream_.core().page_lost(each.number);
}

// Lets a restart tell the files that retention has deleted from files that were lost.
void StreamTrimmer::log_retention() {
  assert(stream_.replica() && stream_.storage());
  OperationWriter operations;
  operations.add(RetentionOperation{stream_.core().begin()});
  stream_.replica()->keep(operations.take());
}

// Ages are also measured by the monotonic clock. Otherwise messages would stay too long if this
// node's clock is behind, or if the leader's clock was ahead when they arrived.
void StreamTrimmer::note_age() {
  if (!limits_.max_age) return;
  const std::uint64_t now = stream_.host().uptime();
  while (!age_marks_.empty() && now - age_marks_.front().uptime > *limits_.max_age) {
    aged_end_ = age_marks_.front().end;
    age_marks_.erase(age_marks_.begin());
  }
  if (age_marks_.empty() || now - age_marks_.back().uptime >= *limits_.max_age / 16)
    age_marks_.push_back({now, stream_.core().committed()});
}

// Only whole chunks are deleted, and the tail of a slow stream would take years to fill one.
void StreamTrimmer::seal_old_tail() {
  const StreamPage& tail = stream_.core().tail();
  if (!limits_.max_age || !stream_.storage() || tail.empty()) return;
  if (tail.first() < aged_end_ ||
      tail.messages.front().time + *limits_.max_age / 4 < stream_.host().wall_time())
    stream_.storage()->seal_committed();
}

void StreamTrimmer::forget_ages() {
  age_marks_.clear();
  aged_end_ = 0;
}

void StreamTrimmer::arm_timer() {
  if (!limits_.max_age || !stream_.storage() || stream_.core().count() == 0) return;
  const std::uint64_t at =
      stream_.host().uptime() + std::clamp(*limits_.max_age / 10, kShortestWait, kLongestWait);
  if (at >= wakes_at_) return;
  wakes_at_ = at;
  stream_.host().wake_queue_at_uptime(stream_.id(), at);
}

// As a follower, the replica may have kept messages that are too old.
void StreamTrimmer::lead() {
  if (!limits_.max_age) return;
  wakes_at_ = stream_.host().uptime();
  stream_.host().wake_queue_at_uptime(stream_.id(), wakes_at_);
}

void StreamTrimmer::on_time() {
  if (stream_.host().uptime() < wakes_at_) return;
  wakes_at_ = UINT64_MAX;
  note_age();
  if (stream_.serves()) {
    seal_old_tail();
    trim();
  }
  arm_timer();
}

}  // namespace coney
