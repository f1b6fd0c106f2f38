#pragma once
// Takes the backup of a cluster: the definitions of one node, and each queue from one node whose
// copy is current. If that node fails, another replica continues at the same position. Both
// coneyctl and the schedule use this, on a thread that may block.

#include "mgmt-ui/features/backup/remote_export.h"
#include "mgmt-ui/features/backup/run.h"

namespace coney::management::backup {

struct CollectorPorts {
  AskNode ask;
  // Is called between the pieces. An error ends the backup.
  std::function<StorageResult<void>()> may_go_on = [] { return StorageResult<void>(); };
};

// Takes the directory, the node to ask first and the start from `run`, and adds the counts and the
// gaps. A failure leaves a directory without a manifest.
StorageResult<void> collect_backup(const CollectorPorts& ports, Run& run);

}  // namespace coney::management::backup
