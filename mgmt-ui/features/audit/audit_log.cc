#include "mgmt-ui/features/audit/audit_log.h"

#include <random>

#include "mgmt-ui/features/audit/audit_json.h"
#include "persistence/directory/data_directory.h"

namespace coney::management {
namespace {

constexpr std::size_t kAuditBatch = 4096;

std::int64_t draw_origin() {
  std::random_device device;
  return std::uniform_int_distribution<std::int64_t>(1)(device);
}

}  // namespace

AuditLog::AuditLog(const Config& config, const File& file, AuditInbox& inbox, Mailbox& mailbox,
                   OnWritten on_written)
    : config_(config),
      inbox_(inbox),
      retention_(file.retention),
      on_written_(std::move(on_written)),
      origin_(draw_origin()),
      store_(file.path, file.max_size),
      thread_(file.name, mailbox) {}

AuditLog::~AuditLog() {
  thread_.stop();
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(3);
  while (write_batch() && !inbox_.is_empty() && std::chrono::steady_clock::now() < deadline) {
  }
}

// A batch that has failed is written again. The store skips those of its entries that it has.
StorageResult<AuditEntries> AuditLog::write_batch() {
  for (const auto& [time, event] : inbox_.take(kAuditBatch - batch_.size())) {
    AuditEntry& entry = batch_.emplace_back(entry_of(event));
    entry.origin = origin_;
    entry.sequence = ++sequence_;
    entry.time = time;
    entry.node = config_.node_name;
  }
  if (const auto added = store_.add(batch_); !added) return added.error();
  return std::exchange(batch_, {});
}

void AuditLog::write(const ThenStored<void>& then) {
  ++writes_;
  thread_.run<AuditEntries>([this] { return write_batch(); },
                            [this, then](const auto& written) {
                              --writes_;
                              has_failed_ = !written;
                              if (!written) return then(written.error());
                              if (!written->empty()) on_written_(*written);
                              then({});
                              if (written->size() == kAuditBatch) write_if_needed();
                            });
}

void AuditLog::write_if_needed() {
  if (writes_ == 0 && (has_failed_ || !inbox_.is_empty())) write([](const auto& /*result*/) {});
}

void AuditLog::tick(bool is_disk_tight) {
  constexpr std::uint64_t kTicksPerExpiry = 10;
  inbox_.tick();
  write_if_needed();
  if (ticks_++ % kTicksPerExpiry != 0) return;
  const auto oldest = std::chrono::system_clock::now().time_since_epoch() - retention_;
  thread_.run<void>(
      [this, oldest, is_disk_tight] {
        store_.hold_size(is_disk_tight);
        return store_.expire(oldest / std::chrono::milliseconds(1));
      },
      [](const auto& /*result*/) {});
}

void AuditLog::find(std::vector<AuditQuery> queries, const ThenStored<AuditEntries>& then) {
  auto work = [this, queries = std::move(queries)]() -> StorageResult<AuditEntries> {
    AuditEntries all;
    for (const AuditQuery& query : queries) {
      auto found = store_.find(query);
      if (!found) return found;
      std::ranges::move(*found, std::back_inserter(all));
    }
    return all;
  };
  thread_.run<AuditEntries>(std::move(work), then);
}

void AuditLog::progress(const ThenStored<AuditProgress>& then) {
  thread_.run<AuditProgress>([this] { return store_.progress(); }, then);
}

void AuditLog::missing_from(AuditProgress other, const ThenStored<AuditEntries>& then) {
  thread_.run<AuditEntries>([this, other = std::move(other)] { return store_.missing_from(other); },
                            then);
}

void AuditLog::add_copies(AuditEntries entries, const ThenStored<void>& then) {
  thread_.run<void>([this, entries = std::move(entries)] { return store_.add(entries); }, then);
}

StorageResult<void> audit_while_stopped(const Config& config, const std::vector<AuditEvent>& events,
                                        std::int64_t time) {
  if (events.empty() || config.management.audit_size == 0) return {};
  const std::int64_t origin = draw_origin();
  AuditEntries entries;
  for (const AuditEvent& event : events) {
    AuditEntry& entry = entries.emplace_back(entry_of(event));
    entry.origin = origin;
    entry.sequence = std::ssize(entries);
    entry.time = time;
    entry.node = config.node_name;
  }
  return AuditStore(DataDirectoryPaths(config.data_dir).audit_path(), config.management.audit_size)
      .add(entries);
}

}  // namespace coney::management
