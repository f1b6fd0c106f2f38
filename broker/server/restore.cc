#include "broker/server/restore.h"

#include <fmt/format.h>

#include <random>

#include "broker/cluster/restoring.h"
#include "broker/config/peer_discovery.h"
#include "broker/server/restored_data.h"
#include "persistence/backup/file_copy.h"
#include "persistence/definitions/definition_store.h"
#include "persistence/directory/data_directory.h"
#include "persistence/groups/stored_identity.h"

namespace coney {
namespace {

namespace fs = std::filesystem;

StorageError restore_error(std::string message) {
  return {StorageErrorCode::kCorrupt, std::move(message)};
}

bool has_content(const fs::path& path) {
  std::error_code error;
  return fs::exists(path, error) && !fs::is_empty(path, error);
}

// The cookie lets the node run as a cluster of one, which others can join.
StorageResult<void> provide_secret(const DataDirectoryPaths& data, const Config& config) {
  if (!config.cluster.secret.empty()) return {};
  std::random_device random;
  const auto cookie =
      fmt::format("{:08x}{:08x}{:08x}{:08x}", random(), random(), random(), random());
  return write_whole(data.path() / ".erlang.cookie", cookie);
}

class Restore {
 public:
  Restore(const fs::path& backup, const std::string& text, const Manifest& manifest,
          const Config& config)
      : backup_(backup), text_(text), manifest_(manifest), config_(config) {}

  StorageResult<std::string> run(const std::function<void(const std::string&)>& tell_wait) {
    if (was_begun() && is_finished())
      return std::string("The data directory was restored from this backup before, and is kept.\n");
    if (const auto format = DataDirectory::inspect(backup_); !format) return format.error();
    if (const auto empty = check_is_empty(); !empty) return empty.error();
    // If the file is damaged, the verification says so.
    if (const auto stored = DefinitionStore::read(DataDirectoryPaths(backup_).definitions_path())) {
      for (const NodeRecord& node : stored->nodes) nodes_.push_back(node.name);
    }
    StorageResult<std::string> report;
    const auto failure =
        restore_or_join(config_, backup_mark(text_), former_peers(),
                        {[&] { report = fill(); },
                         [&](const std::string& node) { report = prepare_join(node); }, tell_wait});
    if (failure) return restore_error(*failure);
    return report;
  }

 private:
  bool was_begun() const { return restored_backup_mark(paths_) == backup_mark(text_); }

  // A node that has joined gets its definitions a moment later.
  bool is_finished() const {
    if (has_content(paths_.definitions_path())) return true;
    const auto identity = read_identity(paths_);
    return identity && identity->cluster != 0 && !has_content(draft_of_definitions(paths_));
  }

  StorageResult<void> check_is_empty() const {
    if (was_begun() && !is_finished()) return {};
    for (const fs::path& path : {paths_.definitions_path(), paths_.cluster_path(),
                                 paths_.wal_path(), paths_.segments_path()}) {
      if (has_content(path))
        return restore_error(paths_.path().string() +
                             " already has data; restore into an empty directory");
    }
    return {};
  }

  // Without peer discovery, a node that has the name of one of the backup's nodes looks for the
  // others.
  std::vector<std::string> former_peers() const {
    std::vector<std::string> others = nodes_;
    if (std::erase(others, config_.node_name) == 0 ||
        seeks_other_nodes(config_.cluster, config_.node_name))
      return {};
    return others;
  }

  StorageResult<DataDirectory> begin() const {
    auto data = DataDirectory::open(paths_.path());
    if (!data) return data;
    auto done = check_is_empty();
    if (done) done = data->clear();
    if (done) done = real_file_system().remove(draft_of_definitions(*data));
    if (done) done = write_whole(data->restored_path(), text_);
    if (!done) return done.error();
    return data;
  }

  StorageResult<std::string> fill() const {
    if (const auto verified = verify_backup(backup_, manifest_); !verified) return verified.error();
    const auto data = begin();
    if (!data) return data.error();
    if (!nodes_.empty()) {
      if (const auto provided = provide_secret(*data, config_); !provided) return provided.error();
    }
    auto report = fill_from_backup(*data, backup_, manifest_);
    if (!report || nodes_.size() < 2) return report;
    return *report + fmt::format(
                         "The cluster had {} nodes, and this node begins a new one. The others "
                         "have to join it, by peer "
                         "discovery or with 'coneyctl join_cluster {}'. Do not restore other "
                         "backups on them.\n",
                         nodes_.size(), config_.node_name);
  }

  // A node that knows another node, but is in no cluster, asks to join and never bootstraps.
  StorageResult<std::string> prepare_join(const std::string& node) const {
    const auto data = begin();
    if (!data) return data.error();
    const auto store = MemberStore::open(data->cluster_path());
    if (!store) return store.error();
    if (const auto kept = (*store)->keep({{.name = node}}); !kept) return kept.error();
    return "The cluster of " + node + " was restored from this backup, so this node joins it.\n";
  }

  const fs::path& backup_;
  const std::string& text_;  // Of the manifest.
  const Manifest& manifest_;
  const Config& config_;
  const DataDirectoryPaths paths_{config_.data_dir};
  std::vector<std::string> nodes_;  // Of the backup's cluster.
};

}  // namespace

StorageResult<std::string> restore_backup(
    const fs::path& backup, const Config& config,
    const std::function<void(const std::string&)>& tell_wait) {
  const auto text = read_whole(backup / kManifestName);
  if (!text) return restore_error("this is not a complete backup: " + text.error().message);
  const auto manifest = decode_manifest(*text);
  if (!manifest) return manifest.error();
  return Restore(backup, *text, *manifest, config).run(tell_wait);
}

}  // namespace coney
