#include "mgmt-ui/features/audit/shared_records.h"

#include <algorithm>
#include <tuple>

#include "persistence/data_directory_paths.h"

namespace coney::management {
namespace {

AuditLog::File file_of_records(const Config& config) {
  constexpr std::int64_t kMaxSize = std::int64_t{64} << 20;
  constexpr std::chrono::days kRetention{90};
  return {DataDirectoryPaths(config.data_dir).records_path(), kMaxSize, kRetention,
          "shared records"};
}

// A file that cannot be read is passed over if the other one can.
StorageResult<AuditEntries> merged_records(const StorageResult<AuditEntries>& own,
                                           const StorageResult<AuditEntries>& of_audit) {
  if (!own && !of_audit) return own;
  AuditEntries all = own ? *own : AuditEntries();
  if (of_audit) all.insert(all.end(), of_audit->begin(), of_audit->end());
  const auto position = [](const AuditEntry& entry) {
    return std::tuple(entry.time, entry.origin, entry.sequence);
  };
  std::ranges::sort(all, std::greater(), position);
  all.erase(std::ranges::unique(all, {}, position).begin(), all.end());
  return all;
}

}  // namespace

SharedRecords::SharedRecords(const Config& config, Mailbox& mailbox, AuditCopies::Send send,
                             AuditLog* audit_log, std::function<void()> on_copied)
    : audit_log_(audit_log),
      on_copied_(std::move(on_copied)),
      file_(config, file_of_records(config), inbox_, mailbox,
            std::bind_front(&SharedRecords::spread, this)),
      copies_(file_, std::move(send)) {}

void SharedRecords::add(std::vector<AuditEvent> events, const ThenStored<void>& then) {
  for (AuditEvent& event : events) inbox_.record(std::move(event));
  file_.write(then);
}

void SharedRecords::spread(const AuditEntries& written) {
  copies_.announce();
  if (audit_log_) audit_log_->add_copies(written, [this](const auto& /*result*/) { on_copied_(); });
}

void SharedRecords::find(const std::vector<AuditQuery>& queries,
                         const ThenStored<AuditEntries>& then) {
  file_.find(queries, [this, queries, then](const StorageResult<AuditEntries>& own) {
    if (!audit_log_) return then(own ? merged_records(own, AuditEntries()) : own);
    audit_log_->find(queries, [own, then](const StorageResult<AuditEntries>& of_audit) {
      then(merged_records(own, of_audit));
    });
  });
}

void SharedRecords::tick(bool is_disk_tight) {
  file_.tick(is_disk_tight);
  copies_.tick();
}

}  // namespace coney::management
