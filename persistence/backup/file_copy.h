#pragma once
// Copies and checks files in pieces, with flat memory. Each piece goes to the disk at once, so that
// the copy never makes a broker's sync wait behind much unwritten data. Blocking.

#include <cstdint>
#include <filesystem>
#include <string>

#include "persistence/file/file.h"

namespace coney {

// Both take the first `size` bytes, and return their checksum. A shorter file is an error.
StorageResult<std::uint32_t> checksum_of(File& file, std::uint64_t size);
// The new file is synced.
StorageResult<std::uint32_t> copy_bytes(File& from, std::uint64_t size,
                                        const std::filesystem::path& to);
// Copies a file that is being appended to, in space that was allocated before. The copy is a state
// that a crash could have left: if it has a byte, it has all bytes that were written earlier.
StorageResult<std::uint32_t> copy_growing(File& from, std::uint64_t size,
                                          const std::filesystem::path& to);

StorageResult<std::string> read_whole(const std::filesystem::path& path);
// Writes a draft and renames it, so that the file is complete or missing after a crash.
StorageResult<void> write_whole(const std::filesystem::path& path, std::string_view bytes);

}  // namespace coney
