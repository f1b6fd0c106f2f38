#include "broker/queue/stream/waiting_reads.h"

#include <cassert>
#include <optional>

#include "broker/queue/stream/stream_queue.h"

namespace coney {

void WaitingReads::begin(const StreamReading& reading, std::uint32_t most_bytes,
                         QueueCaller caller) {
  assert(reads_.empty() || reads_.rbegin()->first <= last_read_);
  reads_.emplace(++last_read_, WaitingRead{std::move(caller),
                                           stream_.host().uptime() + ReadEntries::kLongestWait});
  stream_.core().read(last_read_, reading, most_bytes, stream_.host().wall_time());
  arm_timer();
}

void WaitingReads::end(ReadNumber number) {
  auto read = reads_.extract(number);
  if (!read) return;
  std::optional<StreamAnswer> found = stream_.core().end_read(number);
  stream_.host().answer(
      std::move(read.mapped().caller), stream_.id(),
      found ? answer_with(std::move(*found)) : QueueAnswer{.status = QueueStatus::kNoLeader});
}

// All reads wait equally long, so the first one has the first deadline.
void WaitingReads::arm_timer() {
  if (reads_.empty() || wakes_at_ != UINT64_MAX) return;
  wakes_at_ = reads_.begin()->second.deadline;
  stream_.host().wake_queue_at_uptime(stream_.id(), wakes_at_);
}

void WaitingReads::end_until(std::uint64_t uptime) {
  if (uptime < wakes_at_) return;
  wakes_at_ = UINT64_MAX;
  while (!reads_.empty() && reads_.begin()->second.deadline <= uptime) end(reads_.begin()->first);
  arm_timer();
}

void WaitingReads::end_due() {
  for (const ReadNumber number : stream_.core().take_due_reads()) end(number);
}

}  // namespace coney
