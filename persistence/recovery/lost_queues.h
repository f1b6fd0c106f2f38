#pragma once
// Messages of queues that the definitions have never heard of: the database was put back from a
// copy, or its log was lost. A start saves them as a segment file in quarantine/, from where they
// can come back once the queue's definition does. One thread, before the segment store is opened.

#include <unordered_map>

#include "persistence/directory/data_directory.h"
#include "persistence/file/file.h"
#include "persistence/recovery/recovered_queue.h"
#include "persistence/storage_error.h"
#include "persistence/stored_ids.h"

namespace coney {

// Everything that lives of these queues; synced. Their chunks are released then: what is saved may
// leave segments/. Errors: those of FileSystem; nothing was released.
StorageResult<void> save_lost_queues(
    FileSystem& files, const DataDirectoryPaths& paths,
    const std::unordered_map<StoredQueueId, RecoveredQueue>& queues);

}  // namespace coney
