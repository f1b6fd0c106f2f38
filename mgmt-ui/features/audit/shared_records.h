#pragma once
// The state that features share between nodes without a majority: mutes, incidents and the results
// of backups. It has the form of audit entries, but a file of its own, which no setting of the
// audit log affects. Used by the management's thread.
//
// The audit log gets a copy of each record, and is searched too, because release 0.4.0 has its
// records only there.

#include <vector>

#include "mgmt-ui/features/audit/audit_copies.h"
#include "mgmt-ui/features/audit/audit_log.h"

namespace coney::management {

class SharedRecords {
 public:
  // `audit_log` may be null, and outlives this object. `on_copied` is called when it has new
  // entries.
  SharedRecords(const Config& config, Mailbox& mailbox, AuditCopies::Send send, AuditLog* audit_log,
                std::function<void()> on_copied);

  // Records wait in memory while the disk fails, although `then` gets the error.
  void add(
      std::vector<AuditEvent> events,
      const ThenStored<void>& then = [](const StorageResult<void>&) {});
  // Returns each record that a query finds once, and the newest first.
  void find(const std::vector<AuditQuery>& queries, const ThenStored<AuditEntries>& then);

  // Is called once a second. See AuditLog::tick().
  void tick(bool is_disk_tight);
  AuditCopies& copies() { return copies_; }

 private:
  void spread(const AuditEntries& written);

  AuditLog* const audit_log_;
  const std::function<void()> on_copied_;
  AuditInbox inbox_;
  AuditLog file_;
  AuditCopies copies_;
};

}  // namespace coney::management
