#pragma once
// Disk space that a node sets aside, so that it can still start, delete, purge and deliver when its
// disk is full. The space is held by the files in reserve/, called pieces. A writer that lacks room
// deletes only as many pieces as it needs, so another program that keeps filling the disk cannot
// take the rest. A disk that does not report its size gets no reserve, and no claim is refused.
//
// Any thread, except for restore(). Nothing here syncs, because the files have no content.

#include <atomic>
#include <cstdint>
#include <filesystem>

#include "persistence/storage_error.h"

namespace coney {

// The purpose of a write decides how much of the reserve it may use.
enum class DiskUse : std::uint8_t {
  kMessages,  // None of it.
  kLog,       // The first half.
  kCleaning,  // Three quarters, for writes after which a larger file can be deleted.
  kStart,     // All of it, like the definitions.
};

// Deletes one piece of the reserve of a data directory. Returns false if none is left.
bool release_reserve_piece(const std::filesystem::path& data_directory);

class DiskReserve {
 public:
  static constexpr unsigned kPieces = 32;

  // The reserve has `bytes`, but at most an eighth of the disk. Only restore() creates it.
  DiskReserve(std::filesystem::path data_directory, std::uint64_t bytes);

  // Creates the missing pieces, as far as the disk has room. One thread at a time.
  void restore();

  // Makes room for a write that follows at once. Error: kNoSpace.
  StorageResult<void> claim(DiskUse use, std::uint64_t bytes);
  // Whether claim() would succeed.
  bool allows(DiskUse use, std::uint64_t bytes) const;

  // The last claim() or restore() has found hardly more room than the reserve, so the node must
  // take no new messages. This makes no system call.
  bool is_needed() const { return is_needed_.load(std::memory_order_relaxed); }

  // Sets the free space below which the disk alarm is raised.
  void set_free_limit(std::uint64_t bytes) { free_limit_.store(bytes, std::memory_order_relaxed); }
  // The free space is near that limit or below it, so files should be small and be deleted early.
  bool is_disk_low() const;

 private:
  std::uint64_t free_bytes() const;
  bool has_room(std::uint64_t bytes) const;
  std::uint64_t floor_of(DiskUse use) const;
  bool create_piece(unsigned number) const;
  void update_need();

  const std::filesystem::path directory_;
  const std::uint64_t wanted_bytes_;
  const std::uint64_t bytes_;
  std::atomic<std::uint64_t> free_limit_{0};
  std::atomic<bool> is_needed_{false};
  bool was_whole_ = false;  // after the last restore()
};

}  // namespace coney
