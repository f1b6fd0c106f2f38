#include "persistence/backup/backup_series.h"

#include <algorithm>
#include <cassert>
#include <ctime>
#include <iomanip>
#include <sstream>

#include "persistence/backup/file_copy.h"
#include "persistence/backup/manifest.h"

namespace coney {
namespace {

namespace fs = std::filesystem;

bool is_real_directory(const fs::path& path) {
  std::error_code error;
  return fs::is_directory(fs::symlink_status(path, error));
}

StorageResult<Manifest> manifest_of(const fs::path& backup) {
  const auto text = read_whole(backup / kManifestName);
  if (!text) return text.error();
  return decode_manifest(*text);
}

StorageResult<void> delete_backup_folder(const fs::path& backup, const fs::path& folder) {
  const fs::path path = folder.empty() ? backup : backup / folder;
  if (!is_real_directory(path)) return {};
  const auto names = real_file_system().list(path);
  if (!names) return names.error();
  for (const fs::path name : *names) {
    const std::string final_name = folder / (name.extension() == ".new" ? name.stem() : name);
    if (!is_backup_file(final_name) && final_name != kManifestName) continue;
    if (auto removed = real_file_system().remove(path / name); !removed) return removed;
  }
  std::error_code stays_if_not_empty;
  fs::remove(path, stays_if_not_empty);
  return {};
}

// The manifest goes first, so that the rest is not taken for a backup after a crash.
StorageResult<void> delete_backup(const fs::path& backup) {
  auto done = real_file_system().remove(backup / kManifestName);
  if (done) done = real_file_system().sync_directory(backup);
  for (const char* folder : {"wal", "segments", ""}) {
    if (done) done = delete_backup_folder(backup, folder);
  }
  return done;
}

}  // namespace

BackupSeries::BackupSeries(fs::path directory, std::uint32_t mark)
    : directory_(std::move(directory)), mark_(mark) {}

fs::path BackupSeries::free_path_from(std::int64_t time) const {
  for (std::error_code error; fs::exists(fs::symlink_status(path_at(time), error));) ++time;
  return path_at(time);
}

fs::path BackupSeries::path_at(std::int64_t time) const {
  const std::time_t seconds = time;
  std::tm parts{};
  ::gmtime_r(&seconds, &parts);
  std::ostringstream name;
  name << std::put_time(&parts, "coney-%Y%m%dT%H%M%SZ-") << std::hex << std::setfill('0')
       << std::setw(8) << mark_;
  return directory_ / name.str();
}

// The name may differ from any other of the series only in the digits of its time.
bool BackupSeries::owns(std::string name) const {
  const std::string model = path_at(0).filename();
  const auto is_digit = [](char sign) { return sign >= '0' && sign <= '9'; };
  for (std::size_t at = 0; at < std::min(name.size(), model.rfind('-')); ++at) {
    if (is_digit(name[at]) && is_digit(model[at])) name[at] = model[at];
  }
  return name == model;
}

BackupSeries::Paths BackupSeries::up_to(const fs::path& latest) const {
  Paths found;
  std::error_code error;
  for (fs::directory_iterator at(directory_, error), end; !error && at != end;
       at.increment(error)) {
    const fs::path name = at->path().filename();
    if (owns(name) && name <= latest.filename() && is_real_directory(at->path()))
      found.push_back(at->path());
  }
  std::ranges::sort(found, std::greater());
  return found;
}

StorageResult<void> BackupSeries::delete_unfinished(const fs::path& latest) const {
  for (const fs::path& backup : up_to(latest)) {
    std::error_code error;
    if (fs::exists(backup / kManifestName, error) || error) continue;
    if (auto done = delete_backup(backup); !done) return done;
  }
  return {};
}

StorageResult<void> BackupSeries::retain(const fs::path& latest, std::size_t keep,
                                         Paths& deleted) const {
  assert(keep >= 1);
  const auto newest = manifest_of(latest);
  if (!newest) return newest.error();
  std::size_t kept = 0;
  for (const fs::path& backup : up_to(latest)) {
    const auto manifest = manifest_of(backup);
    if (!manifest || !manifest->is_of_cluster) continue;
    const bool is_complete = manifest->gaps.empty();
    if (is_complete == newest->gaps.empty() ? ++kept <= keep : is_complete) continue;
    if (auto done = delete_backup(backup); !done) return done;
    deleted.push_back(backup);
  }
  return {};
}

}  // namespace coney
