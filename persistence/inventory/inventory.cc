#include "persistence/inventory/inventory.h"

#include <algorithm>
#include <charconv>

namespace coney {
namespace {

constexpr std::size_t kDigits = 16;  // Of the number with which the name of a listed file begins.

StorageResult<bool> is_sealed(FileSystem& files, const DataDirectoryPaths& paths) {
  const auto names = files.list(paths.spill_path());
  if (!names) return names.error();
  return std::ranges::find(*names, Inventory::kSeal) != names->end();
}

StorageResult<void> clear_and_seal(FileSystem& files, const DataDirectoryPaths& paths) {
  const auto names = files.list(paths.inventory_path());
  if (!names) return names.error();
  for (const std::string& name : *names) {
    if (auto removed = files.remove(paths.inventory_path() / name); !removed) return removed;
  }
  for (const auto& folder : {paths.inventory_path(), paths.path()}) {
    if (auto synced = files.sync_directory(folder); !synced) return synced;
  }
  const auto seal = files.open(paths.spill_path() / Inventory::kSeal, OpenMode::kCreate);
  if (!seal) return seal.error();
  return files.sync_directory(paths.spill_path());
}

}  // namespace

std::optional<InventoryEntry> InventoryEntry::parse(std::string_view name) {
  const std::size_t dash = name.find('-');
  if (dash == std::string_view::npos || name.find_first_not_of("0123456789abcdef") != kDigits)
    return std::nullopt;
  InventoryEntry entry{std::string(name.substr(0, dash))};
  std::from_chars(name.data() + dash + 1, name.data() + name.size(), entry.bytes);
  if (entry.name() != name) return std::nullopt;
  return entry;
}

Inventory::Inventory(FileSystem& files, const DataDirectoryPaths& paths, Part part)
    : files_(files),
      folder_(paths.inventory_path()),
      listed_folder_(part == Part::kLog ? paths.wal_path() : paths.segments_path()) {}

StorageResult<Inventory> Inventory::read(FileSystem& files, const DataDirectoryPaths& paths,
                                         Part part) {
  Inventory inventory(files, paths, part);
  const auto is_valid = is_sealed(files, paths);
  if (!is_valid) return is_valid.error();
  if (!*is_valid) return inventory;
  const auto names = files.list(paths.inventory_path());
  if (!names) return names.error();
  const std::string_view extension = part == Part::kLog ? ".wal" : ".seg";
  for (const std::string& name : *names) {
    const auto entry = InventoryEntry::parse(name);
    if (entry && entry->file.ends_with(extension)) inventory.entries_.insert(*entry);
  }
  return inventory;
}

StorageResult<Inventory> Inventory::open(FileSystem& files, const DataDirectoryPaths& paths,
                                         Part part) {
  const auto is_valid = is_sealed(files, paths);
  if (!is_valid) return is_valid.error();
  auto done = files.make_directory(paths.inventory_path());
  if (done && !*is_valid) done = clear_and_seal(files, paths);
  if (!done) return done.error();
  return read(files, paths, part);
}

std::vector<Inventory::Loss> Inventory::losses(const Lengths& found) const {
  Lengths expected;
  for (const auto& [file, bytes] : entries_) expected[file] = bytes;
  std::vector<Loss> losses;
  for (const auto& [file, bytes] : expected) {
    const auto at = found.find(file);
    if (at != found.end() && at->second >= bytes) continue;
    const std::string state =
        at == found.end() ? " is missing or empty, but the inventory lists it"
                          : " is whole up to byte " + std::to_string(at->second) +
                                ", but the inventory lists " + std::to_string(bytes) + " bytes";
    losses.push_back({file, (listed_folder_ / file).string() + state});
  }
  return losses;
}

// The entry is remembered even if the call fails, because its file may exist all the same.
StorageResult<void> Inventory::record(const InventoryEntry& entry) {
  const auto known = entries_.lower_bound(entry);
  if (known != entries_.end() && known->file == entry.file && failed_ != entry) return {};
  entries_.insert(entry);
  const auto file = files_.open(folder_ / entry.name(), OpenMode::kCreate);
  failed_ = file ? std::nullopt : std::optional(entry);
  if (!file) return file.error();
  return erase_before(entry);
}

// If somebody has deleted the folder, that must not keep the node from freeing disk space.
StorageResult<void> Inventory::sync() {
  if (auto made = files_.make_directory(folder_); !made) return made;
  return files_.sync_directory(folder_);
}

StorageResult<void> Inventory::erase_before(const InventoryEntry& end) {
  for (auto at = entries_.lower_bound({end.file}); at != entries_.end() && *at < end;) {
    if (auto removed = files_.remove(folder_ / at->name()); !removed) return removed;
    at = entries_.erase(at);
  }
  return {};
}

}  // namespace coney
