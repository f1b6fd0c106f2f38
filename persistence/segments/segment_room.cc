#include "persistence/segments/segment_room.h"

#include <algorithm>

namespace coney {

bool SegmentRoom::claim_free_space(std::uint64_t bytes) {
  return !reserve_ || reserve_->claim(DiskUse::kMessages, bytes).has_value();
}

StorageResult<void> SegmentRoom::claim(const Chunk& chunk) {
  if (!reserve_) return {};
  if (is_copy(chunk.header())) return reserve_->claim(DiskUse::kCleaning, chunk.bytes().size());
  if (chunk.header().stream == SegmentStream::kDurable) return claim_for_logged(chunk);
  return reserve_->claim(DiskUse::kMessages, chunk.bytes().size());
}

// The log can delete a file only when all chunks with its messages are written. Each chunk is
// refused once, so their total is known when the queues try again. The total counts twice, which
// leaves room for the log.
StorageResult<void> SegmentRoom::claim_for_logged(const Chunk& chunk) {
  const Clock::time_point now = Clock::now();
  forget_old_refusals(now);
  const std::uint64_t bytes = chunk.bytes().size();
  const auto [refusal, is_new] = refusals_.try_emplace(
      {chunk.header().queue, chunk.header().positions.first}, Refusal{bytes, now});
  refusal->second.time = now;
  if (is_new) refused_bytes_ += bytes;
  const bool all_fit = !is_new && reserve_->allows(DiskUse::kCleaning, 2 * refused_bytes_);
  auto claimed = reserve_->claim(all_fit ? DiskUse::kCleaning : DiskUse::kMessages, bytes);
  if (!claimed) return claimed;
  refused_bytes_ -= refusal->second.bytes;
  refusals_.erase(refusal);
  return {};
}

// Queues try four times a second. A chunk that does not come again has lost its messages.
void SegmentRoom::forget_old_refusals(Clock::time_point now) {
  constexpr std::chrono::seconds kRemembered{1};
  if (now < forgets_at_) return;
  forgets_at_ = now + kRemembered;
  std::erase_if(refusals_, [&](const auto& each) { return each.second.time + kRemembered < now; });
  refused_bytes_ = 0;
  for (const auto& [chunk, refusal] : refusals_) refused_bytes_ += refusal.bytes;
}

bool SegmentRoom::is_copy(const ChunkHeader& chunk) const {
  const auto is_original = [&chunk](const DirectoryEntry& entry) {
    return entry.queue == chunk.queue && entry.positions.first <= chunk.positions.first &&
           chunk.positions.last <= entry.positions.last;
  };
  return std::ranges::any_of(compactions_, [&](const auto& each) {
    return std::ranges::any_of(each.second.chunks, is_original);
  });
}

bool SegmentRoom::allows_compaction(const SegmentFile& file) const {
  std::uint64_t bytes = file.live_bytes();
  // The running compactions wait for such a file, so it must not wait for them.
  if (file.given_up()) return !reserve_ || reserve_->allows(DiskUse::kCleaning, bytes);
  for (const auto& [number, source] : compactions_) bytes += source.live_bytes;
  // Only one compaction at a time uses the reserve.
  const DiskUse use = compactions_.empty() ? DiskUse::kCleaning : DiskUse::kMessages;
  return !reserve_ || reserve_->allows(use, bytes);
}

void SegmentRoom::begin_compaction(const SegmentFile& file, SegmentDirectory chunks) {
  compactions_[file.number()] = {file.live_bytes(), std::move(chunks)};
}

}  // namespace coney
