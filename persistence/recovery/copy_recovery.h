#pragma once
// Recovery for a copy of some queues, which will continue without their Raft groups. One thread.

#include <map>

#include "persistence/recovery/recovery.h"

namespace coney {

using LanePositions = std::map<StoredQueueId, QueuePosition>;

// Works like recover() without repair, but skips all other queues, and takes every entry of a group
// for committed, because any of them may have been confirmed. A lane's messages in front of its
// position in `from` are left out. `member_since` is that of KnownQueues.
StorageResult<Recovery> recover_for_copy(FileSystem& files, const DataDirectoryPaths& paths,
                                         std::span<const StoredQueueId> queues,
                                         LogFileNumber member_since, const LanePositions& from);

}  // namespace coney
