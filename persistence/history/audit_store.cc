#include "persistence/history/audit_store.h"

#include <algorithm>
#include <array>

#include "persistence/history/audit_shares.h"

namespace coney {
namespace {

// Only release 0.3.0 reads the table `categories`. It stays current for a downgrade.
constexpr const char* kAuditSchema = R"(
CREATE TABLE entries (origin INTEGER, sequence INTEGER, time INTEGER, category INTEGER, bytes INTEGER,
  node TEXT, user TEXT, address TEXT, client TEXT, route TEXT, kind TEXT, action TEXT, vhost TEXT,
  name TEXT, related TEXT, reason TEXT, details TEXT);
CREATE INDEX by_origin ON entries (origin, sequence);
CREATE INDEX by_time ON entries (time);
CREATE INDEX by_category ON entries (category, time);
CREATE INDEX by_kind ON entries (kind, time);
CREATE INDEX by_name ON entries (name, time);
CREATE INDEX by_related ON entries (related, time) WHERE related != '';
CREATE TABLE origins (origin INTEGER PRIMARY KEY, sequence INTEGER, time INTEGER);
CREATE TABLE categories (category INTEGER PRIMARY KEY, bytes INTEGER);
CREATE TRIGGER deleted AFTER DELETE ON entries BEGIN
  UPDATE categories SET bytes = bytes - old.bytes WHERE category = old.category;
END;
)";

std::int64_t stored_size(const AuditEntry& entry) {
  constexpr std::int64_t kIndexes = 170;
  return kIndexes + std::ssize(entry.name) + std::ssize(entry.related) +
         with_texts(entry, [](const auto&... texts) { return (std::ssize(texts) + ...); });
}

AuditShare share_of(const AuditEntry& entry) {
  return audit_share_of(entry.category, entry.actor, entry.action, entry.vhost);
}

auto appending_to(std::vector<AuditEntry>& entries) {
  return [&entries](const sqlite::Statement& row) {
    AuditEntry& entry = entries.emplace_back();
    std::int64_t category = 0, bytes = 0;
    with_texts(entry, [&](auto&... texts) {
      row.read(entry.origin, entry.sequence, entry.time, category, bytes, texts...);
    });
    entry.category = static_cast<AuditCategory>(category);
  };
}

// The statements differ only in the index that finds the candidates.
std::string search_by(std::string_view source) {
  static_assert(AuditCategory::kTemporary == AuditCategory{2} &&
                AuditCategory::kLeaders == AuditCategory{5});
  return "SELECT * FROM entries " + std::string(source) + R"(
    AND time BETWEEN ?1 AND ?2 AND (time, origin, sequence) < (?2, ?3, ?4)
    AND (?6 = '' OR kind IN (SELECT value FROM json_each(nullif(?6, ''))))
    AND (?7 = '' OR vhost IN (SELECT value FROM json_each(nullif(?7, ''))))
    AND ?9 IN ('', user) AND ?10 IN ('', action) AND (?13 OR category NOT IN (2, 5))
    AND (?11 = '' OR instr(lower(printf('%s %s %s %s %s %s %s %s %s %s %s', node, user, route, kind, action,
      vhost, name, related, reason, details, iif(?12, address || ' ' || client, ''))), lower(?11)))
    ORDER BY time DESC, origin DESC, sequence DESC LIMIT ?5)";
}

const char* statement_for(const AuditQuery& query) {
  static const std::array kStatements{
      search_by("NOT INDEXED WHERE rowid IN (SELECT rowid FROM entries WHERE name = ?8 AND time "
                "BETWEEN ?1 AND ?2 "
                "UNION ALL SELECT rowid FROM entries WHERE related = ?8 AND related != '' AND time "
                "BETWEEN ?1 AND ?2)"),
      search_by("INDEXED BY by_kind WHERE kind = json_extract(?6, '$[0]')"),
      search_by("INDEXED BY by_time WHERE true")};
  const bool has_one_kind = !query.kinds.empty() && !query.kinds.contains(',');
  return kStatements.at(!query.name.empty() ? 0 : has_one_kind ? 1 : 2).c_str();
}

}  // namespace

AuditStore::AuditStore(const std::filesystem::path& path, std::int64_t max_size)
    : database_({path, kAuditSchema, max_size, true}) {}

void AuditStore::insert(const AuditEntry& entry) {
  if (database_.run("SELECT sequence FROM origins WHERE origin = ?", entry.origin) >=
      entry.sequence)
    return;
  const auto category = static_cast<std::int64_t>(entry.category);
  const std::int64_t bytes = stored_size(entry);
  with_texts(entry, [&](const auto&... texts) {
    database_.run("INSERT INTO entries VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)",
                  entry.origin, entry.sequence, entry.time, category, bytes, texts...);
  });
  database_.run("REPLACE INTO origins VALUES (?, ?, ?)", entry.origin, entry.sequence, entry.time);
  database_.run(
      "INSERT INTO categories VALUES (?1, ?2) ON CONFLICT DO UPDATE SET bytes = bytes + ?2",
      category, bytes);
}

