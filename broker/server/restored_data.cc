#include "broker/server/restored_data.h"

#include <fmt/chrono.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>

#include "broker/client/random_number.h"
#include "broker/cluster/recovering.h"
#include "broker/cluster/stored_homes.h"
#include "broker/model/arguments/resource_text.h"
#include "broker/topology/definitions/secret_parameters.h"
#include "persistence/backup/file_copy.h"
#include "persistence/backup/queue_export.h"
#include "persistence/backup/queue_import.h"
#include "persistence/groups/stored_identity.h"

namespace coney {
namespace {

namespace fs = std::filesystem;

// Copies the file, or only checks it if `to` is empty.
StorageResult<void> read_checked(const fs::path& backup, const BackupFile& file,
                                 const fs::path& to) {
  auto opened = real_file_system().open(backup / file.name, OpenMode::kRead);
  if (!opened)
    return StorageError{StorageErrorCode::kCorrupt,
                        "the backup is incomplete: " + opened.error().message};
  const auto size = (*opened)->size();
  if (!size) return size.error();
  const StorageError damaged{StorageErrorCode::kCorrupt,
                             "the backup is damaged: " + file.name + " differs from the manifest"};
  if (*size != file.size) return damaged;
  const auto checksum = to.empty() ? checksum_of(**opened, *size) : copy_bytes(**opened, *size, to);
  if (!checksum) return checksum.error();
  if (*checksum != file.checksum) return damaged;
  return {};
}

bool is_restored(const QueueRecord& queue) {
  return queue.durable && !queue.exclusive;
}

// Removes the nodes and their temporary queues, and the homes and replicas of all other queues.
StorageResult<void> forget_cluster(const fs::path& database, const StoredDefinitions& stored) {
  const auto opened = DefinitionStore::open(database);
  if (!opened) return opened.error();
  DefinitionStore& store = **opened;
  auto done = store.begin();
  for (std::size_t at = 0; done && at != stored.queue_ids.size(); ++at) {
    const QueueRecord& queue = stored.definitions.queues[at];
    done = is_restored(queue) ? store.put(queue, stored.queue_ids[at])
                              : store.remove_queue(queue.vhost, queue.name);
  }
  for (const NodeRecord& node : stored.nodes) {
    if (done) done = store.remove_node(node.number);
  }
  if (done) done = store.put_last_entry(0);
  return done ? store.commit() : done;
}

StorageResult<void> begin_history(const fs::path& database) {
  const auto store = DefinitionStore::open(database);
  if (!store) return store.error();
  auto done = (*store)->begin();
  if (done)
    done = (*store)->put(
        GlobalParameterRecord{std::string(kHistoryParameter),
                              std::to_string(random_number() % (std::uint64_t{1} << 53))});
  return done ? (*store)->commit() : done;
}

class Filling {
 public:
  Filling(const DataDirectoryPaths& data, const fs::path& backup, const Manifest& manifest)
      : data_(data), backup_(backup), manifest_(manifest), gaps_(manifest.gaps) {}

  // The definitions get their name last. Without them the broker refuses to start.
  StorageResult<std::string> run() {
    const auto stored = DefinitionStore::read(backup_.definitions_path());
    if (!stored) return stored.error();
    const bool is_of_member =
        std::ranges::count(manifest_.files, "cluster.sqlite", &BackupFile::name) != 0;
    auto done = copy_files(!is_of_member);
    if (done && is_of_member) done = copy_queues_of_member(*stored);
    if (done) done = detach_definitions(*stored, is_of_member || manifest_.is_of_cluster);
    if (done && DataDirectory::has_stream_formats(backup_))
      done = DataDirectory::use_stream_formats(data_);
    for (const fs::path& folder : {data_.wal_path(), data_.segments_path(), data_.path()}) {
      if (done) done = files_.sync_directory(folder);
    }
    if (done) done = files_.rename(draft_, data_.definitions_path());
    if (done) done = files_.sync_directory(data_.path());
    if (!done) return done.error();
    return describe();
  }

 private:
  StorageResult<void> copy_files(bool with_messages) {
    StorageResult<void> done;
    for (const BackupFile& file : manifest_.files) {
      const fs::path path = data_.path() / file.name;
      if (path == data_.definitions_path()) {
        done = read_checked(backup_.path(), file, draft_);
      } else if (with_messages && file.name != "format") {
        done = read_checked(backup_.path(), file, path);
      }
      if (!done) break;
    }
    return done;
  }

