#pragma once
// The scheduled backups of one broker in one directory. Their names have the time and the broker's
// mark, as in `coney-20270131T020000Z-5d41402a`. Nothing with another name is ever touched, nor is
// anything behind a symbolic link, nor a file that Coney has not put into a backup. Blocking.

#include <filesystem>
#include <string>
#include <vector>

#include "persistence/storage_error.h"

namespace coney {

class BackupSeries {
 public:
  using Paths = std::vector<std::filesystem::path>;

  BackupSeries(std::filesystem::path directory, std::uint32_t mark);

  // `time` is in seconds since 1970. If its name is taken, a later second is used.
  std::filesystem::path free_path_from(std::int64_t time) const;
  // Deletes what failed or interrupted backups have left, up to and including `latest`.
  StorageResult<void> delete_unfinished(const std::filesystem::path& latest) const;
  // Keeps `latest`, and older backups up to a total of `keep`. A backup with gaps never displaces a
  // complete one, and a complete one displaces all that have gaps. Appends to `deleted`.
  StorageResult<void> retain(const std::filesystem::path& latest, std::size_t keep,
                             Paths& deleted) const;

 private:
  std::filesystem::path path_at(std::int64_t time) const;
  // The newest comes first.
  Paths up_to(const std::filesystem::path& latest) const;
  bool owns(std::string name) const;

  const std::filesystem::path directory_;
  const std::uint32_t mark_;
};

}  // namespace coney
