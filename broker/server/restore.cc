#include "broker/server/restore.h"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <random>

#include "broker/cluster/recovering.h"
#include "persistence/backup/file_copy.h"
#include "persistence/backup/manifest.h"
#include "persistence/directory/data_directory.h"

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

// Copies the file, or only checks it if `to` is empty.
StorageResult<void> read_checked(const fs::path& backup, const BackupFile& file,
                                 const fs::path& to) {
  auto opened = real_file_system().open(backup / file.name, OpenMode::kRead);
  if (!opened) return restore_error("the backup is incomplete: " + opened.error().message);
  const auto size = (*opened)->size();
  if (!size) return size.error();
  const auto damaged =
      restore_error("the backup is damaged: " + file.name + " differs from the manifest");
  if (*size != file.size) return damaged;
  const auto checksum = to.empty() ? checksum_of(**opened, *size) : copy_bytes(**opened, *size, to);
  if (!checksum) return checksum.error();
  if (*checksum != file.checksum) return damaged;
  return {};
}

// The cookie only lets the node run as a cluster of one, whose data it has.
StorageResult<void> provide_secret(const DataDirectoryPaths& data, const Config& config) {
  if (!config.cluster.secret.empty()) return {};
  std::random_device random;
  const auto cookie =
      fmt::format("{:08x}{:08x}{:08x}{:08x}", random(), random(), random(), random());
  return write_whole(data.path() / ".erlang.cookie", cookie);
}

// The definitions get their name last. Without them the broker refuses to start.
StorageResult<void> fill(const DataDirectoryPaths& data, const fs::path& backup,
                         const Manifest& manifest, const Config& config) {
  FileSystem& files = real_file_system();
  const fs::path draft = data.definitions_path().string() + ".new";
  for (const BackupFile& file : manifest.files) {
    if (file.name == "format") continue;
    const fs::path path = data.path() / file.name;
    auto copied = read_checked(backup, file, path == data.definitions_path() ? draft : path);
    if (!copied) return copied;
  }
  if (DataDirectory::has_stream_formats(DataDirectoryPaths(backup))) {
    if (auto raised = DataDirectory::use_stream_formats(data); !raised) return raised;
  }
  StorageResult<void> done;
  if (has_content(data.cluster_path())) {
    if (const auto failure = start_new_cluster(data)) return restore_error(*failure);
    done = provide_secret(data, config);
  }
  for (const fs::path& folder : {data.wal_path(), data.segments_path(), data.path()}) {
    if (done) done = files.sync_directory(folder);
  }
  if (done) done = files.rename(draft, data.definitions_path());
  return done ? files.sync_directory(data.path()) : done;
}

StorageResult<std::string> describe(const DataDirectoryPaths& data, const Manifest& manifest) {
  const auto found = list_stored_queues(data);
  if (const auto* failure = std::get_if<std::string>(&found)) return restore_error(*failure);
  std::string here, elsewhere;
  std::uint64_t messages = 0;
  for (const MajorityLoss::Queue& queue : std::get<std::vector<MajorityLoss::Queue>>(found)) {
    const std::string name = fmt::format("  queue '{}' in vhost '{}'", queue.name, queue.vhost);
    queue.is_here ? here += fmt::format("{}: {} messages\n", name, queue.messages)
                  : elsewhere += name + "\n";
    messages += queue.messages;
  }
  std::string text = fmt::format(
      "Restored the backup that was taken of {} at {:%Y-%m-%d %H:%M:%S} UTC, with {} messages.\n{}",
      manifest.node, fmt::gmtime(static_cast<std::time_t>(manifest.time)), messages, here);
  if (elsewhere.empty()) return text;
  return text + "These queues lived only on other nodes, and are not restored:\n" + elsewhere;
}

}  // namespace

StorageResult<std::string> restore_backup(const fs::path& backup, const Config& config) {
  const auto text = read_whole(backup / kManifestName);
  if (!text) return restore_error("this is not a complete backup: " + text.error().message);
  const auto manifest = decode_manifest(*text);
  if (!manifest) return manifest.error();
  const DataDirectoryPaths paths(config.data_dir);
  const auto begun = read_whole(paths.restored_path());
  const bool was_begun = begun && *begun == *text;
  if (was_begun && has_content(paths.definitions_path())) {
    return std::string("The data directory was restored from this backup before, and is kept.\n");
  }
  if (const auto format = DataDirectory::inspect(backup); !format) return format.error();
  for (const BackupFile& file : manifest->files) {
    if (auto checked = read_checked(backup, file, {}); !checked) return checked.error();
  }

  auto data = DataDirectory::open(paths.path());
  if (!data) return data.error();
  for (const fs::path& path :
       {data->definitions_path(), data->cluster_path(), data->wal_path(), data->segments_path()}) {
    if (was_begun || !has_content(path)) continue;
    return restore_error(data->path().string() +
                         " already has data; restore into an empty directory");
  }
  auto done = data->clear();
  if (done) done = write_whole(data->restored_path(), *text);
  if (done) done = fill(*data, backup, *manifest, config);
  if (!done) return done.error();
  return describe(*data, *manifest);
}

}  // namespace coney
