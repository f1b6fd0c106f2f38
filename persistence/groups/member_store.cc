#include "persistence/groups/member_store.h"

#include <sqlite3.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <random>
#include <string>

#include "persistence/definitions/database_log.h"
#include "persistence/definitions/sqlite.h"
#include "persistence/fields.h"
#include "persistence/groups/stored_identity.h"
#include "persistence/reserve/reserve_vfs.h"

namespace coney {
namespace {

using sqlite::Blob;
using sqlite::Database;
using sqlite::Statement;

constexpr std::int64_t kApplicationId = 0x436f6e63;  // "Conc"
constexpr std::int64_t kMemberSchema = 2;

// Upgrades a file of version 1.
constexpr const char* kUpgrade = R"sql(
BEGIN IMMEDIATE;
ALTER TABLE node ADD COLUMN since INTEGER NOT NULL DEFAULT 0;
PRAGMA user_version = 2;
COMMIT;
)sql";

// Records are only appended, as in the message log, and GroupRecovery interprets them. Columns that
// a kind of record does not use are null.
constexpr const char* kTables = R"sql(
BEGIN IMMEDIATE;
PRAGMA application_id = 0x436f6e63;
PRAGMA user_version = 2;
CREATE TABLE node (
  one INTEGER PRIMARY KEY CHECK (one = 1),
  member INTEGER NOT NULL,
  cluster INTEGER NOT NULL,
  run INTEGER NOT NULL,
  nodes BLOB NOT NULL,  -- all of the cluster
  since INTEGER NOT NULL  -- number of a log file
) STRICT;
CREATE TABLE records (
  number INTEGER PRIMARY KEY,
  kind INTEGER NOT NULL,  -- 0 vote, 1 entry, 2 state
  term INTEGER NOT NULL,
  idx INTEGER,
  other INTEGER,  -- vote: whose; entry: commit; state: index of its members
  entry_kind INTEGER,
  members BLOB,
  payload BLOB
) STRICT;
COMMIT;
)sql";

// Older files lack these tables, and older programs ignore them.
constexpr const char* kLaterTables = R"sql(
CREATE TABLE IF NOT EXISTS lost (member INTEGER PRIMARY KEY) STRICT;
CREATE TABLE IF NOT EXISTS cluster_version (only INTEGER PRIMARY KEY, version INTEGER NOT NULL) STRICT;
CREATE TABLE IF NOT EXISTS own_marks (run INTEGER PRIMARY KEY, count INTEGER NOT NULL) STRICT;
CREATE TABLE IF NOT EXISTS other_marks (
  member INTEGER PRIMARY KEY,
  run INTEGER NOT NULL,
  count INTEGER NOT NULL
) STRICT;
)sql";

constexpr std::size_t kMostOwnMarks = 1000;

std::int64_t column(std::uint64_t value) {
  return static_cast<std::int64_t>(value);
}

std::uint64_t number(const Statement& row, int at) {
  return static_cast<std::uint64_t>(row.integer(at));
}

constexpr const char* kSelectNode = "SELECT member, cluster, run, nodes, since FROM node";

NodeIdentity identity_in(const Statement& row) {
  return {MemberId{number(row, 0)}, number(row, 1), number(row, 2), LogFileNumber{number(row, 4)}};
}

Blob blob(const Payload& payload) {
  return {payload ? std::string_view(*payload) : std::string_view()};
}

Payload payload(std::string_view bytes) {
  return bytes.empty() ? nullptr : std::make_shared<const std::string>(bytes);
}

std::optional<GroupRecord> read_record(const Statement& row) {
  enum { kKind, kTerm, kIndex, kOther, kEntryKind, kMembers, kPayload };
  switch (row.integer(kKind)) {
    case 0:
      return VoteRecord{number(row, kTerm), MemberId{number(row, kOther)}};
    case 1:
      return EntryRecord{number(row, kIndex),
                         number(row, kOther),
                         {number(row, kTerm), static_cast<RaftEntry::Kind>(row.integer(kEntryKind)),
                          payload(row.blob(kPayload))}};
    case 2: {
      auto members = decode_members(row.blob(kMembers));
      if (!members) return std::nullopt;
      return SnapshotRecord{{number(row, kIndex), number(row, kTerm), number(row, kOther),
                             std::move(*members), payload(row.blob(kPayload))}};
    }
    default:
      return std::nullopt;
  }
}

std::string encode_nodes(const std::vector<NodeRecord>& nodes) {
  std::string bytes;
  FieldWriter fields(bytes);
  for (const NodeRecord& node : nodes) {
    fields(node.number);
    fields(node.name);
    fields(node.member);
  }
  return bytes;
}

