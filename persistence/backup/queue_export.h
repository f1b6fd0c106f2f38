#pragma once
// Makes the export of some queues from a data directory. The queues' messages in the log are in
// memory until they are exported, and of all other messages one chunk is. One thread. Blocking.

#include "persistence/backup/export_parts.h"
#include "persistence/recovery/copy_recovery.h"
#include "persistence/recovery/live_messages.h"

namespace coney {

struct WantedQueue {
  StoredQueueId id{};
  bool is_replicated = false, is_stream = false;
};

struct ExportOrder {
  std::vector<WantedQueue> queues;
  LanePositions from{};  // An earlier export has brought the messages before these positions.
  // Otherwise a queue's export ends at its first gap, so that another replica can continue there.
  bool passes_gaps = false;
};

class QueueExport {
 public:
  QueueExport(DataDirectoryPaths paths, ExportOrder order);

  // Reads the log. A second call, with a later view of the same directory, adds the messages that
  // have arrived in between, and keeps those that have left. A stream is taken from the last view
  // alone. That view must outlive this object.
  StorageResult<void> read(FileSystem& view, bool is_last);
  // Returns nullopt at the end. REQUIRES: the last view has been read.
  std::optional<ExportPart> next();

 private:
  struct Queue {
    std::map<StoredQueueId, RecoveredQueue> lanes;
    std::string gap;
  };

  void add_lane(StoredQueueId id, RecoveredQueue found);
  std::optional<ExportPart> next_of_first_lane(Queue& queue);

  const DataDirectoryPaths paths_;
  ExportOrder order_;
  FileSystem* files_ = nullptr;
  bool owes_stream_formats_ = false;
  std::map<StoredQueueId, Queue> queues_;  // What has not been exported yet.
  std::optional<LiveMessages> messages_;   // Of the first lane of the first queue.
};

}  // namespace coney
