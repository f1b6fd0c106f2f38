#pragma once
// The export of a running node, as bytes. One thread at a time. Blocking.
//
// The nodes of a cluster cannot look at their disks at the same moment, so a dead letter or a
// delayed message could leave one node's queue before that node looks, and reach another node's
// queue after that node has looked. Each node therefore makes two *cuts*, and all first cuts come
// before all second cuts. A queue's export has the messages of the first cut and the new ones of
// the second.

#include "persistence/backup/held_files.h"
#include "persistence/backup/queue_export.h"

namespace coney {

class LiveExport {
 public:
  explicit LiveExport(DataDirectoryPaths data) : data_(std::move(data)) {}

  // An export of queues takes these steps, with cut() once or twice. `end` is the log's synced
  // position after the previous step. REQUIRES: the log keeps its files until the last step has
  // ended.
  StorageResult<void> begin();
  StorageResult<void> cut(LogPosition end);
  StorageResult<void> select(ExportOrder order);
  // An export of the definitions takes only this step.
  StorageResult<void> select_definitions();

  // Returns the next bytes, and none at the end.
  std::string read(std::size_t most);

 private:
  const DataDirectoryPaths data_;
  std::vector<std::string> first_log_files_;
  OpenSegments segments_;
  std::vector<std::unique_ptr<HeldFiles>> cuts_;
  std::optional<QueueExport> queues_;
  std::string bytes_;
  std::size_t taken_ = 0;
};

}  // namespace coney
