#pragma once
// Decides which chunks a segment writer may write when the disk has little more room than its
// reserve. A chunk gets space from the reserve only as part of a job that fits as a whole and then
// frees a file: a compaction, or the move of messages out of the log. Used on the writer's thread.

#include <chrono>
#include <cstdint>
#include <map>
#include <utility>

#include "persistence/reserve/disk_reserve.h"
#include "persistence/segments/chunk.h"
#include "persistence/segments/segment_file.h"
#include "persistence/segments/segment_format.h"

namespace coney {

class SegmentRoom {
 public:
  // Without a reserve, everything is allowed.
  explicit SegmentRoom(DiskReserve* reserve) : reserve_(reserve) {}

  // Returns whether these bytes fit without the reserve. If not, claim() decides for each chunk.
  bool claim_free_space(std::uint64_t bytes);
  // Error: kNoSpace. The chunk may be accepted when its queue tries again.
  StorageResult<void> claim(const Chunk& chunk);

  // Whether the file's live chunks fit, in addition to those of the running compactions.
  bool allows_compaction(const SegmentFile& file) const;
  void begin_compaction(const SegmentFile& file, SegmentDirectory chunks);
  void end_compaction(const SegmentFile& file) { compactions_.erase(file.number()); }

 private:
  using Clock = std::chrono::steady_clock;

  struct Source {
    std::uint64_t live_bytes = 0;
    SegmentDirectory chunks;
  };
  struct Refusal {
    std::uint64_t bytes = 0;
    Clock::time_point time;
  };

  bool is_copy(const ChunkHeader& chunk) const;
  StorageResult<void> claim_for_logged(const Chunk& chunk);
  void forget_old_refusals(Clock::time_point now);

  DiskReserve* const reserve_;
  std::map<SegmentNumber, Source> compactions_;
  std::map<std::pair<StoredQueueId, QueuePosition>, Refusal> refusals_;
  std::uint64_t refused_bytes_ = 0;
  Clock::time_point forgets_at_{};
};

}  // namespace coney
