#include "broker/server/memory_monitor.h"

#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <limits>
#include <string>

#include "broker/server/control_groups.h"

namespace coney {
namespace {

constexpr std::uint64_t kNoLimit = std::numeric_limits<std::uint64_t>::max();

// "max" and a missing file are no limit.
std::uint64_t limit_in(const std::string& path) {
  std::uint64_t bytes = 0;
  return std::ifstream(path) >> bytes ? bytes : kNoLimit;
}

// With version 1, a container sees the limits of the groups around it only here.
std::uint64_t inherited_limit(const std::string& group) {
  std::ifstream statistics(group + "/memory.stat");
  std::uint64_t bytes = 0;
  for (std::string name; statistics >> name >> bytes;) {
    if (name == "hierarchical_memory_limit") return bytes;
  }
  return kNoLimit;
}

std::uint64_t control_group_limit(const std::string& root) {
  std::uint64_t lowest = kNoLimit;
  for (const std::string& group : control_groups(root, "memory")) {
    lowest = std::min({lowest, limit_in(group + "/memory.max"), limit_in(group + "/memory.high"),
                       inherited_limit(group), limit_in(group + "/memory.limit_in_bytes")});
  }
  return lowest;
}

std::uint64_t page_size() {
  return static_cast<std::uint64_t>(sysconf(_SC_PAGESIZE));
}

}  // namespace

unsigned default_shards(unsigned processors, std::uint64_t memory_limit) {
  constexpr std::uint64_t kPerShard = std::uint64_t{32} << 20, kFewest = 2;
  // A limit of 0 only blocks the publishers for a while.
  if (memory_limit == 0) return processors;
  return static_cast<unsigned>(
      std::min<std::uint64_t>(processors, std::max(kFewest, memory_limit / kPerShard)));
}

std::uint64_t memory_limit(const ResourceLimit& watermark, std::uint64_t memory) {
  if (watermark.absolute) return *watermark.absolute;
  if (!watermark.relative) return kNoLimit;
  // Rounding to double may carry the product just over `memory`.
  const double share = std::clamp(*watermark.relative, 0.0, 1.0);
  return share == 1.0 ? memory : static_cast<std::uint64_t>(static_cast<double>(memory) * share);
}

std::uint64_t available_memory(const std::filesystem::path& root) {
  const long pages = sysconf(_SC_PHYS_PAGES);
  const std::uint64_t machine =
      pages > 0 ? static_cast<std::uint64_t>(pages) * page_size() : kNoLimit;
  return std::min(machine, control_group_limit(root == "/" ? "" : root.string()));
}

std::uint64_t resident_memory() {
  std::uint64_t size = 0;
  std::uint64_t resident = 0;
  std::ifstream statm("/proc/self/statm");
  return statm >> size >> resident ? resident * page_size() : 0;
}

}  // namespace coney
