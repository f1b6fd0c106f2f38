#include "persistence/file/file_kind.h"

#include <sys/stat.h>

namespace coney {

StorageResult<void> check_file_kind(const std::filesystem::path& path, std::uint64_t largest) {
  struct stat status {};
  if (::stat(path.c_str(), &status) != 0 || S_ISDIR(status.st_mode)) return {};
  if (!S_ISREG(status.st_mode)) {
    return StorageError{StorageErrorCode::kCannotOpen, path.string() + " is not a regular file"};
  }
  if (static_cast<std::uint64_t>(status.st_size) <= largest) return {};
  return StorageError{StorageErrorCode::kCorrupt,
                      path.string() + " is too large: Coney writes no such file of " +
                          std::to_string(status.st_size) + " bytes"};
}

}  // namespace coney
