#include "persistence/backup/file_copy.h"

#include <algorithm>

#include "persistence/file/crc32c.h"

namespace coney {
namespace {

constexpr std::uint64_t kCopyPiece = 1 << 20;

StorageResult<void> write_piece(File& file, std::uint64_t offset, std::string_view piece) {
  if (auto written = file.write_at(offset, piece); !written) return written;
  return file.write_out(offset, piece.size());
}

// `copy` may be null.
StorageResult<std::uint32_t> pass_through(File& from, std::uint64_t size, File* copy) {
  std::uint32_t checksum = 0;
  std::string piece;
  for (std::uint64_t offset = 0; offset != size; offset += piece.size()) {
    piece.resize(std::min(kCopyPiece, size - offset));
    const auto count = from.read_at(offset, piece);
    if (!count) return count.error();
    if (*count != piece.size()) {
      return StorageError{StorageErrorCode::kCorrupt, "a file has ended while it was being read"};
    }
    checksum = crc32c(piece, checksum);
    if (!copy) continue;
    if (auto written = write_piece(*copy, offset, piece); !written) return written.error();
  }
  return checksum;
}

// Reads until two readings agree. What lies behind the end of the file reads as zeros.
StorageResult<std::string> read_steady(File& file, std::uint64_t offset, std::uint64_t size) {
  for (std::string earlier;;) {
    std::string piece(size, '\0');
    if (const auto count = file.read_at(offset, piece); !count) return count.error();
    if (piece == earlier) return piece;
    earlier = std::move(piece);
  }
}

StorageResult<std::unique_ptr<File>> create_empty(const std::filesystem::path& path) {
  if (auto removed = real_file_system().remove(path); !removed) return removed.error();
  return real_file_system().open(path, OpenMode::kCreate);
}

}  // namespace

StorageResult<std::uint32_t> checksum_of(File& file, std::uint64_t size) {
  return pass_through(file, size, nullptr);
}

StorageResult<std::uint32_t> copy_bytes(File& from, std::uint64_t size,
                                        const std::filesystem::path& to) {
  auto copy = create_empty(to);
  if (!copy) return copy.error();
  auto checksum = pass_through(from, size, copy->get());
  if (!checksum) return checksum;
  if (auto synced = (*copy)->sync(); !synced) return synced.error();
  return checksum;
}

// The pieces are copied from the last to the first, so each is at least as new as those behind it.
StorageResult<std::uint32_t> copy_growing(File& from, std::uint64_t size,
                                          const std::filesystem::path& to) {
  auto copy = create_empty(to);
  if (!copy) return copy.error();
  for (std::uint64_t end = size; end != 0;) {
    const std::uint64_t offset = (end - 1) / kCopyPiece * kCopyPiece;
    const auto piece = read_steady(from, offset, end - offset);
    if (!piece) return piece.error();
    if (auto written = write_piece(**copy, offset, *piece); !written) return written.error();
    end = offset;
  }
  if (auto synced = (*copy)->sync(); !synced) return synced.error();
  return checksum_of(**copy, size);
}

StorageResult<std::string> read_whole(const std::filesystem::path& path) {
  constexpr std::uint64_t kLargest = 64 << 20;
  auto file = real_file_system().open(path, OpenMode::kRead);
  if (!file) return file.error();
  const auto size = (*file)->size();
  if (!size) return size.error();
  if (*size > kLargest)
    return StorageError{StorageErrorCode::kCorrupt, path.string() + " is too large"};
  return read_steady(**file, 0, *size);
}

StorageResult<void> write_whole(const std::filesystem::path& path, std::string_view bytes) {
  const std::filesystem::path draft = path.string() + ".new";
  auto file = create_empty(draft);
  if (!file) return file.error();
  auto done = (*file)->write_at(0, bytes);
  if (done) done = (*file)->sync();
  if (done) done = real_file_system().rename(draft, path);
  return done ? real_file_system().sync_directory(path.parent_path()) : done;
}

}  // namespace coney
