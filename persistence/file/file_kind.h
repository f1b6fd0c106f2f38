#pragma once
// Looks at a file before it is opened. Opening a FIFO waits for a writer, and a device or a huge
// file is read without end. Symbolic links are followed. Any thread.

#include <cstdint>
#include <filesystem>

#include "persistence/storage_error.h"

namespace coney {

// Errors: kCannotOpen for a FIFO, a socket or a device, and kCorrupt for a file of more than
// `largest` bytes. Every other fault, such as a missing file, is left to the caller that opens it.
StorageResult<void> check_file_kind(const std::filesystem::path& path,
                                    std::uint64_t largest = UINT64_MAX);

}  // namespace coney
