#include "persistence/segments/segment_store.h"

#include <random>
#include <utility>

#include "persistence/segments/segment_number.h"
#include "persistence/segments/segment_reader.h"
#include "persistence/segments/segment_scan.h"
#include "persistence/segments/segment_writer.h"

namespace coney {
namespace {

StorageResult<void> remove_segments(FileSystem& files, const std::filesystem::path& directory) {
  auto names = files.list(directory);
  if (!names) return names.error();
  for (const std::string& name : *names) {
    if (!parse_segment_name(name) || name == Inventory::kSeal) continue;
    if (auto removed = files.remove(directory / name); !removed) return removed;
  }
  return {};
}

// The scan has reported the losses, so the inventory now lists the files as they are.
StorageResult<void> update_inventory(Inventory& inventory, const SegmentScan& scan) {
  Inventory::Lengths found;
  for (const StoredChunk& chunk : scan.chunks) {
    found[segment_name(chunk.ref.file->number())] =
        std::uint64_t{chunk.ref.offset} + chunk.ref.length;
  }
  for (const Inventory::Loss& loss : inventory.losses(found)) {
    if (auto removed = inventory.remove(loss.file); !removed) return removed;
  }
  for (const auto& [file, bytes] : found) {
    if (auto recorded = inventory.record({file, bytes}); !recorded) return recorded;
  }
  return inventory.sync();
}

}  // namespace

class SegmentStore::State {
 public:
  State(FileSystem& files, const DataDirectoryPaths& paths, SegmentNumber next,
        const SegmentScan& found, Inventory inventory, CompactionSink& compaction,
        SegmentOptions options)
      : durable({files, paths.segments_path(), SegmentStream::kDurable, next, random_salt(),
                 options, compaction, std::move(inventory)},
                found),
        spill({files, paths.spill_path(), SegmentStream::kSpill, SegmentNumber{1}, random_salt(),
               options, compaction, std::nullopt},
              {}),
        reader(files, paths, durable.unsynced(), compaction) {}

  SegmentWriter& writer(SegmentStream stream) {
    return stream == SegmentStream::kDurable ? durable : spill;
  }

  SegmentWriter durable;
  SegmentWriter spill;
  SegmentReader reader;  // ends first: it looks into what the writer keeps

 private:
  static std::uint32_t random_salt() { return std::random_device()(); }
};

StorageResult<std::unique_ptr<SegmentStore>> SegmentStore::open(FileSystem& files,
                                                                const DataDirectoryPaths& paths,
                                                                const SegmentScan& found,
                                                                CompactionSink& compaction,
                                                                SegmentOptions options) {
  for (const auto& directory : {paths.segments_path(), paths.spill_path()}) {
    if (auto made = files.make_directory(directory); !made) return made.error();
  }
  for (const auto& directory : {paths.path(), paths.segments_path()}) {
    if (auto synced = files.sync_directory(directory); !synced) return synced.error();
  }
  if (auto removed = remove_segments(files, paths.spill_path()); !removed) {
    return removed.error();
  }
  auto next = next_segment_number(files, paths);
  if (!next) return next.error();
  auto inventory = Inventory::open(files, paths, Inventory::Part::kSegments);
  if (!inventory) return inventory.error();
  if (auto done = update_inventory(*inventory, found); !done) compaction.trouble(done.error());
  return std::unique_ptr<SegmentStore>(new SegmentStore(std::make_unique<State>(
      files, paths, *next, found, std::move(*inventory), compaction, options)));
}

SegmentStore::SegmentStore(std::unique_ptr<State> state) : state_(std::move(state)) {}

SegmentStore::~SegmentStore() = default;

void SegmentStore::write(std::shared_ptr<const Chunk> chunk, SegmentSink& sink,
                         SegmentCookie cookie) {
  SegmentWriter& writer = state_->writer(chunk->header().stream);
  writer.write({std::move(chunk), &sink, cookie});
}

void SegmentStore::read(const ChunkRef& ref, SegmentSink& sink, SegmentCookie cookie) {
  state_->reader.read({ref, &sink, cookie});
}

void SegmentStore::sync(SegmentSink& sink, SegmentCookie cookie,
                        std::shared_ptr<SegmentFile> moved_from) {
  state_->durable.requests().post(
      [&](WriterWork& work) { work.syncs.push_back({&sink, cookie, std::move(moved_from)}); });
}

void SegmentStore::compaction_ended(const std::shared_ptr<SegmentFile>& file) {
  state_->writer(file->stream()).requests().post([&](WriterWork& work) {
    work.ended.push_back(file);
  });
}

StorageResult<void> SegmentStore::unlist(std::set<StoredQueueId> queues) {
  return state_->durable.unlist(std::move(queues));
}

void SegmentStore::shrink() {
  for (SegmentWriter* writer : {&state_->durable, &state_->spill})
    writer->requests().post([](WriterWork& work) { work.shrinks = true; });
}

std::uint64_t SegmentStore::bytes_in_flight() const {
  return state_->durable.bytes_in_flight() + state_->spill.bytes_in_flight();
}

SpaceView SegmentStore::space() const {
  return {state_->durable.table().space(), state_->spill.table().space(),
          state_->durable.given_up()};
}

}  // namespace coney
