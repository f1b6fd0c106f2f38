#pragma once
// audit.sqlite: the audit entries of this node, and copies of those of the other nodes. After an
// error the store can be used again. Used by one thread at a time.

#include <deque>
#include <span>

#include "persistence/history/audit_entry.h"
#include "persistence/history/expendable_database.h"

namespace coney {

// Entries are ordered by this, which is the same on every node.
struct AuditPosition {
  std::int64_t time = INT64_MAX, origin = 0, sequence = 0;
};

// An empty text matches every entry.
struct AuditQuery {
  std::int64_t from = 0;  // Milliseconds since 1970.
  AuditPosition before{};
  std::int64_t limit = 100;
  std::string kinds{}, vhosts{};  // JSON arrays of texts.
  std::string name{};             // Matches AuditEntry::related, too.
  std::string user{}, action{};
  std::string text{};         // Is searched in all texts; the case of ASCII letters is ignored.
  bool shows_clients = true;  // Otherwise addresses and clients are neither searched nor returned.
  bool shows_routine = true;  // Otherwise temporary objects and changes of leader are left out.
  bool limits_each_share = false;  // `limit` applies to each AuditShare, and not to the sum.
};

class AuditStore {
 public:
  AuditStore(const std::filesystem::path& path, std::int64_t max_size);

  // Skips the entries that the store has had before. REQUIRES: those of one origin ascend.
  StorageResult<void> add(std::span<const AuditEntry> entries);
  // Deletes a bounded number of the entries that are older than `time`.
  StorageResult<void> expire(std::int64_t time);
  void hold_size(bool on) { database_.hold_size(on); }
  // The newest entry comes first.
  StorageResult<std::vector<AuditEntry>> find(const AuditQuery& query);

  StorageResult<AuditProgress> progress();
  // Some hundred of the entries that a store with this progress lacks.
  StorageResult<std::vector<AuditEntry>> missing_from(const AuditProgress& other);

 private:
  void insert(const AuditEntry& entry);
  void choose_surplus();
  bool delete_some_surplus();
  void make_room();

  ExpendableDatabase database_;
  std::deque<AuditPosition> surplus_;  // The entries that go next when the file is full.
};

}  // namespace coney
