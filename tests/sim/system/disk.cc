#include "tests/sim/system/disk.h"

#include <algorithm>
#include <cstring>

#include "tests/sim/system/system.h"

namespace coney::sim::os {
namespace {

using namespace std::chrono_literals;

std::string parent_of(const std::string& path) {
  return path.substr(0, std::max<std::size_t>(path.rfind('/'), 1));
}

std::uint64_t space_of(const Inode& file) {
  return (file.cached.size + Inode::kPage - 1) / Inode::kPage * Inode::kPage;
}

std::string name_of(const std::string& path) {
  return path.substr(path.rfind('/') + 1);
}

}  // namespace

Inode::Page& Inode::Content::writable(std::uint64_t page) {
  std::shared_ptr<Page>& held = pages[page];
  if (!held) held = std::make_shared<Page>();
  if (held.use_count() > 1) held = std::make_shared<Page>(*held);
  return *held;
}

void Inode::Content::resize(std::uint64_t bytes) {
  pages.erase(pages.lower_bound((bytes + kPage - 1) / kPage), pages.end());
  if (bytes < size && pages.contains(bytes / kPage)) {
    Page& last = writable(bytes / kPage);
    std::fill(last.begin() + static_cast<long>(bytes % kPage), last.end(), 0);
  }
  size = bytes;
}

Disk::Disk(std::uint64_t seed, Time longest_sync) : dice_(seed), longest_sync_(longest_sync) {
  directories_["/"];
}

long Disk::refusal(bool needs_space) const {
  if (health == Health::kFailing) return -EIO;
  return health == Health::kFull && needs_space ? -ENOSPC : 0;
}

std::uint64_t Disk::free_bytes() const {
  if (health == Health::kFull) return 0;
  return capacity == kBoundless ? capacity : capacity - std::min(capacity, used_bytes());
}

std::uint64_t Disk::used_bytes() const {
  std::uint64_t bytes = 0;
  for (const auto& [path, directory] : directories_) {
    for (const auto& [name, file] : directory.cached) bytes += space_of(*file);
  }
  return bytes;
}

std::uint64_t Disk::largest_size(const Inode& file) const {
  return space_of(file) + free_bytes();
}

void Disk::take_time() {
  const Time longest = health == Health::kSlow ? Time(1500ms) : longest_sync_;
  scheduler().sleep(draw(dice_, longest / 10, longest));
}

// --- names ---------------------------------------------------------------------------------------

std::shared_ptr<Inode> Disk::find(const std::string& path) const {
  const auto directory = directories_.find(parent_of(path));
  if (directory == directories_.end()) return nullptr;
  const auto found = directory->second.cached.find(name_of(path));
  return found == directory->second.cached.end() ? nullptr : found->second;
}

std::vector<std::string> Disk::list(const std::string& directory) const {
  std::vector<std::string> names;
  for (const auto& [name, inode] : directories_.at(directory).cached) names.push_back(name);
  for (const auto& [path, other] : directories_) {
    if (path != directory && parent_of(path) == directory) names.push_back(name_of(path));
  }
  return names;
}

void Disk::apply(Names& names, const Names& change) {
  for (const auto& [name, inode] : change) {
    inode ? void(names[name] = inode) : void(names.erase(name));
  }
}

void Disk::change(const std::string& directory, Names names) {
  Directory& changed = directories_.at(directory);
  apply(changed.cached, names);
  changed.unsynced.push_back(std::move(names));
}

long Disk::create(const std::string& path) {
  if (!is_directory(parent_of(path))) return -ENOENT;
  if (const long error = refusal(true)) return error;
  change(parent_of(path), {{name_of(path), std::make_shared<Inode>(Inode{.number = ++inodes_})}});
  return 0;
}

long Disk::make_directory(const std::string& path) {
  if (is_directory(path) || find(path)) return -EEXIST;
  if (!is_directory(parent_of(path))) return -ENOENT;
  if (const long error = refusal(true)) return error;
  directories_[path];
  return 0;
}

long Disk::rename(const std::string& from, const std::string& to) {
  const std::shared_ptr<Inode> inode = find(from);
  if (!inode || !is_directory(parent_of(to))) return -ENOENT;
  if (const long error = refusal(false)) return error;
  if (parent_of(from) == parent_of(to)) {
    change(parent_of(to), {{name_of(to), inode}, {name_of(from), nullptr}});
  } else {
    change(parent_of(to), {{name_of(to), inode}});
    change(parent_of(from), {{name_of(from), nullptr}});
  }
  return 0;
}

long Disk::remove(const std::string& path) {
  if (!is_directory(path) && !find(path)) return -ENOENT;
  if (const long error = refusal(false)) return error;
  if (!is_directory(path)) {
    change(parent_of(path), {{name_of(path), nullptr}});
    return 0;
  }
  if (!list(path).empty()) return -ENOTEMPTY;
  directories_.erase(path);
  return 0;
}

long Disk::sync_directory(const std::string& path) {
  if (!is_directory(path)) return -ENOENT;
  const std::uint64_t changes =
      directories_[path].synced_changes + directories_[path].unsynced.size();
  take_time();
  if (const long error = refusal(false)) return error;
  if (!is_directory(path)) return 0;
  Directory& directory = directories_[path];
  for (; directory.synced_changes < changes && !directory.unsynced.empty();
       ++directory.synced_changes) {
    apply(directory.durable, directory.unsynced.front());
    directory.unsynced.erase(directory.unsynced.begin());
  }
  return 0;
}

// --- contents ------------------------------------------------------------------------------------

long Disk::read(const Inode& file, std::uint64_t offset, std::span<char> into) const {
  const Inode::Content& content = file.cached;
  const std::size_t total = std::min(into.size(), content.size - std::min(offset, content.size));
  for (std::size_t done = 0; done != total;) {
    const std::size_t within = (offset + done) % Inode::kPage;
    const std::size_t count = std::min(total - done, Inode::kPage - within);
    const auto page = content.pages.find((offset + done) / Inode::kPage);
    page == content.pages.end() ? std::memset(&into[done], 0, count)
                                : std::memcpy(&into[done], page->second->data() + within, count);
    done += count;
  }
  return static_cast<long>(total);
}

long Disk::write(Inode& file, std::uint64_t offset, std::string_view bytes) const {
  if (const long error = refusal(offset + bytes.size() > file.cached.size)) return error;
  if (offset + bytes.size() > space_of(file)) {
    // As in Linux, the part that fits is written, and only the next write fails.
    const std::uint64_t end = largest_size(file);
    if (end <= offset) return -ENOSPC;
    bytes = bytes.substr(0, end - offset);
  }
  system().record(bytes);
  for (std::size_t done = 0; done != bytes.size();) {
    const std::uint64_t page = (offset + done) / Inode::kPage;
    const std::size_t within = (offset + done) % Inode::kPage;
    done += bytes.copy(file.cached.writable(page).data() + within, Inode::kPage - within, done);
    file.dirty.insert(page);
  }
  file.cached.size = std::max(file.cached.size, offset + bytes.size());
  return static_cast<long>(bytes.size());
}

long Disk::resize(Inode& file, std::uint64_t size) const {
  if (const long error = refusal(size > file.cached.size)) return error;
  if (size > largest_size(file)) return -ENOSPC;
  const auto& pages = file.cached.pages;
  for (auto page = pages.lower_bound(size / Inode::kPage); page != pages.end(); ++page) {
    file.dirty.insert(page->first);
  }
  file.cached.resize(size);
  return 0;
}

// Only what was written before the call is promised, so only that becomes durable.
long Disk::sync(Inode& file) {
  std::map<std::uint64_t, std::shared_ptr<Inode::Page>> written;
  const auto cached = [&file](std::uint64_t page) {
    const auto found = file.cached.pages.find(page);
    return found == file.cached.pages.end() ? nullptr : found->second;
  };
  for (const std::uint64_t page : file.dirty) written[page] = cached(page);
  const std::uint64_t size = file.cached.size;
  take_time();
  const long error = refusal(false);
  for (const auto& [number, page] : written) {
    if (!file.dirty.contains(number)) continue;  // A later sync has been quicker.
    if (page == cached(number)) file.dirty.erase(number);
    if (error != 0) continue;
    page ? void(file.durable.pages[number] = page) : void(file.durable.pages.erase(number));
  }
  if (error != 0) return error;
  const bool has_grown = file.cached.size >= size && file.cached.size >= file.durable.size;
  file.durable.resize(has_grown ? std::max(size, file.durable.size) : size);
  return 0;
}

// --- disasters -----------------------------------------------------------------------------------

void Disk::lose_power() {
  const auto kept_percent = static_cast<unsigned>(dice_.one_in(3) ? 0 : dice_.below(101));
  for (auto& [path, directory] : directories_) {
    directory.unsynced.resize(dice_.below(directory.unsynced.size() + 1));
    for (const Names& kept : std::exchange(directory.unsynced, {})) apply(directory.durable, kept);
    directory.cached = directory.durable;
    for (const auto& [name, file] : directory.cached) {
      for (const std::uint64_t page : std::exchange(file->dirty, {})) {
        if (!file->cached.pages.contains(page) || !dice_.percent(kept_percent)) continue;
        file->durable.pages[page] = file->cached.pages[page];
        const std::uint64_t end = std::min(file->cached.size, (page + 1) * Inode::kPage);
        file->durable.size = std::max(file->durable.size, end);
      }
      file->cached = file->durable;
    }
  }
}

Disk Disk::copy() const {
  Disk copied = *this;
  copied.health = Health::kSound;
  for (auto& [path, directory] : copied.directories_) {
    for (auto& [name, file] : directory.cached) {
      file = std::make_shared<Inode>(Inode{file->number, file->cached, file->cached});
    }
    directory.durable = directory.cached;
    directory.unsynced.clear();
  }
  return copied;
}

// --- open files ----------------------------------------------------------------------------------

long OpenFile::read(std::span<char> into) {
  const long count = inode ? disk.read(*inode, position_, into) : -EISDIR;
  position_ += static_cast<std::uint64_t>(std::max(count, 0L));
  return count;
}

long OpenFile::write(std::string_view bytes) {
  const long count = inode ? disk.write(*inode, position_, bytes) : -EISDIR;
  position_ += static_cast<std::uint64_t>(std::max(count, 0L));
  return count;
}

void OpenFile::close() {
  if (inode && inode->lock_holder == this) inode->lock_holder = nullptr;
}

}  // namespace coney::sim::os
