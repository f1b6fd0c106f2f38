#pragma once
// The paths of the files and folders in a data directory, which directory/data_directory.h
// describes. A plain value that never touches the disk.

#include <filesystem>
#include <utility>

namespace coney {

class DataDirectoryPaths {
 public:
  explicit DataDirectoryPaths(std::filesystem::path path) : path_(std::move(path)) {}

  const std::filesystem::path& path() const { return path_; }
  std::filesystem::path definitions_path() const { return path_ / "definitions.sqlite"; }
  std::filesystem::path wal_path() const { return path_ / "wal"; }
  std::filesystem::path segments_path() const { return path_ / "segments"; }
  std::filesystem::path inventory_path() const { return path_ / "inventory"; }
  std::filesystem::path spill_path() const { return path_ / "spill"; }
  std::filesystem::path quarantine_path() const { return path_ / "quarantine"; }
  std::filesystem::path reserve_path() const { return path_ / "reserve"; }
  std::filesystem::path cluster_path() const { return path_ / "cluster.sqlite"; }
  std::filesystem::path history_path() const { return path_ / "history.sqlite"; }
  std::filesystem::path audit_path() const { return path_ / "audit.sqlite"; }
  std::filesystem::path records_path() const { return path_ / "records.sqlite"; }
  std::filesystem::path restored_path() const { return path_ / "restored"; }
  std::filesystem::path deliveries_path() const { return path_ / "deliveries.map"; }

 private:
  std::filesystem::path path_;
};

}  // namespace coney
