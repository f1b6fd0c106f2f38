#include "persistence/recovery/lost_queues.h"

#include <algorithm>
#include <cassert>
#include <cstdint>
#include <limits>
#include <memory>
#include <random>
#include <utility>
#include <vector>

#include "persistence/recovery/position_set.h"
#include "persistence/segments/chunk.h"
#include "persistence/segments/open_segment.h"
#include "persistence/segments/quarantine.h"
#include "persistence/segments/segment_directory.h"
#include "persistence/segments/segment_number.h"

namespace coney {
namespace {

// As large as the files of segments/.
constexpr std::uint64_t kFileBytes = 32 << 20;

// Writes chunks into as many files as they need.
class QuarantineFiles {
 public:
  QuarantineFiles(FileSystem& files, const DataDirectoryPaths& paths)
      : files_(files), paths_(paths) {}

  StorageResult<void> write(const Chunk& chunk) {
    if (open_ && open_->end() >= kFileBytes) {
      if (auto closed = close(); !closed) return closed;
    }
    if (!open_) {
      if (auto begun = begin(); !begun) return begun;
    }
    const Chunk* const one = &chunk;
    const auto written = open_->append({&one, 1});
    if (!written) return written.error();
    return {};
  }

  // What was written is on the disk.
  StorageResult<void> close() {
    if (!open_) return {};
    const auto segment = std::exchange(open_, nullptr);
    if (auto synced = segment->sync(); !synced) return synced;
    if (auto finished = segment->finish(); !finished) return finished;
    if (auto synced = segment->sync(); !synced) return synced;
    return files_.sync_directory(paths_.quarantine_path());
  }

 private:
  StorageResult<void> begin() {
    assert(!open_);
    if (auto made = files_.make_directory(paths_.quarantine_path()); !made) return made;
    const auto number = next_segment_number(files_, paths_);
    if (!number) return number.error();
    auto segment = OpenSegment::create(files_, paths_.quarantine_path(), SegmentStream::kDurable,
                                       *number, std::random_device()());
    if (!segment) return segment.error();
    open_ = std::move(*segment);
    return {};
  }

  FileSystem& files_;
  const DataDirectoryPaths& paths_;
  std::unique_ptr<OpenSegment> open_;
};

// What lives of one queue, in order of position.
class QueueSaving {
 public:
  QueueSaving(FileSystem& files, const DataDirectoryPaths& paths, StoredQueueId id,
              QuarantineFiles& to)
      : files_(files), paths_(paths), id_(id), to_(to) {}

  StorageResult<void> run(const RecoveredQueue& queue) {
    assert(std::ranges::is_sorted(queue.messages, {}, &RecoveredMessage::position));
    auto message = queue.messages.begin();
    const auto save_messages = [&](QueuePosition end) -> StorageResult<void> {
      for (; message != queue.messages.end() && message->position < end; ++message) {
        auto added = add(message->position, message->facts, *message->payload);
        if (!added) return added;
      }
      return finish_chunk();
    };
    for (const RecoveredChunk& chunk : queue.chunks) {
      if (auto saved = save_messages(chunk.positions.first); !saved) return saved;
      if (auto saved = save(chunk); !saved) return saved;
    }
    return save_messages(std::numeric_limits<QueuePosition>::max());
  }

 private:
  StorageResult<void> save(const RecoveredChunk& from) {
    assert(builder_.empty());  // The messages before this chunk have a chunk of their own.
    auto bytes = read_chunk_bytes(files_, from.place);
    if (!bytes) return bytes.error();
    const auto chunk = Chunk::parse(std::move(*bytes));
    if (!chunk) return save_damaged(from.place);
    PositionSet lives;
    for (const PositionRange& range : from.lives) lives.add(range);
    PositionCounts counts;
    for (const CountedRange& range : from.counts) counts.raise(range.positions, range.counts);
    ChunkEntry entry;
    for (ChunkReader reader = chunk->read(); reader.next(entry);) {
      if (entry.left_out || (!from.lives.empty() && !lives.contains(entry.position))) continue;
      for (const CountedRange& known : counts.in({entry.position, entry.position})) {
        entry.facts.counts = entry.facts.counts.highest(known.counts);
        entry.facts.redelivered = true;
      }
      if (auto added = add(entry.position, entry.facts, entry.payload); !added) return added;
    }
    return finish_chunk();
  }

  StorageResult<void> save_damaged(const ChunkRef& chunk) {
    const auto bytes = read_chunk_bytes(files_, chunk);
    if (!bytes) return bytes.error();
    return quarantine_segment_bytes(files_, paths_, chunk.file->number(), chunk.offset,
                                    bytes->view());
  }

  StorageResult<void> add(QueuePosition position, const MessageFacts& facts,
                          std::string_view payload) {
    if (!builder_.has_room_for(payload.size())) {
      if (auto finished = finish_chunk(); !finished) return finished;
    }
    builder_.add(position, /*persistent=*/true, facts, payload, {});
    return {};
  }

  StorageResult<void> finish_chunk() {
    if (builder_.empty()) return {};
    return to_.write(builder_.finish(id_, SegmentStream::kDurable));
  }

  FileSystem& files_;
  const DataDirectoryPaths& paths_;
  const StoredQueueId id_;
  QuarantineFiles& to_;
  ChunkBuilder builder_;
};

}  // namespace

StorageResult<void> save_lost_queues(
    FileSystem& files, const DataDirectoryPaths& paths,
    const std::unordered_map<StoredQueueId, RecoveredQueue>& queues) {
  QuarantineFiles to(files, paths);
  for (const auto& [id, queue] : queues) {
    if (auto saved = QueueSaving(files, paths, id, to).run(queue); !saved) return saved;
  }
  if (auto closed = to.close(); !closed) return closed;
  for (const auto& [id, queue] : queues) {
    for (const RecoveredChunk& chunk : queue.chunks) LiveChunk(chunk.place).release_rest();
  }
  return {};
}

}  // namespace coney