  // SQLite's log would not follow the draft to its new name, and that of an earlier draft is wrong.
  StorageResult<void> detach_definitions(const StoredDefinitions& stored, bool has_cluster) {
    const std::string log = draft_.string() + "-wal";
    auto done = files_.remove(log);
    if (done) done = files_.remove(draft_.string() + "-shm");
    if (done && has_cluster) done = forget_cluster(draft_, stored);
    if (done) done = begin_history(draft_);
    std::error_code error;
    if (!done || !fs::exists(log, error)) return done;
    return StorageError{StorageErrorCode::kIo, "cannot finish writing " + draft_.string()};
  }

  ExportOrder queues_of(NodeNumber node, const StoredDefinitions& stored) {
    ExportOrder order{.queues = {}, .passes_gaps = true};
    for (std::size_t at = 0; at != stored.queue_ids.size(); ++at) {
      const QueueRecord& queue = stored.definitions.queues[at];
      if (!is_restored(queue)) continue;
      const std::string& name = names_[stored.queue_ids[at]] = queue_text(queue.name, queue.vhost);
      if (is_stored_on(stored.queue_homes[at], node)) {
        order.queues.push_back({stored.queue_ids[at], !stored.queue_homes[at].members.empty()});
      } else {
        elsewhere_.insert(name);
      }
    }
    return order;
  }

  // The member's log belongs to Raft groups that no longer exist.
  StorageResult<void> copy_queues_of_member(const StoredDefinitions& stored) {
    const auto identity = read_identity(backup_);
    if (!identity) return identity.error();
    QueueExport from(backup_, queues_of(node_of(identity->member), stored));
    if (auto read = from.read(files_, true); !read) return read;
    QueueImport to(data_);
    while (const auto part = from.next()) {
      if (auto taken = to.take(*part); !taken) return taken;
      const auto* end = std::get_if<ExportedQueue>(&*part);
      if (end && !end->gap.empty()) gaps_.push_back(names_.at(end->queue) + ": " + end->gap);
    }
    if (const auto finished = to.finish(); !finished) return finished.error();
    return {};
  }

  StorageResult<std::string> describe() const {
    const auto found = list_stored_queues(data_);
    if (const auto* failure = std::get_if<std::string>(&found))
      return StorageError{StorageErrorCode::kCorrupt, *failure};
    std::string lines;
    std::uint64_t messages = 0;
    for (const MajorityLoss::Queue& queue : std::get<std::vector<MajorityLoss::Queue>>(found)) {
      const std::string name = queue_text(queue.name, queue.vhost);
      if (!elsewhere_.contains(name))
        lines += fmt::format("  {}: {} messages\n", name, queue.messages);
      messages += queue.messages;
    }
    if (!elsewhere_.empty()) {
      lines += fmt::format(
          "These queues lived only on other nodes. They keep their bindings, but their "
          "messages are not restored:\n  {}\n",
          fmt::join(elsewhere_, "\n  "));
    }
    if (!gaps_.empty())
      lines += fmt::format("THE BACKUP IS INCOMPLETE:\n  {}\n", fmt::join(gaps_, "\n  "));
    return fmt::format(
        "Restored the backup that was taken of {}{} at {:%Y-%m-%d %H:%M:%S} UTC, with {} "
        "messages.\n{}",
        manifest_.is_of_cluster ? "the cluster of " : "", manifest_.node,
        fmt::gmtime(static_cast<std::time_t>(manifest_.time)), messages, lines);
  }

  FileSystem& files_ = real_file_system();
  const DataDirectoryPaths& data_;
  const DataDirectoryPaths backup_;
  const fs::path draft_ = draft_of_definitions(data_);
  const Manifest& manifest_;
  std::vector<std::string> gaps_;
  std::map<StoredQueueId, std::string> names_;
  std::set<std::string> elsewhere_;
};

}  // namespace

StorageResult<void> verify_backup(const fs::path& backup, const Manifest& manifest) {
  if (const auto format = DataDirectory::inspect(backup); !format) return format.error();
  for (const BackupFile& file : manifest.files) {
    if (auto checked = read_checked(backup, file, {}); !checked) return checked;
  }
  return {};
}

fs::path draft_of_definitions(const DataDirectoryPaths& data) {
  return data.definitions_path().string() + ".new";
}

StorageResult<std::string> fill_from_backup(const DataDirectoryPaths& data, const fs::path& backup,
                                            const Manifest& manifest) {
  return Filling(data, backup, manifest).run();
}

}  // namespace coney
