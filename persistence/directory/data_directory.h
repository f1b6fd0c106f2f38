#pragma once
// The directory that holds everything a node keeps on disk:
//   lock                 held with flock() while a process uses the directory; its pid inside
//   format               one line, "coney-data N": the version of the layout
//   definitions.sqlite   see persistence/definitions/definition_store.h
//   wal/                 the write-ahead log of messages, shared by all queues
//   segments/            messages that the log has given up, by queue
//   inventory/           which log and segment files there should be, and how long they are
//   spill/               messages that memory has no room for; worthless after a restart
//   quarantine/          what could not be read, kept for a person to look at
//   reserve/             space for a full disk: see persistence/reserve/disk_reserve.h
//   deliveries.map       how far each queue has delivered
//   cluster.sqlite       in a cluster: see persistence/groups/member_store.h
//   history.sqlite       expendable: see persistence/history/history_store.h
//   audit.sqlite         expendable: see persistence/history/audit_store.h
//   records.sqlite       the same, for mutes, incidents and the results of backups
//   restored             after `coney --restore`: the manifest of that backup
// Version 1 had no more than the first three, and becomes version 2 when it is opened. Version 3
// has the same layout, and its files may hold the runs and the tracking of streams. A folder `log`
// beside these is the default place of the text log and no part of the layout.

#include <filesystem>
#include <utility>

#include "persistence/data_directory_paths.h"
#include "persistence/file/file.h"
#include "persistence/storage_error.h"

namespace coney {

// Opened once at start, before anything in it is touched.
class DataDirectory : public DataDirectoryPaths {
 public:
  // Takes the lock and brings the directory to version 2 or later. Creates the directory (and its
  // parents, readable by the owner only) and its folders where they are missing; all of them are on
  // the disk then. `files` makes and syncs directories. Errors: kLocked naming the holder's pid,
  // kOtherVersion, kCorrupt (`format` is not ours), kCannotOpen, kNoSpace, kIo.
  static StorageResult<DataDirectory> open(const std::filesystem::path& path,
                                           FileSystem& files = real_file_system());

  // For tools that only read: says whether this is a data directory of a version that this program
  // knows. Changes nothing and takes no lock, so a broker may be using it. Errors: kCannotOpen,
  // kOtherVersion, kCorrupt.
  static StorageResult<DataDirectoryPaths> inspect(const std::filesystem::path& path);

  // Durably raises the version to 3, which releases up to 0.3.0 refuse. It may be repeated after an
  // error. REQUIRES: this process has the directory open. Errors: kCannotOpen, kNoSpace, kIo.
  static StorageResult<void> use_stream_formats(const DataDirectoryPaths& directory);
  // Is also true if the version cannot be read.
  static bool has_stream_formats(const DataDirectoryPaths& directory);

  // Removes everything that a node has stored: afterwards the directory is as a new one is. What is
  // in quarantine stays, and so does the reserve. REQUIRES: nothing in it is open. Errors: kIo.
  StorageResult<void> clear();

  DataDirectory(DataDirectory&& other) noexcept;
  DataDirectory& operator=(DataDirectory&&) = delete;
  // Gives the lock back.
  ~DataDirectory();

 private:
  DataDirectory(std::filesystem::path path, int lock)
      : DataDirectoryPaths(std::move(path)), lock_(lock) {}

  int lock_;  // file descriptor
};

}  // namespace coney
