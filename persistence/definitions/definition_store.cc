#include "persistence/definitions/definition_store.h"

#include <sqlite3.h>

#include <optional>
#include <string>

#include "persistence/definitions/database_log.h"
#include "persistence/definitions/definition_rows.h"
#include "persistence/definitions/index_room.h"
#include "persistence/definitions/schema.h"
#include "persistence/definitions/sqlite.h"
#include "persistence/file/file.h"
#include "persistence/reserve/disk_reserve.h"
#include "persistence/reserve/reserve_vfs.h"

namespace coney {
namespace {

using sqlite::Blob;
using sqlite::Database;
using sqlite::Statement;

// Write-ahead log pages after which they are moved into the database file (4 MiB).
constexpr int kCheckpointPages = 1000;

std::int64_t kind_column(DestinationKind kind) {
  return static_cast<std::int64_t>(kind);
}

bool is_failed_sync(int code) {
  return code == SQLITE_IOERR_FSYNC || code == SQLITE_IOERR_DIR_FSYNC;
}

int note_log_pages(void* pages, sqlite3*, const char*, int count) {
  *static_cast<int*>(pages) = count;
  return SQLITE_OK;
}

StorageError no_room(const std::string& path) {
  return {StorageErrorCode::kNoSpace, "definitions database " + path + ": the disk is full"};
}

bool make_room_for_index(const std::filesystem::path& directory) {
  while (!has_room_for_index(directory)) {
    if (!release_reserve_piece(directory)) return false;
    // These file systems may show the freed space only after a sync.
    (void)real_file_system().sync_directory(directory);
  }
  return true;
}

StorageResult<void> configure(Database& database) {
  int code = database.run("PRAGMA journal_mode = WAL");
  if (code == SQLITE_OK) code = database.run("PRAGMA synchronous = FULL");
  if (code == SQLITE_OK) code = database.run("PRAGMA cache_size = -16384");
  if (code != SQLITE_OK) return database.error(code, "opening");
  return {};
}

}  // namespace

// The statements that writes need, prepared once.
struct WriteStatements {
  explicit WriteStatements(Database& db) : database(db) {}

  Database& database;
  Statement begin{database, "BEGIN IMMEDIATE"};
  Statement commit{database, "COMMIT"};
  Statement rollback{database, "ROLLBACK"};

  Statement put_vhost{database, "INSERT OR REPLACE INTO vhosts VALUES (?, ?, ?, ?, ?, ?, ?)"};
  Statement put_user{database, "INSERT OR REPLACE INTO users VALUES (?, ?, ?, ?, ?, ?)"};
  Statement put_permission{database, "INSERT OR REPLACE INTO permissions VALUES (?, ?, ?, ?, ?)"};
  Statement put_topic_permission{database,
                                 "INSERT OR REPLACE INTO topic_permissions VALUES (?, ?, ?, ?, ?)"};
  Statement put_exchange{database, "INSERT OR REPLACE INTO exchanges VALUES (?, ?, ?, ?, ?, ?, ?)"};
  Statement put_queue{
      database,
      "INSERT INTO queues VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?) "
      "ON CONFLICT (vhost, name) DO UPDATE SET type = excluded.type, durable = excluded.durable, "
      "auto_delete = excluded.auto_delete, arguments = excluded.arguments, "
      "stored_id = excluded.stored_id, exclusive = excluded.exclusive, node = excluded.node, "
      "owner = excluded.owner, members = excluded.members"};
  Statement put_last_entry{database,
                           "INSERT OR REPLACE INTO counters VALUES ('entry of the cluster', ?)"};
  // Also in a database that has lost its counter.
  Statement skip_queue_ids{database,
                           "INSERT INTO counters VALUES ('stored queue id', ?) "
                           "ON CONFLICT (name) DO UPDATE SET next = max(next, excluded.next)"};
  Statement put_binding{database,
                        "INSERT OR IGNORE INTO bindings VALUES (?, ?, ?, ?, ?, ?, "
                        "(SELECT next FROM counters WHERE name = 'binding'))"};
  Statement use_binding_number{database,
                               "UPDATE counters SET next = next + 1 WHERE name = 'binding'"};
  Statement put_policy{database, "INSERT OR REPLACE INTO policies VALUES (?, ?, ?, ?, ?, ?, ?)"};
  Statement put_parameter{database, "INSERT OR REPLACE INTO parameters VALUES (?, ?, ?, ?)"};
  Statement put_global_parameter{database,
                                 "INSERT OR REPLACE INTO global_parameters VALUES (?, ?)"};
  Statement put_node{database, "INSERT OR REPLACE INTO nodes VALUES (?, ?, ?, ?)"};

