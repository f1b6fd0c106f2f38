#include "persistence/reserve/disk_reserve.h"

#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <cassert>
#include <cerrno>
#include <string>
#include <utility>

#include "persistence/data_directory_paths.h"
#include "persistence/file/file.h"
#include "persistence/system_error.h"

namespace coney {
namespace {

std::filesystem::path piece_path(const std::filesystem::path& directory, unsigned number) {
  assert(number < DiskReserve::kPieces);
  return DataDirectoryPaths(directory).reserve_path() / std::to_string(number);
}

std::uint64_t count_pieces(const std::filesystem::path& directory) {
  const auto names = real_file_system().list(DataDirectoryPaths(directory).reserve_path());
  return names ? std::min<std::uint64_t>(names->size(), DiskReserve::kPieces) : 0;
}

std::uint64_t size_of_disk(const std::filesystem::path& directory) {
  struct statvfs status {};
  if (::statvfs(directory.c_str(), &status) != 0) return 0;
  return std::uint64_t{status.f_blocks} * status.f_frsize;
}

}  // namespace

// Piece 0 goes first and returns last, so restore() usually has to look at no other piece.
bool release_reserve_piece(const std::filesystem::path& data_directory) {
  for (unsigned number = 0; number != DiskReserve::kPieces; ++number) {
    if (::unlink(piece_path(data_directory, number).c_str()) == 0) return true;
  }
  return false;
}

DiskReserve::DiskReserve(std::filesystem::path data_directory, std::uint64_t bytes)
    : directory_(std::move(data_directory)),
      wanted_bytes_(bytes),
      bytes_(std::min(bytes, size_of_disk(directory_) / 8)) {}

std::uint64_t DiskReserve::free_bytes() const {
  if (bytes_ == 0) return UINT64_MAX;
  const auto free = real_file_system().free_bytes(directory_);
  return free ? *free : UINT64_MAX;
}

// Whether the free space and the pieces add up to `bytes`.
bool DiskReserve::has_room(std::uint64_t bytes) const {
  const std::uint64_t free = free_bytes();
  return free >= bytes || count_pieces(directory_) * (bytes_ / kPieces) >= bytes - free;
}

std::uint64_t DiskReserve::floor_of(DiskUse use) const {
  switch (use) {
    case DiskUse::kMessages:
      return bytes_;
    case DiskUse::kLog:
      return bytes_ / 2;
    case DiskUse::kCleaning:
      return bytes_ / 4;
    case DiskUse::kStart:
      break;
  }
  return 0;
}

bool DiskReserve::allows(DiskUse use, std::uint64_t bytes) const {
  return has_room(floor_of(use) + bytes);
}

StorageResult<void> DiskReserve::claim(DiskUse use, std::uint64_t bytes) {
  update_need();
  // A start always tries, because root may write to a disk that reports no free space.
  if (use != DiskUse::kStart && !allows(use, bytes))
    return system_error(ENOSPC, "cannot store more in", directory_);
  // The margin is for the file system's own records, and for small writes of other threads.
  const std::uint64_t needed = bytes + bytes_ / kPieces / 2;
  // Some file systems show freed space late, which must not cost the whole reserve.
  for (std::uint64_t free = free_bytes(); free < needed && release_reserve_piece(directory_);)
    free += bytes_ / kPieces;
  return {};
}

// The two thresholds keep the disk alarm from flapping.
void DiskReserve::update_need() {
  const std::uint64_t margin = is_needed() ? bytes_ / 4 : bytes_ / 8;
  is_needed_.store(!allows(DiskUse::kMessages, margin), std::memory_order_relaxed);
}

bool DiskReserve::is_disk_low() const {
  const std::uint64_t free = free_bytes();
  return free < wanted_bytes_ || free - wanted_bytes_ < free_limit_.load(std::memory_order_relaxed);
}

// An existing piece is allocated again, because a crash or a copy may have left it without space.
bool DiskReserve::create_piece(unsigned number) const {
  assert(bytes_ != 0);
  const std::filesystem::path path = piece_path(directory_, number);
  const auto file = real_file_system().open(path, OpenMode::kCreate);
  if (!file) return false;
  if ((*file)->allocate(bytes_ / kPieces)) return true;
  (void)real_file_system().remove(path);
  return false;
}

void DiskReserve::restore() {
  if (bytes_ == 0) return;
  update_need();
  if (was_whole_ && ::access(piece_path(directory_, 0).c_str(), F_OK) == 0) return;
  (void)real_file_system().make_directory(DataDirectoryPaths(directory_).reserve_path());
  // Some space stays free, so that a piece is not taken back from the writer that has released it.
  unsigned left = kPieces;
  while (left != 0 && free_bytes() >= bytes_ / 8 && create_piece(left - 1)) --left;
  was_whole_ = left == 0 && count_pieces(directory_) == kPieces;
}

}  // namespace coney
