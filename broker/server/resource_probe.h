#pragma once
// The measurements of memory and disk that the alarms use. Tests replace them.

#include <cstdint>
#include <filesystem>
#include <functional>
#include <optional>

namespace coney {

struct ResourceProbe {
  // Bytes of memory in use.
  std::function<std::uint64_t()> used_memory;
  // Free bytes of the file system of a directory; none: unknown, the disk alarm stays as it is.
  std::function<std::optional<std::uint64_t>(const std::filesystem::path&)> free_disk_space;
};
ResourceProbe system_resources();

}  // namespace coney