  Statement remove_vhost{database, "DELETE FROM vhosts WHERE name = ?"};
  Statement remove_vhost_permissions{database, "DELETE FROM permissions WHERE vhost = ?"};
  Statement remove_vhost_topics{database, "DELETE FROM topic_permissions WHERE vhost = ?"};
  Statement remove_vhost_exchanges{database, "DELETE FROM exchanges WHERE vhost = ?"};
  Statement remove_vhost_queues{database, "DELETE FROM queues WHERE vhost = ?"};
  Statement remove_vhost_bindings{database, "DELETE FROM bindings WHERE vhost = ?"};
  Statement remove_vhost_policies{database, "DELETE FROM policies WHERE vhost = ?"};
  Statement remove_vhost_parameters{database, "DELETE FROM parameters WHERE vhost = ?"};
  Statement remove_user{database, "DELETE FROM users WHERE name = ?"};
  Statement remove_user_permissions{database, "DELETE FROM permissions WHERE user = ?"};
  Statement remove_user_topics{database, "DELETE FROM topic_permissions WHERE user = ?"};
  Statement remove_permission{database, "DELETE FROM permissions WHERE user = ? AND vhost = ?"};
  Statement remove_topic_permission{
      database, "DELETE FROM topic_permissions WHERE user = ? AND vhost = ? AND exchange = ?"};
  Statement remove_topic_permissions{database,
                                     "DELETE FROM topic_permissions WHERE user = ? AND vhost = ?"};
  Statement remove_exchange{database, "DELETE FROM exchanges WHERE vhost = ? AND name = ?"};
  Statement remove_queue{database, "DELETE FROM queues WHERE vhost = ? AND name = ?"};
  Statement remove_bindings_from{database, "DELETE FROM bindings WHERE vhost = ? AND source = ?"};
  Statement remove_bindings_to{
      database,
      "DELETE FROM bindings WHERE vhost = ? AND destination_kind = ? AND destination = ?"};
  Statement remove_binding{
      database,
      "DELETE FROM bindings WHERE vhost = ? AND source = ? AND destination_kind = ? AND "
      "destination = ? AND routing_key = ? AND arguments = ?"};
  Statement remove_policy{database,
                          "DELETE FROM policies WHERE vhost = ? AND is_operator = ? AND name = ?"};
  Statement remove_parameter{
      database, "DELETE FROM parameters WHERE vhost = ? AND component = ? AND name = ?"};
  Statement remove_global_parameter{database, "DELETE FROM global_parameters WHERE name = ?"};
  Statement remove_node{database, "DELETE FROM nodes WHERE number = ?"};
};

// The connection and what the transaction has come to.
class DefinitionStore::Session {
 public:
  explicit Session(Database opened)
      : database_(std::move(opened)),
        directory_(std::filesystem::path(database_.path()).parent_path()) {
    // In place of SQLite's own checkpoints, whose errors nobody would see.
    sqlite3_wal_hook(database_.handle(), note_log_pages, &log_pages_);
  }

  ~Session() {
    rollback();
    // Closing would move the log into the database file and delete it, as if the sync that failed
    // had succeeded. Left alone, the next start replays it.
    if (broken_ || !has_room_for_index(directory_)) {
      sqlite3_db_config(database_.handle(), SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1, nullptr);
    }
  }

