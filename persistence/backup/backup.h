#pragma once
// Copies the data directory of a running broker, from another process. The copy is a state that a
// crash during the backup could have left, so the usual recovery opens it:
//
// - The log is copied up to a synced position. The broker keeps the log's files meanwhile.
// - The segments are opened before and after that position is taken, so they have everything that
//   the log relies on. An open file outlives its removal. It is only appended to, unless chunks are
//   unlisted, which fails the backup.
// - The definitions are copied after both, so they know every queue that has messages. So is
//   `format`, whose version rises before anything is written that needs it.
// - The delivery marks are left out, because any message may be delivered after the backup.

#include <chrono>
#include <filesystem>
#include <functional>

#include "persistence/backup/manifest.h"
#include "persistence/directory/data_directory.h"
#include "persistence/log/log_format.h"

namespace coney {

// Makes the folders of any backup. `target` must be missing, empty or a new volume.
StorageResult<void> begin_backup(const DataDirectoryPaths& target);
// Writes the manifest. REQUIRES: its files are synced.
StorageResult<void> finish_backup(const DataDirectoryPaths& target, const Manifest& manifest);

// Calls Log::keep_files() in the broker.
using KeepLogFiles = std::function<StorageResult<LogPosition>(std::chrono::seconds)>;

// `target` must be missing, empty or a new volume. `manifest` has no files yet; the complete one is
// returned. Blocking. A failure leaves a directory without a manifest.
StorageResult<Manifest> take_backup(const DataDirectoryPaths& source,
                                    const std::filesystem::path& target, Manifest manifest,
                                    const KeepLogFiles& keep_log_files);

}  // namespace coney