std::vector<NodeRecord> decode_nodes(std::string_view bytes) {
  std::vector<NodeRecord> nodes;
  FieldReader fields(bytes);
  while (fields.left() != 0 && fields.ok()) {
    NodeRecord& node = nodes.emplace_back();
    fields(node.number);
    fields(node.name);
    fields(node.member);
  }
  return nodes;
}

// An upper bound on the earlier incarnations of a node that remembers none, assuming ten starts a
// second.
std::uint64_t earlier_runs() {
  using Tenths = std::chrono::duration<std::int64_t, std::deci>;
  constexpr std::chrono::sys_days kBegin = std::chrono::year{2026} / 1 / 1;
  const auto passed = std::chrono::system_clock::now() - kBegin;
  return static_cast<std::uint64_t>(
      std::max<std::int64_t>(std::chrono::duration_cast<Tenths>(passed).count(), 0));
}

// The high bits follow the clock, so that a disk from a backup does not reuse the number of an
// incarnation that came after the backup. If they cannot follow it, they take a random step
// instead. The low bits count the incarnations, because queue ids are derived from them.
std::uint64_t next_run(std::uint64_t last) {
  constexpr unsigned kCountBits = 10;
  constexpr std::uint64_t kUsualLead = 10, kLongestStep = 4096;  // Tenths of a second.
  const std::uint64_t counted = last + 1, now = earlier_runs();
  if (now == 0 || counted >> kCountBits > now + kUsualLead)
    return counted + (std::uint64_t{std::random_device()() % kLongestStep} << kCountBits);
  return std::max(counted, now << kCountBits | counted % (1U << kCountBits));
}

std::string name_among(const std::vector<NodeRecord>& nodes, MemberId member) {
  const auto own = std::ranges::find(nodes, member, &NodeRecord::member);
  return nodes.size() < 2 || own == nodes.end() ? "" : own->name;
}

}  // namespace

class MemberStore::Session {
 public:
  explicit Session(Database database) : database_(std::move(database)) {}

  Database& database() { return database_; }

  int put(const VoteRecord& vote) {
    put_vote_.bind(column(vote.term), column(static_cast<std::uint64_t>(vote.vote)));
    return put_vote_.run();
  }
  int put(const EntryRecord& entry) {
    put_entry_.bind(column(entry.entry.term), column(entry.index), column(entry.commit),
                    static_cast<std::int64_t>(entry.entry.kind), blob(entry.entry.payload));
    return put_entry_.run();
  }
  int put(const SnapshotRecord& state) {
    const RaftSnapshot& snapshot = state.snapshot;
    const Payload members = encode_members(snapshot.members);
    put_state_.bind(column(snapshot.term), column(snapshot.index), column(snapshot.members_index),
                    blob(members), blob(snapshot.state));
    return put_state_.run();
  }
  int put(const NodeIdentity& identity, const std::vector<NodeRecord>& nodes) {
    const std::string encoded = encode_nodes(nodes);
    put_node_.bind(column(static_cast<std::uint64_t>(identity.member)), column(identity.cluster),
                   column(identity.incarnation), Blob{encoded},
                   column(static_cast<std::uint64_t>(identity.since)));
    return put_node_.run();
  }

 private:
  Database database_;
  Statement put_vote_{database_, "INSERT INTO records (kind, term, other) VALUES (0, ?, ?)"};
  Statement put_entry_{database_,
                       "INSERT INTO records (kind, term, idx, other, entry_kind, payload) "
                       "VALUES (1, ?, ?, ?, ?, ?)"};
  Statement put_state_{database_,
                       "INSERT INTO records (kind, term, idx, other, members, payload) "
                       "VALUES (2, ?, ?, ?, ?, ?)"};
  Statement put_node_{database_, "INSERT OR REPLACE INTO node VALUES (1, ?, ?, ?, ?, ?)"};
};

MemberStore::MemberStore(std::unique_ptr<Session> session) : session_(std::move(session)) {}
MemberStore::~MemberStore() = default;

MemberId draw_member(NodeNumber number) {
  std::random_device device;
  const std::uint64_t drawn = std::uint64_t{device()} << 31 ^ device();
  return MemberId{drawn << 8 | static_cast<std::uint64_t>(number)};
}