  Database& database() { return database_; }
  WriteStatements& sql() { return statements_; }

  StorageResult<void> begin() {
    if (broken_) return *broken_;
    if (!make_room_for_index(directory_)) return no_room(database_.path());
    if (int code = statements_.begin.run(); code != SQLITE_OK) {
      return database_.error(code, "writing");
    }
    open_ = true;
    return {};
  }

  template <typename... Values>
  StorageResult<void> write(Statement& statement, const Values&... values) {
    if (!open_) return no_transaction();
    if (failure_) return *failure_;
    statement.bind(values...);
    int code = statement.run();
    if (code == SQLITE_OK) return {};
    failure_ = database_.error(code, "writing");
    return *failure_;
  }

  StorageResult<void> commit() {
    if (!open_) return no_transaction();
    if (!failure_) {
      int code = statements_.commit.run();
      if (code != SQLITE_OK) note_failed_commit(code);
    }
    if (failure_) {
      StorageError error = *failure_;
      rollback();
      return error;
    }
    open_ = false;
    if (log_pages_ >= kCheckpointPages && has_room_for_index(directory_)) checkpoint();
    return {};
  }

  void rollback() {
    // SQLite has rolled back already after some errors.
    if (open_ && !sqlite3_get_autocommit(database_.handle())) statements_.rollback.run();
    open_ = false;
    failure_.reset();
  }

 private:
  StorageError no_transaction() const {
    return {StorageErrorCode::kNoTransaction,
            "definitions database " + database_.path() + ": write outside of a transaction"};
  }

  void note_failed_commit(int code) {
    failure_ = database_.error(code, "writing");
    if (is_failed_sync(code)) give_up(*failure_);
  }

  // After a failed sync nobody knows what the file holds.
  void give_up(StorageError error) {
    error.message += "; restart the node when its disk works again";
    broken_ = std::move(error);
  }

  // What was committed is safe in the log whether this succeeds or not; it is tried again after
  // the next commit, except after a failed sync of the database file.
  void checkpoint() {
    int code = sqlite3_wal_checkpoint_v2(database_.handle(), nullptr, SQLITE_CHECKPOINT_PASSIVE,
                                         nullptr, nullptr);
    if (is_failed_sync(code)) give_up(database_.error(code, "checkpointing"));
  }

