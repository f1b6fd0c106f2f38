#include "persistence/segments/unlist_chunks.h"

#include <map>
#include <set>

#include "persistence/segments/segment_directory.h"

namespace coney {
namespace {

StorageResult<void> unlist_in_file(FileSystem& files, SegmentFile& segment,
                                   const std::set<std::uint32_t>& offsets) {
  const auto opened = files.open(segment.path(), OpenMode::kReadWrite);
  if (!opened) return opened.error();
  File& file = **opened;
  auto contents = read_segment(file, segment.number(), false);
  if (!contents) return contents.error();
  if (contents->unreadable)
    return StorageError{StorageErrorCode::kIo, segment.path().string() + " is partly unreadable"};
  std::erase_if(contents->chunks,
                [&](const DirectoryEntry& entry) { return offsets.contains(entry.offset); });
  const std::string directory = encode_directory(segment.number(), contents->end, contents->chunks);
  if (auto written = file.write_at(contents->end, directory); !written) return written;
  if (auto cut = file.truncate(contents->end + directory.size()); !cut) return cut;
  segment.set_disk_bytes(contents->end + directory.size());
  return file.sync();
}

}  // namespace

StorageResult<void> unlist_chunks(FileSystem& files, const std::vector<ChunkRef>& chunks) {
  std::map<SegmentNumber, std::pair<SegmentFile*, std::set<std::uint32_t>>> by_file;
  for (const ChunkRef& chunk : chunks) {
    auto& [segment, offsets] = by_file[chunk.file->number()];
    segment = chunk.file.get();
    offsets.insert(chunk.offset);
  }
  for (const auto& [number, each] : by_file) {
    if (auto done = unlist_in_file(files, *each.first, each.second); !done) return done;
  }
  return {};
}

}  // namespace coney
