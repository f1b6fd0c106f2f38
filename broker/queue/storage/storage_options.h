#pragma once
// What a node's storage works with; tests make it small, or give it a disk that fails.

#include <cstdint>
#include <string>

#include "persistence/deliveries/boot_id.h"
#include "persistence/file/file.h"

namespace coney {

struct StorageOptions {
  FileSystem* files = &real_file_system();  // of messages: the log, segments, marks
  std::uint64_t log_file_bytes = 32 << 20;
  std::size_t closed_log_files = 2;  // see LogOptions
  std::uint64_t segment_bytes = 32 << 20;
  std::uint64_t queue_window = 16 << 20;     // of ready messages that one queue keeps in memory
  std::uint64_t reserve_bytes = 64 << 20;    // see DiskReserve; twice the size of a file, or more
  std::int64_t most_cached = INT64_MAX / 2;  // See MemoryBudget.
  std::string boot_id = read_boot_id();
};

}  // namespace coney
