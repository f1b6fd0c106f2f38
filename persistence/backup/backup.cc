#include "persistence/backup/backup.h"

#include <algorithm>

#include "persistence/backup/file_copy.h"
#include "persistence/backup/held_files.h"
#include "persistence/definitions/sqlite.h"
#include "persistence/file/crc32c.h"
#include "persistence/system_error.h"

namespace coney {
namespace {

namespace fs = std::filesystem;

// A new volume is not quite empty: these folders belong to its file system.
StorageResult<void> check_is_unused(const fs::path& target) {
  std::error_code error;
  for (fs::directory_iterator at(target, error), end; !error && at != end; at.increment(error)) {
    const fs::path name = at->path().filename();
    if (name == "lost+found" || name == ".snapshot" || name == ".zfs") continue;
    return StorageError{StorageErrorCode::kCannotOpen, target.string() + " is not empty"};
  }
  if (!error || error == std::errc::no_such_file_or_directory) return {};
  return system_error(error.value(), "cannot list", target);
}

class Backup {
 public:
  Backup(const DataDirectoryPaths& source, const fs::path& target, Manifest manifest,
         const KeepLogFiles& keep_log_files)
      : source_(source),
        target_(target),
        manifest_(std::move(manifest)),
        keep_log_files_(keep_log_files) {}

  StorageResult<Manifest> run() {
    auto done = begin_backup(target_);
    if (done) done = copy_what_changes();
    (void)keep_log_files_(std::chrono::seconds(0));
    while (done && !segments_.empty()) done = copy_segment(copy_bytes);
    for (const fs::path& folder : {target_.wal_path(), target_.segments_path()}) {
      if (done) done = files_.sync_directory(folder);
    }
    if (done) done = finish_backup(target_, manifest_);
    if (!done) return done.error();
    return std::move(manifest_);
  }

 private:
  // A backup that is killed holds up the log for this long at most.
  static constexpr std::chrono::seconds kLease{60};

  StorageResult<void> copy_what_changes() {
    if (const auto kept = keep_log_files_(kLease); !kept) return kept.error();
    const auto first_files = files_.list(source_.wal_path());
    if (!first_files) return first_files.error();
    if (auto opened = open_segments(source_, segments_); !opened) return opened;
    const auto end = keep_log_files_(kLease);
    if (!end) return end.error();
    auto done = open_segments(source_, segments_);
    if (done && !segments_.empty()) done = copy_segment(copy_growing);
    if (done) done = copy_small_files();
    if (done) done = copy_log(*end);
    // The lease may have run out, or another backup or a restart may have ended it.
    return done ? check_log_was_kept(source_, *first_files) : done;
  }

  // Takes the newest segment, which is the only one that the broker may still be writing.
  StorageResult<void> copy_segment(decltype(copy_bytes)& copy) {
    const auto segment = segments_.extract(std::prev(segments_.end()));
    const auto size = segment.mapped().file->size();
    if (!size) return size.error();
    const std::string name = "segments/" + segment.key();
    const auto done = note(name, *size, copy(*segment.mapped().file, *size, target_.path() / name));
    return done ? check_chunks_were_kept(segment.mapped()) : done;
  }

  StorageResult<void> copy_small_files() {
    auto done = write("format", read_whole(source_.path() / "format"));
    for (const fs::path& path : {source_.definitions_path(), source_.cluster_path()}) {
      std::error_code error;
      if (!done || (path == source_.cluster_path() && !fs::exists(path, error) && !error)) break;
      const auto database = sqlite::Database::copy_of(path, nullptr);
      if (!database) return database.error();
      done = write(path.filename().string(), database->serialize());
    }
    return done;
  }

  StorageResult<void> copy_log(const LogPosition& end) {
    const auto names = files_.list(source_.wal_path());
    if (!names) return names.error();
    for (const std::string& name : *names) {
      const auto number = log_format::parse_file_name(name);
      if (!number || *number > end.file) continue;
      if (const auto kept = keep_log_files_(kLease); !kept) return kept.error();
      auto file = files_.open(source_.wal_path() / name, OpenMode::kRead);
      if (!file) return file.error();
      const auto size = (*file)->size();
      if (!size) return size.error();
      const std::uint64_t length = *number == end.file ? std::min(*size, end.offset) : *size;
      auto done =
          note("wal/" + name, length, copy_bytes(**file, length, target_.wal_path() / name));
      if (!done) return done;
    }
    return {};
  }

  StorageResult<void> write(const std::string& name, const StorageResult<std::string>& bytes) {
    if (!bytes) return bytes.error();
    if (auto written = write_whole(target_.path() / name, *bytes); !written) return written;
    return note(name, bytes->size(), crc32c(*bytes));
  }

  StorageResult<void> note(const std::string& name, std::uint64_t size,
                           const StorageResult<std::uint32_t>& checksum) {
    if (!checksum) return checksum.error();
    manifest_.files.push_back({name, size, *checksum});
    return {};
  }

  FileSystem& files_ = real_file_system();
  const DataDirectoryPaths& source_;
  const DataDirectoryPaths target_;
  Manifest manifest_;
  const KeepLogFiles& keep_log_files_;
  OpenSegments segments_;  // Open, and not copied yet.
};

}  // namespace

StorageResult<void> begin_backup(const DataDirectoryPaths& target) {
  auto done = check_is_unused(target.path());
  for (const fs::path& folder : {target.path(), target.wal_path(), target.segments_path()}) {
    if (done) done = real_file_system().make_directory(folder);
  }
  return done;
}

StorageResult<void> finish_backup(const DataDirectoryPaths& target, const Manifest& manifest) {
  const auto written = write_whole(target.path() / kManifestName, encode_manifest(manifest));
  return written ? real_file_system().sync_directory(target.path() / "..") : written;
}

StorageResult<Manifest> take_backup(const DataDirectoryPaths& source, const fs::path& target,
                                    Manifest manifest, const KeepLogFiles& keep_log_files) {
  return Backup(source, target, std::move(manifest), keep_log_files).run();
}

}  // namespace coney