  Database database_;
  const std::filesystem::path directory_;
  WriteStatements statements_{database_};
  bool open_ = false;
  int log_pages_ = 0;
  std::optional<StorageError> failure_;  // of the open transaction
  std::optional<StorageError> broken_;   // until the file is opened again
};

DefinitionStore::DefinitionStore(std::unique_ptr<Session> session) : session_(std::move(session)) {}
DefinitionStore::~DefinitionStore() = default;

StorageResult<std::unique_ptr<DefinitionStore>> DefinitionStore::open(
    const std::filesystem::path& path, const char* vfs) {
  if (!make_room_for_index(path.parent_path())) return no_room(path.string());
  if (auto written = sqlite::write_log_again(path, vfs); !written) return written.error();
  auto database = Database::open(path, vfs ? vfs : sqlite::reserve_vfs());
  if (!database) return database.error();
  if (auto migrated = migrate(*database, definition_migrations()); !migrated) {
    return migrated.error();
  }
  if (auto configured = configure(*database); !configured) return configured.error();
  auto session = std::make_unique<Session>(std::move(*database));
  return std::unique_ptr<DefinitionStore>(new DefinitionStore(std::move(session)));
}

StorageResult<StoredDefinitions> DefinitionStore::read(const std::filesystem::path& path,
                                                       const char* vfs) {
  auto copy = Database::copy_of(path, vfs);
  if (!copy) return copy.error();
  if (auto migrated = migrate(*copy, definition_migrations()); !migrated) return migrated.error();
  return read_all_rows(*copy);
}

StorageResult<StoredDefinitions> DefinitionStore::load() {
  return read_all_rows(session_->database());
}

StorageResult<StoredQueueId> DefinitionStore::next_queue_id() {
  return read_next_queue_id(session_->database());
}

StorageResult<void> DefinitionStore::begin() {
  return session_->begin();
}

StorageResult<void> DefinitionStore::commit() {
  return session_->commit();
}

void DefinitionStore::rollback() {
  session_->rollback();
}

StorageResult<void> DefinitionStore::put(const VhostRecord& vhost) {
  std::string tags = encode_column(vhost.tags);
  return session_->write(session_->sql().put_vhost, vhost.name, vhost.description, Blob{tags},
                         vhost.default_queue_type, vhost.max_connections, vhost.max_queues,
                         vhost.protected_from_deletion);
}

StorageResult<void> DefinitionStore::put(const UserRecord& user) {
  std::string tags = encode_column(user.tags);
  return session_->write(session_->sql().put_user, user.name, user.password_hash,
                         static_cast<std::int64_t>(user.hashing), Blob{tags}, user.max_connections,
                         user.max_channels);
}

StorageResult<void> DefinitionStore::put(const PermissionRecord& permission) {
  return session_->write(session_->sql().put_permission, permission.user, permission.vhost,
                         permission.configure, permission.write, permission.read);
}

StorageResult<void> DefinitionStore::put(const TopicPermissionRecord& permission) {
  return session_->write(session_->sql().put_topic_permission, permission.user, permission.vhost,
                         permission.exchange, permission.write, permission.read);
}

StorageResult<void> DefinitionStore::put(const ExchangeRecord& exchange) {
  std::string arguments = encode_column(exchange.arguments);
  return session_->write(session_->sql().put_exchange, exchange.vhost, exchange.name, exchange.type,
                         exchange.durable, exchange.auto_delete, exchange.internal,
                         Blob{arguments});
}

StorageResult<void> DefinitionStore::put(const QueueRecord& queue, StoredQueueId id,
                                         const QueueHome& home) {
  std::string arguments = encode_column(queue.arguments);
  auto written = session_->write(
      session_->sql().put_queue, queue.vhost, queue.name, queue.type, queue.durable,
      queue.auto_delete, Blob{arguments}, static_cast<std::int64_t>(id), queue.exclusive,
      static_cast<std::int64_t>(home.node), Blob{home.owner}, Blob{home.members});
  return written ? skip_queue_ids(id) : written;
}

StorageResult<void> DefinitionStore::put_last_entry(std::uint64_t index) {
  return session_->write(session_->sql().put_last_entry, static_cast<std::int64_t>(index));
}

StorageResult<void> DefinitionStore::skip_queue_ids(StoredQueueId up_to) {
  return session_->write(session_->sql().skip_queue_ids, static_cast<std::int64_t>(up_to) + 1);
}

StorageResult<void> DefinitionStore::put(const BindingRecord& binding) {
  std::string arguments = encode_column(binding.arguments);
  auto written = session_->write(session_->sql().put_binding, binding.vhost, binding.source,
                                 kind_column(binding.destination_kind), binding.destination,
                                 binding.routing_key, Blob{arguments});
  if (written) written = session_->write(session_->sql().use_binding_number);
  return written;
}

StorageResult<void> DefinitionStore::put(const PolicyRecord& policy) {
  std::string definition = encode_column(policy.definition);
  return session_->write(session_->sql().put_policy, policy.vhost, policy.is_operator, policy.name,
                         policy.pattern, static_cast<std::int64_t>(policy.apply_to),
                         policy.priority, Blob{definition});
}

StorageResult<void> DefinitionStore::put(const ParameterRecord& parameter) {
  return session_->write(session_->sql().put_parameter, parameter.vhost, parameter.component,
                         parameter.name, parameter.value);
}

StorageResult<void> DefinitionStore::put(const GlobalParameterRecord& parameter) {
  return session_->write(session_->sql().put_global_parameter, parameter.name, parameter.value);
}

StorageResult<void> DefinitionStore::put(const NodeRecord& node) {
  return session_->write(session_->sql().put_node, static_cast<std::int64_t>(node.number),
                         node.name, static_cast<std::int64_t>(node.member), node.drained);
}

StorageResult<void> DefinitionStore::remove_vhost(std::string_view name) {
  WriteStatements& sql = session_->sql();
  for (Statement* statement :
       {&sql.remove_vhost_permissions, &sql.remove_vhost_topics, &sql.remove_vhost_exchanges,
        &sql.remove_vhost_queues, &sql.remove_vhost_bindings, &sql.remove_vhost_policies,
        &sql.remove_vhost_parameters}) {
    if (auto removed = session_->write(*statement, name); !removed) return removed;
  }
  return session_->write(sql.remove_vhost, name);
}

StorageResult<void> DefinitionStore::remove_user(std::string_view name) {
  WriteStatements& sql = session_->sql();
  for (Statement* statement : {&sql.remove_user_permissions, &sql.remove_user_topics}) {
    if (auto removed = session_->write(*statement, name); !removed) return removed;
  }
  return session_->write(sql.remove_user, name);
}

StorageResult<void> DefinitionStore::remove_permission(std::string_view user,
                                                       std::string_view vhost) {
  return session_->write(session_->sql().remove_permission, user, vhost);
}

StorageResult<void> DefinitionStore::remove_topic_permission(std::string_view user,
                                                             std::string_view vhost,
                                                             std::string_view exchange) {
  return session_->write(session_->sql().remove_topic_permission, user, vhost, exchange);
}

StorageResult<void> DefinitionStore::remove_topic_permissions(std::string_view user,
                                                              std::string_view vhost) {
  return session_->write(session_->sql().remove_topic_permissions, user, vhost);
}

StorageResult<void> DefinitionStore::remove_exchange(std::string_view vhost,
                                                     std::string_view name) {
  WriteStatements& sql = session_->sql();
  auto removed = session_->write(sql.remove_bindings_from, vhost, name);
  if (removed) {
    removed = session_->write(sql.remove_bindings_to, vhost,
                              kind_column(DestinationKind::kExchange), name);
  }
  if (removed) removed = session_->write(sql.remove_exchange, vhost, name);
  return removed;
}

StorageResult<void> DefinitionStore::remove_queue(std::string_view vhost, std::string_view name) {
  WriteStatements& sql = session_->sql();
  auto removed =
      session_->write(sql.remove_bindings_to, vhost, kind_column(DestinationKind::kQueue), name);
  if (removed) removed = session_->write(sql.remove_queue, vhost, name);
  return removed;
}

StorageResult<void> DefinitionStore::remove(const BindingRecord& binding) {
  std::string arguments = encode_column(binding.arguments);
  return session_->write(session_->sql().remove_binding, binding.vhost, binding.source,
                         kind_column(binding.destination_kind), binding.destination,
                         binding.routing_key, Blob{arguments});
}

StorageResult<void> DefinitionStore::remove_policy(std::string_view vhost, bool is_operator,
                                                   std::string_view name) {
  return session_->write(session_->sql().remove_policy, vhost, is_operator, name);
}

StorageResult<void> DefinitionStore::remove_parameter(std::string_view vhost,
                                                      std::string_view component,
                                                      std::string_view name) {
  return session_->write(session_->sql().remove_parameter, vhost, component, name);
}

StorageResult<void> DefinitionStore::remove_global_parameter(std::string_view name) {
  return session_->write(session_->sql().remove_global_parameter, name);
}

StorageResult<void> DefinitionStore::remove_node(NodeNumber number) {
  return session_->write(session_->sql().remove_node, static_cast<std::int64_t>(number));
}

}  // namespace coney
