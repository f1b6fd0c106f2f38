#pragma once
// Records which log files or segment files a node should have, so that a start notices a file that
// has vanished or lost its end. The inventory may lag behind the files, but is never ahead of them,
// so a crash causes no false alarm. FORMAT.md describes it. Used by one thread at a time.

#include <compare>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "persistence/directory/data_directory.h"
#include "persistence/file/file.h"

namespace coney {

// An entry is the name of an empty file, so it cannot be torn, and a full disk can remove it.
struct InventoryEntry {
  std::string file;
  std::uint64_t bytes = 0;  // The file is at least this long.

  static std::optional<InventoryEntry> parse(std::string_view name);
  std::string name() const { return file + "-" + std::to_string(bytes); }
  friend auto operator<=>(const InventoryEntry&, const InventoryEntry&) = default;
};

class Inventory {
 public:
  enum class Part : std::uint8_t { kLog, kSegments };
  using Lengths = std::map<std::string, std::uint64_t>;  // By the name of the file.
  struct Loss {
    std::string file;
    std::string sentence;
  };

  // The inventory is valid while spill/ has an empty file of this name. Releases up to 0.2.0 delete
  // files without updating the inventory, but they also delete that file at their start.
  static constexpr std::string_view kSeal = "0000000000000000.seg";

  // Changes nothing on the disk. An invalid inventory has no entries.
  static StorageResult<Inventory> read(FileSystem& files, const DataDirectoryPaths& paths,
                                       Part part);
  // Prepares for changes: replaces a missing or invalid inventory with an empty one.
  static StorageResult<Inventory> open(FileSystem& files, const DataDirectoryPaths& paths,
                                       Part part);

  // The files that `found` lacks, or that are too short.
  std::vector<Loss> losses(const Lengths& found) const;

  // Never lowers a length. A failed call can be repeated. REQUIRES: these bytes and the file's name
  // are synced.
  StorageResult<void> record(const InventoryEntry& entry);
  // The file may be deleted after this call and sync() have succeeded.
  StorageResult<void> remove(const std::string& file) { return erase_before({file, UINT64_MAX}); }
  StorageResult<void> sync();

 private:
  Inventory(FileSystem& files, const DataDirectoryPaths& paths, Part part);

  // Erases the entries of the same file that have a lower length.
  StorageResult<void> erase_before(const InventoryEntry& end);

  FileSystem& files_;
  std::filesystem::path folder_;
  std::filesystem::path listed_folder_;
  std::set<InventoryEntry> entries_;      // A crash or an error can leave several for one file.
  std::optional<InventoryEntry> failed_;  // The last call of record() has failed for this entry.
};

}  // namespace coney
