#include "persistence/segments/earlier_chunks.h"

#include <algorithm>
#include <map>

#include "persistence/segments/segment_directory.h"

namespace coney {
namespace {

using FilesByNumber = std::map<SegmentNumber, std::shared_ptr<SegmentFile>>;

StorageResult<void> unlist_in_file(FileSystem& files, const SegmentFile& segment,
                                   const auto& is_unwanted) {
  const auto opened = files.open(segment.path(), OpenMode::kReadWrite);
  if (!opened) return opened.error();
  File& file = **opened;
  auto contents = read_segment(file, segment.number(), false);
  if (!contents) return contents.error();
  if (contents->unreadable)
    return StorageError{StorageErrorCode::kIo, segment.path().string() + " is partly unreadable"};
  std::erase_if(contents->chunks,
                [&](const DirectoryEntry& entry) { return is_unwanted(segment.number(), entry); });
  const std::string directory = encode_directory(segment.number(), contents->end, contents->chunks);
  if (auto written = file.write_at(contents->end, directory); !written) return written;
  if (auto cut = file.truncate(contents->end + directory.size()); !cut) return cut;
  return file.sync();
}

// The store removes a file without live chunks at any time.
StorageResult<void> unlist_in_files(FileSystem& files, const FilesByNumber& segments,
                                    const auto& is_unwanted) {
  StorageResult<void> result;
  for (const auto& [number, segment] : segments) {
    auto done = unlist_in_file(files, *segment, is_unwanted);
    const bool was_removed =
        !done && done.error().code == StorageErrorCode::kCannotOpen && segment->live_bytes() == 0;
    if (result && !was_removed) result = std::move(done);
  }
  return result;
}

}  // namespace

EarlierChunks::EarlierChunks(FileSystem& files, const SegmentScan& scan) : files_(files) {
  std::map<std::pair<StoredQueueId, SegmentNumber>, const ChunkRef*> places;
  for (const StoredChunk& chunk : scan.chunks)
    places.try_emplace({stored_queue(chunk.queue), chunk.ref.file->number()}, &chunk.ref);
  places_.reserve(places.size());
  for (const auto& [place, chunk] : places) places_.emplace_back(place.first, chunk->file);
}

StorageResult<void> EarlierChunks::unlist(std::span<const ChunkRef> chunks) {
  FilesByNumber segments;
  std::set<std::pair<SegmentNumber, std::uint32_t>> unwanted;
  for (const ChunkRef& chunk : chunks) {
    segments.try_emplace(chunk.file->number(), chunk.file);
    unwanted.emplace(chunk.file->number(), chunk.offset);
  }
  const std::lock_guard lock(mutex_);
  return unlist_in_files(files_, segments, [&](SegmentNumber number, const DirectoryEntry& entry) {
    return unwanted.contains({number, entry.offset});
  });
}

StorageResult<void> EarlierChunks::unlist_all_of(const std::set<StoredQueueId>& queues) {
  const std::lock_guard lock(mutex_);
  FilesByNumber segments;
  for (const StoredQueueId queue : queues) {
    auto place = std::ranges::lower_bound(places_, queue, {}, &Place::first);
    for (; place != places_.end() && place->first == queue; ++place) {
      if (const auto file = std::exchange(place->second, {}).lock())
        segments.try_emplace(file->number(), file);
    }
  }
  return unlist_in_files(files_, segments, [&](SegmentNumber, const DirectoryEntry& entry) {
    return queues.contains(stored_queue(entry.queue));
  });
}

}  // namespace coney