StorageResult<std::unique_ptr<MemberStore>> MemberStore::open(const std::filesystem::path& path) {
  if (auto written = sqlite::write_log_again(path, nullptr); !written) return written.error();
  auto database = Database::open(path, sqlite::reserve_vfs());
  if (!database) return database.error();
  const auto wrong = [&path](std::string text) {
    return StorageError{StorageErrorCode::kCannotOpen, path.string() + ": " + std::move(text)};
  };
  int code = SQLITE_OK;
  if (database->integer("SELECT count(*) FROM sqlite_schema") == 0) code = database->run(kTables);
  if (code == SQLITE_OK) code = database->run("PRAGMA journal_mode = WAL");
  if (code == SQLITE_OK) code = database->run("PRAGMA synchronous = FULL");
  if (code != SQLITE_OK) return database->error(code, "opening");
  if (database->integer("PRAGMA application_id") != kApplicationId) {
    return wrong("not a Coney cluster file");
  }
  if (database->integer("PRAGMA user_version") == 1) {
    if ((code = database->run(kUpgrade)) != SQLITE_OK) return database->error(code, "upgrading");
  }
  if (database->integer("PRAGMA user_version") != kMemberSchema)
    return wrong("written by a newer version");
  code = database->run(kLaterTables);
  if (code != SQLITE_OK) return database->error(code, "opening");

  std::unique_ptr<MemberStore> store(
      new MemberStore(std::make_unique<Session>(std::move(*database))));
  NodeIdentity& identity = store->identity_;
  {
    Statement row(store->session_->database(), kSelectNode);
    if (row.next() == SQLITE_ROW) {
      identity = identity_in(row);
      store->nodes_ = decode_nodes(row.blob(3));
    }
  }
  {
    Statement row(store->session_->database(), "SELECT member FROM lost");
    while (row.next() == SQLITE_ROW) store->lost_.push_back(MemberId{coney::number(row, 0)});
  }
  {
    Statement row(store->session_->database(), "SELECT version FROM cluster_version");
    if (row.next() == SQLITE_ROW) store->cluster_version_ = coney::number(row, 0);
  }
  if (identity.member == MemberId{}) identity = {draw_member(), 0, earlier_runs(), {}};
  identity.incarnation = next_run(identity.incarnation);
  if (auto written = store->write_node(); !written) return written.error();
  store->read_marks();
  if (auto written = store->advance_mark(); !written) return written.error();
  return store;
}

void MemberStore::read_marks() {
  Statement own(session_->database(), "SELECT run, count FROM own_marks");
  while (own.next() == SQLITE_ROW) own_marks_[coney::number(own, 0)] = coney::number(own, 1);
  own_marks_.try_emplace(identity_.incarnation, 0);
  while (own_marks_.size() > kMostOwnMarks) own_marks_.erase(own_marks_.begin());
  Statement other(session_->database(), "SELECT member, run, count FROM other_marks");
  while (other.next() == SQLITE_ROW) {
    other_marks_[MemberId{coney::number(other, 0)}] = {coney::number(other, 1),
                                                       coney::number(other, 2)};
  }
}

bool MemberStore::has_passed(const DiskMark& mark) const {
  const bool is_forgotten =
      own_marks_.size() == kMostOwnMarks && mark.incarnation < own_marks_.begin()->first;
  const auto run = own_marks_.find(mark.incarnation);
  return mark.incarnation == 0 || is_forgotten ||
         (run != own_marks_.end() && run->second >= mark.count);
}

DiskMark MemberStore::mark_of(MemberId member) const {
  const auto found = other_marks_.find(member);
  return found == other_marks_.end() ? DiskMark{} : found->second;
}

void MemberStore::note_mark(MemberId member, const DiskMark& mark) {
  // The marks of the node's former member ids are obsolete.
  std::erase_if(other_marks_,
                [member](const auto& each) { return node_of(each.first) == node_of(member); });
  other_marks_[member] = mark;
}

StorageResult<void> MemberStore::advance_mark() {
  Database& database = session_->database();
  const std::uint64_t count = own_mark().count + 1;
  Statement own(database, "INSERT OR REPLACE INTO own_marks VALUES (?, ?)");
  Statement forget(database, "DELETE FROM own_marks WHERE run < ?");
  Statement other(database, "INSERT INTO other_marks VALUES (?, ?, ?)");
  own.bind(column(identity_.incarnation), column(count));
  forget.bind(column(own_marks_.begin()->first));
  int code = database.run("BEGIN IMMEDIATE; DELETE FROM other_marks");
  if (code == SQLITE_OK) code = own.run();
  if (code == SQLITE_OK) code = forget.run();
  for (const auto& [member, mark] : other_marks_) {
    if (code != SQLITE_OK) break;
    other.bind(column(static_cast<std::uint64_t>(member)), column(mark.incarnation),
               column(mark.count));
    code = other.run();
  }
  if (code == SQLITE_OK) code = database.run("COMMIT");
  if (code == SQLITE_OK) {
    own_marks_[identity_.incarnation] = count;
    return {};
  }
  const StorageError error = database.error(code, "writing");
  database.run("ROLLBACK");
  return error;
}

