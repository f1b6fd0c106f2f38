#pragma once
// A machine's file system, in memory. It keeps what was written apart from what was synced, in
// pages, so a power loss can take any unsynced page and the last unsynced changes of a directory.
// Paths are absolute and normal. A function that fails returns the negative errno.

#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "tests/sim/system/descriptor.h"

namespace coney::sim::os {

struct Inode {
  static constexpr std::size_t kPage = 4096;
  using Page = std::array<char, kPage>;
  // Pages are shared between the two contents, and with backups, until they are written.
  struct Content {
    std::map<std::uint64_t, std::shared_ptr<Page>> pages;  // A missing page reads as zeros.
    std::uint64_t size = 0;

    void resize(std::uint64_t bytes);
    Page& writable(std::uint64_t page);
  };

  std::uint64_t number = 0;
  Content cached, durable;
  std::set<std::uint64_t> dirty;  // pages
  const Descriptor* lock_holder = nullptr;
};

class Disk {
 public:
  enum class Health : std::uint8_t { kSound, kSlow, kFull, kFailing };

  Disk(std::uint64_t seed, Time longest_sync);

  bool is_directory(const std::string& path) const { return directories_.contains(path); }
  // Null if there is no such file.
  std::shared_ptr<Inode> find(const std::string& path) const;
  // The names of files and directories in a directory that exists.
  std::vector<std::string> list(const std::string& directory) const;
  long create(const std::string& path);
  long make_directory(const std::string& path);
  long rename(const std::string& from, const std::string& to);
  long remove(const std::string& path);

  long read(const Inode& file, std::uint64_t offset, std::span<char> into) const;
  long write(Inode& file, std::uint64_t offset, std::string_view bytes) const;
  long resize(Inode& file, std::uint64_t size) const;
  std::uint64_t free_bytes() const;
  // Every file counts with its length, in whole pages.
  std::uint64_t used_bytes() const;
  // These two block the running thread. As in Linux, a file's failed sync loses its dirty pages.
  long sync(Inode& file);
  long sync_directory(const std::string& path);

  void lose_power();
  // What a snapshot of the volume would hold after a sync.
  Disk copy() const;

  // A disk of this capacity does not count its files, and is always empty.
  static constexpr std::uint64_t kBoundless = std::uint64_t{1} << 36;

  Health health = Health::kSound;
  std::uint64_t capacity = kBoundless;

 private:
  using Names = std::map<std::string, std::shared_ptr<Inode>>;
  struct Directory {
    Names cached, durable;
    std::vector<Names> unsynced;  // Each is one atomic change; a null inode removes the name.
    std::uint64_t synced_changes = 0;
  };

  static void apply(Names& names, const Names& change);
  void change(const std::string& directory, Names names);
  long refusal(bool needs_space) const;
  std::uint64_t largest_size(const Inode& file) const;
  void take_time();

  Dice dice_;
  Time longest_sync_;
  std::map<std::string, Directory> directories_;
  std::uint64_t inodes_ = 0;
};

// An open file, or an open directory if it has no inode.
class OpenFile final : public Descriptor {
 public:
  OpenFile(Disk& home, std::string name, std::shared_ptr<Inode> file)
      : disk(home), path(std::move(name)), inode(std::move(file)) {}

  long read(std::span<char> into) override;
  long write(std::string_view bytes) override;
  void close() override;

  Disk& disk;
  const std::string path;
  const std::shared_ptr<Inode> inode;

 private:
  std::uint64_t position_ = 0;
};

}  // namespace coney::sim::os
