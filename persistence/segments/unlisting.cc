#include "persistence/segments/unlisting.h"

#include <algorithm>
#include <map>
#include <utility>

#include "persistence/segments/segment_directory.h"

namespace coney {
namespace {

bool is_missing(FileSystem& files, const std::filesystem::path& path) {
  const auto names = files.list(path.parent_path());
  return names && std::ranges::count(*names, path.filename().string()) == 0;
}

// A closed file keeps its length, so that one write replaces its directory.
StorageResult<void> unlist_in_file(FileSystem& files, const SegmentFile& segment,
                                   const auto& is_unwanted) {
  const auto opened = files.open(segment.path(), OpenMode::kReadWrite);
  if (!opened) return is_missing(files, segment.path()) ? StorageResult<void>() : opened.error();
  File& file = **opened;
  auto contents = read_segment(file, segment.number(), false);
  if (!contents) return contents.error();
  if (contents->unreadable)
    return StorageError{StorageErrorCode::kIo, segment.path().string() + " is partly unreadable"};
  const std::size_t unlisted = std::erase_if(contents->chunks, [&](const DirectoryEntry& entry) {
    return is_unwanted(segment.number(), entry);
  });
  const std::uint64_t at =
      contents->end + (contents->closed ? unlisted * DirectoryEntry::kBytes : 0);
  const std::string directory = encode_directory(segment.number(), at, contents->chunks);
  if (auto written = file.write_at(at, directory); !written) return written;
  if (auto cut = file.truncate(at + directory.size()); !cut) return cut;
  return file.sync();
}

}  // namespace

StorageResult<std::uint64_t> unlisted_bytes(File& file, SegmentNumber number) {
  const auto contents = read_segment(file, number, false);
  if (!contents) return contents.error();
  if (!contents->closed) return std::uint64_t{0};
  std::uint64_t bytes = contents->end - SegmentHeader::kBytes;
  for (const DirectoryEntry& entry : contents->chunks) bytes -= entry.length;
  return bytes;
}

StorageResult<void> unlist_chunks(FileSystem& files, std::span<const ChunkRef> chunks) {
  std::map<SegmentNumber, const SegmentFile*> segments;
  std::set<std::pair<SegmentNumber, std::uint32_t>> unwanted;
  for (const ChunkRef& chunk : chunks) {
    segments.try_emplace(chunk.file->number(), chunk.file.get());
    unwanted.emplace(chunk.file->number(), chunk.offset);
  }
  const auto is_unwanted = [&unwanted](SegmentNumber number, const DirectoryEntry& entry) {
    return unwanted.contains({number, entry.offset});
  };
  StorageResult<void> result;
  for (const auto& [number, segment] : segments) {
    auto done = unlist_in_file(files, *segment, is_unwanted);
    if (result) result = std::move(done);
  }
  return result;
}

StorageResult<void> unlist_queues(FileSystem& files, const SegmentFile& segment,
                                  const std::set<StoredQueueId>& queues) {
  return unlist_in_file(files, segment, [&queues](SegmentNumber, const DirectoryEntry& entry) {
    return queues.contains(stored_queue(entry.queue));
  });
}

}  // namespace coney
