#include "persistence/segments/segment_reader.h"

#include <chrono>
#include <utility>
#include <vector>

#include "persistence/free_memory.h"
#include "persistence/segments/quarantine.h"
#include "persistence/segments/segment_directory.h"
#include "persistence/thread_name.h"

namespace coney {
namespace {

StorageError in_file(const ChunkRef& ref, StorageError error) {
  error.message = ref.file->path().string() + " at " + std::to_string(ref.offset) + ": " +
                  std::move(error.message);
  return error;
}

}  // namespace

SegmentReader::SegmentReader(FileSystem& files, DataDirectoryPaths paths,
                             const UnsyncedChunks& unsynced, CompactionSink& trouble)
    : files_(files),
      paths_(std::move(paths)),
      unsynced_(unsynced),
      trouble_(trouble),
      thread_([this] { run(); }) {}

SegmentReader::~SegmentReader() {
  requests_.stop();
  thread_.join();
}

void SegmentReader::read(ReadRequest request) {
  requests_.post([&](ReaderWork& work) { work.reads.push_back(std::move(request)); });
}

// The allocator keeps what other threads have freed until the thread that allocated it looks, so an
// idle reader would keep a burst of chunks for good.
void SegmentReader::run() {
  name_this_thread("reader");
  std::vector<std::weak_ptr<const Chunk>> handed_out;
  const auto is_freed = [](const auto& chunk) { return chunk.expired(); };
  std::optional<std::chrono::steady_clock::time_point> look_at;
  for (bool stopping = false; !stopping;) {
    auto taken = requests_.take(lent_.empty() ? look_at : lent_until_);
    if (std::chrono::steady_clock::now() >= lent_until_) lent_.clear();
    stopping = taken.stopping;
    for (const ReadRequest& one : taken.work.reads) {
      auto chunk = read(one.ref);
      if (chunk) handed_out.emplace_back(*chunk);
      one.sink->chunk_read(one.cookie, std::move(chunk));
    }
    if (handed_out.empty()) continue;
    const auto now = std::chrono::steady_clock::now();
    if (look_at && now < *look_at) continue;
    if (std::erase_if(handed_out, is_freed) != 0) release_free_memory();
    look_at = handed_out.empty() ? std::nullopt : std::optional(now + std::chrono::seconds(1));
  }
}

StorageResult<std::shared_ptr<const Chunk>> SegmentReader::read(const ChunkRef& ref) {
  if (is_placeholder(ref)) {
    return StorageError{StorageErrorCode::kCorrupt,
                        "a segment file was missing, cut short or damaged when the node started"};
  }
  if (ref.file->stream() == SegmentStream::kDurable) {
    if (auto chunk = unsynced_.find(ref)) return chunk;
  }
  auto bytes = read_chunk_bytes(files_, ref);
  if (!bytes) return bytes.error();
  auto chunk = Chunk::parse(std::move(*bytes));
  if (chunk) {
    // Only the runs of streams occupy several positions, and are sent as they are stored.
    if (ChunkEntry first; chunk->read().next(first) && first.facts.further != 0)
      chunk->set_origin(lend(ref), ref.offset);
    return std::make_shared<const Chunk>(std::move(*chunk));
  }
  auto again = read_chunk_bytes(files_, ref);
  if (again) quarantine(ref, again->view());
  return in_file(ref, chunk.error());
}

std::weak_ptr<const File> SegmentReader::lend(const ChunkRef& ref) {
  constexpr std::size_t kMostFiles = 32;
  constexpr std::chrono::milliseconds kLoan{50};
  if (!lent_.contains(ref.file->path())) {
    auto file = files_.open(ref.file->path(), OpenMode::kRead);
    if (!file) return {};
    if (lent_.size() == kMostFiles) lent_.clear();
    if (lent_.empty()) lent_until_ = std::chrono::steady_clock::now() + kLoan;
    lent_[ref.file->path()] = std::move(*file);
  }
  return lent_[ref.file->path()];
}

void SegmentReader::quarantine(const ChunkRef& ref, std::string_view bytes) {
  auto saved = quarantine_segment_bytes(files_, paths_, ref.file->number(), ref.offset, bytes);
  if (!saved) trouble_.trouble(saved.error());
}

}  // namespace coney
