#pragma once
// What a data directory holds of each queue: segments, log and delivery marks put together. Done at
// start, before the log and the segment store are opened, and by `coney --fsck`. One thread.
//
// A message is where a segment has it, else in the log. What the log says of positions (settled,
// which of them live) holds wherever the message is. Of queues that were deleted what is there is
// released; of those that the definitions have never heard of it is saved (lost_queues.h).

#include <cstdint>
#include <span>
#include <unordered_map>

#include "persistence/deliveries/delivery_map.h"
#include "persistence/directory/data_directory.h"
#include "persistence/file/file.h"
#include "persistence/groups/group_recovery.h"
#include "persistence/log/log_reader.h"
#include "persistence/recovery/recovered_queue.h"
#include "persistence/segments/segment_scan.h"
#include "persistence/storage_error.h"
#include "persistence/stored_ids.h"

namespace coney {

// What the definitions say of queues.
struct KnownQueues {
  std::span<const StoredQueueId> ids;
  // No queue has had this id or a higher one: DefinitionStore::next_queue_id(). One below it that
  // is not in `ids` was deleted.
  StoredQueueId next{};
  // What earlier log files say of groups was said by another member than the node is now.
  LogFileNumber member_since{};
};

struct Recovery {
  // Every known one, and their lanes of which anything is there.
  std::unordered_map<StoredQueueId, RecoveredQueue> queues;
  // Of those that are replicated.
  std::unordered_map<StoredQueueId, GroupStart> groups;
  SegmentScan segments;
  // These chunks lie behind the end of their replica, so their positions may be given out again.
  // See EarlierChunks. They are needed if missing log files are put back instead.
  std::vector<ChunkRef> behind_gaps;
  LogReport log;
  std::uint64_t deleted_queues = 0;  // with something left
  // Those that the definitions have never heard of, and their lanes, which have messages.
  std::unordered_map<StoredQueueId, RecoveredQueue> lost;
  StoredQueueId last_queue{};  // the highest id that a chunk or a record names
};

// `repair`: torn tails are cut, damaged bytes and lost queues go to quarantine; without it nothing
// is changed. Errors: kOtherVersion, what cannot be listed or opened, and lost queues that cannot
// be saved.
StorageResult<Recovery> recover(FileSystem& files, const DataDirectoryPaths& paths,
                                const KnownQueues& known, const DeliveryMap* marks,
                                bool repair = true);

}  // namespace coney
