#include "persistence/recovery/missing_logs.h"

#include <algorithm>

#include "persistence/inventory/inventory.h"

namespace coney {

StorageResult<void> find_missing_logs(FileSystem& files, const DataDirectoryPaths& paths,
                                      LogReport& report) {
  const auto inventory = Inventory::read(files, paths, Inventory::Part::kLog);
  if (!inventory) return inventory.error();
  Inventory::Lengths found;
  for (const LogFileReport& file : report.files)
    found[log_format::file_name(file.number)] = file.size;
  for (const Inventory::Loss& loss : inventory->losses(found)) {
    const auto number = log_format::parse_file_name(loss.file);
    if (!number) continue;
    report.incomplete_files.push_back(loss.file);
    report.problems.push_back(loss.sentence);
    report.last_problem = std::max(report.last_problem, *number);
    report.history.next =
        std::max(report.history.next, LogFileNumber{static_cast<std::uint64_t>(*number) + 1});
  }
  return {};
}

StorageResult<void> forget_missing_logs(FileSystem& files, const DataDirectoryPaths& paths,
                                        const std::vector<std::string>& names) {
  if (names.empty()) return {};
  auto inventory = Inventory::open(files, paths, Inventory::Part::kLog);
  if (!inventory) return inventory.error();
  for (const std::string& name : names) {
    if (auto removed = inventory->remove(name); !removed) return removed;
  }
  return inventory->sync();
}

}  // namespace coney
