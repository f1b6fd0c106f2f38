#pragma once
// A file of audit entries, behind a thread of its own. Events are written once a second, and wait
// in memory while the disk fails. Used by the management's thread.

#include "broker/config/config.h"
#include "mgmt-ui/base/work/store_thread.h"
#include "mgmt-ui/features/audit/audit_inbox.h"
#include "persistence/history/audit_store.h"

namespace coney::management {

using AuditEntries = std::vector<AuditEntry>;

class AuditLog {
 public:
  struct File {
    std::filesystem::path path;
    std::int64_t max_size = 0;
    std::chrono::days retention{};
    const char* name = "";  // For the log.
  };
  // Is called when this node has stored these entries of its own.
  using OnWritten = std::function<void(const AuditEntries&)>;

  AuditLog(const Config& config, const File& file, AuditInbox& inbox, Mailbox& mailbox,
           OnWritten on_written);
  // Writes the waiting events. REQUIRES: the management's thread has ended.
  ~AuditLog();
  AuditLog(const AuditLog&) = delete;
  AuditLog& operator=(const AuditLog&) = delete;

  // Is called once a second. The file does not grow while the disk is tight.
  void tick(bool is_disk_tight);
  // Stores some thousand of the waiting events, and goes on with the rest after `then`.
  void write(const ThenStored<void>& then);
  // Returns the results of all queries, one after the other.
  void find(std::vector<AuditQuery> queries, const ThenStored<AuditEntries>& then);

  // These three serve the other nodes; see AuditStore.
  void progress(const ThenStored<AuditProgress>& then);
  void missing_from(AuditProgress other, const ThenStored<AuditEntries>& then);
  void add_copies(AuditEntries entries, const ThenStored<void>& then);

 private:
  StorageResult<AuditEntries> write_batch();
  void write_if_needed();

  const Config& config_;
  AuditInbox& inbox_;
  const std::chrono::days retention_;
  const OnWritten on_written_;
  const std::int64_t origin_;

  // These three belong to the store's thread.
  AuditStore store_;
  AuditEntries batch_;
  std::int64_t sequence_ = 0;

  unsigned writes_ = 0;  // In progress.
  bool has_failed_ = false;
  std::uint64_t ticks_ = 0;
  StoreThread thread_;
};

// Writes to the audit file of a node that has no AuditLog now. `time` is in milliseconds since
// 1970.
StorageResult<void> audit_while_stopped(const Config& config, const std::vector<AuditEvent>& events,
                                        std::int64_t time);

}  // namespace coney::management