// This reads the whole file, so it chooses many entries at once.
void AuditStore::choose_surplus() {
  constexpr std::int64_t kParts = 16;
  const auto each_entry = [this](const auto& visit) {
    database_.each_row(
        "SELECT time, origin, sequence, category, bytes, user, address, action, vhost FROM entries "
        "ORDER BY time",
        [&visit](const sqlite::Statement& row) {
          AuditEntry entry;
          std::int64_t category = 0, bytes = 0;
          row.read(entry.time, entry.origin, entry.sequence, category, bytes, entry.actor.user,
                   entry.actor.address, entry.action, entry.vhost);
          entry.category = static_cast<AuditCategory>(category);
          visit(entry, std::clamp<std::int64_t>(bytes, 1, INT32_MAX));
        });
  };
  AuditShares shares;
  each_entry(
      [&](const AuditEntry& entry, std::int64_t bytes) { shares.add(share_of(entry), bytes); });
  shares.plan(shares.bytes() / kParts);
  each_entry([&](const AuditEntry& entry, std::int64_t bytes) {
    if (shares.take(share_of(entry), bytes))
      surplus_.push_back({entry.time, entry.origin, entry.sequence});
  });
}

// Returns false if the entries have all gone before.
bool AuditStore::delete_some_surplus() {
  constexpr int kAtOnce = 16;
  std::int64_t deleted = 0;
  for (; deleted != kAtOnce && !surplus_.empty(); surplus_.pop_front()) {
    deleted += database_.run("DELETE FROM entries WHERE origin = ? AND sequence = ? RETURNING 1",
                             surplus_.front().origin, surplus_.front().sequence);
  }
  return deleted != 0;
}

void AuditStore::make_room() {
  while (database_.is_full()) {
    if (delete_some_surplus()) continue;
    choose_surplus();
    if (!delete_some_surplus()) return database_.report_damage();
  }
}

StorageResult<void> AuditStore::add(std::span<const AuditEntry> entries) {
  constexpr std::int64_t kIndexPage = 4096;  // An entry may change a page of by_name all by itself.
  StorageResult<void> result;
  while (result && !entries.empty()) {
    result = database_.transact([&] {
      make_room();
      for (std::int64_t bytes = 0; !entries.empty() && bytes < database_.transaction_size();
           entries = entries.subspan(1)) {
        insert(entries.front());
        bytes += stored_size(entries.front()) + kIndexPage;
      }
    });
  }
  return result;
}

StorageResult<void> AuditStore::expire(std::int64_t time) {
  return database_.transact([&] {
    database_.run(
        "DELETE FROM entries WHERE rowid IN (SELECT rowid FROM entries WHERE time < ? LIMIT ?)",
        time, database_.transaction_size() / 4096);
    database_.run(
        "DELETE FROM origins WHERE time < ? AND NOT EXISTS (SELECT 1 FROM entries WHERE "
        "entries.origin = origins.origin)",
        time);
  });
}

StorageResult<std::vector<AuditEntry>> AuditStore::find(const AuditQuery& query) {
  std::vector<AuditEntry> entries;
  std::map<AuditShare, std::int64_t> counts;
  const auto take = [&](const sqlite::Statement& row) {
    appending_to(entries)(row);
    if (query.limits_each_share && ++counts[share_of(entries.back())] > query.limit)
      entries.pop_back();
  };
  const std::int64_t limit = query.limits_each_share ? INT64_MAX : query.limit;
  const auto result = database_.transact([&] {
    database_.each_row(statement_for(query), take, query.from, query.before.time,
                       query.before.origin, query.before.sequence, limit, query.kinds, query.vhosts,
                       query.name, query.user, query.action, query.text, query.shows_clients,
                       query.shows_routine);
  });
  if (!result) return result.error();
  for (AuditEntry& entry : entries) {
    if (!query.shows_clients) entry.actor.address = entry.actor.client = "";
  }
  return entries;
}

StorageResult<AuditProgress> AuditStore::progress() {
  AuditProgress progress;
  const auto take = [&progress](const sqlite::Statement& row) {
    progress[row.integer(0)] = row.integer(1);
  };
  const auto result =
      database_.transact([&] { database_.each_row("SELECT origin, sequence FROM origins", take); });
  if (!result) return result.error();
  return progress;
}

StorageResult<std::vector<AuditEntry>> AuditStore::missing_from(const AuditProgress& other) {
  constexpr std::int64_t kMostEntries = 256;
  const auto own = progress();
  if (!own) return own.error();
  std::vector<AuditEntry> entries;
  const auto result = database_.transact([&] {
    for (const auto& [origin, sequence] : *own) {
      const std::int64_t known = other.contains(origin) ? other.at(origin) : 0;
      if (known >= sequence) continue;
      database_.each_row(
          "SELECT * FROM entries WHERE origin = ? AND sequence > ? ORDER BY sequence LIMIT ?",
          appending_to(entries), origin, known, kMostEntries - std::ssize(entries));
    }
  });
  if (!result) return result.error();
  return entries;
}

}  // namespace coney
