#include "persistence/segments/segment_series.h"

#include <cassert>
#include <random>

namespace coney {

StorageResult<void> SegmentSeries::write(const Chunk& chunk) {
  constexpr std::uint64_t kFullFile = 32 << 20;  // As in the segment store.
  // A broker on the same disk must not have to sync behind much unwritten data.
  constexpr std::uint64_t kMostDirtyBytes = 4 << 20;
  StorageResult<void> done;
  if (open_ && open_->end() >= kFullFile) done = close();
  if (done && !open_) done = begin();
  if (!done) return done;
  const Chunk* const one = &chunk;
  if (const auto written = open_->append({&one, 1}); !written) return written.error();
  return open_->end() - open_->synced() < kMostDirtyBytes ? done : open_->sync();
}

StorageResult<void> SegmentSeries::close() {
  if (!open_) return {};
  const auto segment = std::exchange(open_, nullptr);
  if (auto synced = segment->sync(); !synced) return synced;
  if (auto finished = segment->finish(); !finished) return finished;
  if (auto synced = segment->sync(); !synced) return synced;
  return files_.sync_directory(folder_);
}

StorageResult<void> SegmentSeries::begin() {
  assert(!open_);
  if (auto made = files_.make_directory(folder_); !made) return made;
  auto segment =
      OpenSegment::create(files_, folder_, SegmentStream::kDurable, next_, std::random_device()());
  if (!segment) return segment.error();
  open_ = std::move(*segment);
  next_ = SegmentNumber{static_cast<std::uint64_t>(next_) + 1};
  return {};
}

}  // namespace coney