StorageResult<void> MemberStore::set_cluster_version(std::uint64_t version) {
  Statement put(session_->database(), "INSERT OR REPLACE INTO cluster_version VALUES (1, ?)");
  put.bind(column(version));
  const int code = put.run();
  if (code != SQLITE_OK) return session_->database().error(code, "writing");
  cluster_version_ = version;
  return {};
}

StorageResult<void> MemberStore::write_node() {
  const int code = session_->put(identity_, nodes_);
  if (code != SQLITE_OK) return session_->database().error(code, "writing");
  return {};
}

StorageResult<void> MemberStore::join(std::uint64_t cluster, MemberId member,
                                      std::vector<NodeRecord> nodes) {
  identity_.cluster = cluster;
  identity_.member = member;
  return keep(std::move(nodes));
}

StorageResult<void> MemberStore::keep(std::vector<NodeRecord> nodes) {
  nodes_ = std::move(nodes);
  return write_node();
}

StorageResult<void> MemberStore::resign(LogFileNumber since) {
  NodeIdentity next = identity_;
  next.member = draw_member();
  next.cluster = 0;
  next.since = since;
  Database& database = session_->database();
  int code = database.run("BEGIN IMMEDIATE; DELETE FROM records; DELETE FROM other_marks");
  if (code == SQLITE_OK) code = session_->put(next, nodes_);
  if (code == SQLITE_OK) code = database.run("COMMIT");
  if (code == SQLITE_OK) {
    identity_ = next;
    other_marks_.clear();  // The marks may belong to a history that the cluster has discarded.
    return {};
  }
  const StorageError error = database.error(code, "writing");
  database.run("ROLLBACK");
  return error;
}

StorageResult<void> MemberStore::lose(std::span<const MemberId> members) {
  Database& database = session_->database();
  Statement insert(database, "INSERT OR IGNORE INTO lost VALUES (?)");
  for (const MemberId member : members) {
    insert.bind(column(static_cast<std::uint64_t>(member)));
    if (const int code = insert.run(); code != SQLITE_OK) return database.error(code, "writing");
    lost_.push_back(member);
  }
  return {};
}

std::string MemberStore::fixed_name() const {
  return name_among(nodes_, identity_.member);
}

StorageResult<std::string> MemberStore::read_fixed_name(const std::filesystem::path& path) {
  auto copy = Database::copy_of(path, nullptr);
  if (!copy) return copy.error();
  Statement row(*copy, "SELECT member, nodes FROM node");
  if (row.next() != SQLITE_ROW) return std::string();
  return name_among(decode_nodes(row.blob(1)), MemberId{coney::number(row, 0)});
}

StorageResult<NodeIdentity> read_identity(const DataDirectoryPaths& data) {
  std::error_code error;
  if (!std::filesystem::exists(data.cluster_path(), error) && !error) return NodeIdentity{};
  auto copy = Database::copy_of(data.cluster_path(), nullptr);
  if (!copy) return copy.error();
  Statement row(*copy, kSelectNode);
  const int code = row.next();
  if (code != SQLITE_ROW) return copy->error(code, "reading");
  return identity_in(row);
}

StorageResult<std::optional<GroupStart>> MemberStore::load() {
  Statement row(session_->database(),
                "SELECT kind, term, idx, other, entry_kind, members, payload FROM records "
                "ORDER BY number");
  GroupRecovery recovery;
  bool found = false;
  int code;
  while ((code = row.next()) == SQLITE_ROW) {
    const auto record = read_record(row);
    if (!record) {
      return StorageError{StorageErrorCode::kCorrupt,
                          session_->database().path() + ": a record is malformed"};
    }
    recovery.take(*record);
    found = true;
  }
  if (code != SQLITE_DONE) return session_->database().error(code, "reading");
  return found ? std::optional(recovery.finish()) : std::nullopt;
}

StorageResult<void> MemberStore::write(std::span<const GroupRecord> records, bool anew) {
  Database& database = session_->database();
  int code = database.run("BEGIN IMMEDIATE");
  if (code == SQLITE_OK && anew) code = database.run("DELETE FROM records");
  for (const GroupRecord& record : records) {
    if (code != SQLITE_OK) break;
    code = std::visit([this](const auto& each) { return session_->put(each); }, record);
  }
  if (code == SQLITE_OK) code = database.run("COMMIT");
  if (code == SQLITE_OK) return {};
  const StorageError error = database.error(code, "writing");
  database.run("ROLLBACK");
  return error;
}

}  // namespace coney
