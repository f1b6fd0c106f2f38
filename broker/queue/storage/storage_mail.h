#pragma once
// The mail that the log, the segment store and recovery send to a shard from their own threads.

#include <cstdint>
#include <memory>
#include <optional>
#include <variant>
#include <vector>

#include "broker/base/ids.h"
#include "persistence/recovery/recovery.h"
#include "persistence/segments/segment_store.h"

namespace coney {

struct Compaction;  // broker/queue/storage/compaction.h

struct LogNewsMail {
  enum class Kind : std::uint8_t { kWritten, kSynced, kFailed, kRecovered, kEpoch, kRetire } kind{};
  std::uint64_t number = 0;  // a LogSequence, or a LogEpoch
};
struct ChunkWrittenMail {
  SegmentCookie cookie = 0;
  std::unique_ptr<StorageResult<ChunkRef>> place;
};
struct ChunkReadMail {
  SegmentCookie cookie = 0;
  std::unique_ptr<StorageResult<std::shared_ptr<const Chunk>>> chunk;
};
struct SegmentsSyncedMail {
  SegmentCookie cookie = 0;
  bool ok = false;
};
// Asks the shard to move its live chunks out of a segment.
struct CompactMail {
  std::shared_ptr<Compaction> compaction;
};
// Hands a queue its recovered data, which ends QueueState::kRecovering.
struct RestoreQueueMail {
  QueueId queue;
  std::vector<RecoveredLane> lanes;
  std::optional<GroupStart> group;
};

using StorageMail = std::variant<LogNewsMail, ChunkWrittenMail, ChunkReadMail, SegmentsSyncedMail,
                                 CompactMail, RestoreQueueMail>;

}  // namespace coney
