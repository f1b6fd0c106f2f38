#include "persistence/recovery/missing_definitions.h"

#include <algorithm>
#include <filesystem>
#include <string>
#include <system_error>

namespace coney {
namespace {

namespace fs = std::filesystem;

bool is_missing(const fs::path& file) {
  std::error_code error;
  const auto size = fs::file_size(file, error);
  return error ? error == std::errc::no_such_file_or_directory : size == 0;
}

// The first start makes definitions before any of these.
bool has_been_used(FileSystem& files, const DataDirectoryPaths& paths) {
  for (const fs::path& folder : {paths.wal_path(), paths.segments_path()}) {
    const auto names = files.list(folder);
    if (!names || !names->empty()) return true;  // what cannot be looked at may have something
  }
  const auto names = files.list(paths.path());
  return !names ||
         std::ranges::find(*names, paths.deliveries_path().filename().string()) != names->end();
}

}  // namespace

std::optional<StorageError> find_missing_definitions(FileSystem& files,
                                                     const DataDirectoryPaths& paths) {
  const fs::path definitions = paths.definitions_path();
  if (!is_missing(definitions) || !has_been_used(files, paths)) return std::nullopt;
  const std::string name = definitions.filename().string();
  return StorageError{StorageErrorCode::kCannotOpen,
                      definitions.string() +
                          " is missing or empty, but the data directory is not new: it contains "
                          "messages of queues that are defined only in that file. Nothing was "
                          "changed. Check that the right disk is mounted, or restore " +
                          name + ", together with " + name +
                          "-wal if that file exists. To start without these messages, move wal, "
                          "segments and deliveries.map out of " +
                          paths.path().string()};
}

}  // namespace coney
