#include "broker/queue/dispatch/position_bits.h"

#include <bit>

namespace coney {

bool PositionBits::contains(QueuePosition position) const {
  const auto block = blocks_.find(position / kSpan);
  return block != blocks_.end() && (block->second[position % kSpan / 64] >> position % 64 & 1) != 0;
}

bool PositionBits::insert(QueuePosition position) {
  std::uint64_t& word = blocks_[position / kSpan][position % kSpan / 64];
  const std::uint64_t bit = std::uint64_t{1} << position % 64;
  if ((word & bit) != 0) return false;
  word |= bit;
  ++size_;
  return true;
}

bool PositionBits::erase(QueuePosition position) {
  const auto block = blocks_.find(position / kSpan);
  if (block == blocks_.end()) return false;
  std::uint64_t& word = block->second[position % kSpan / 64];
  const std::uint64_t bit = std::uint64_t{1} << position % 64;
  if ((word & bit) == 0) return false;
  word &= ~bit;
  --size_;
  if (word == 0 && block->second == Block{}) blocks_.erase(block);
  return true;
}

void PositionBits::merge(const PositionBits& other) {
  for (const auto& [number, words] : other.blocks_) {
    Block& block = blocks_[number];
    for (std::size_t n = 0; n != kWords; ++n) {
      size_ += static_cast<std::uint64_t>(std::popcount(words[n] & ~block[n]));
      block[n] |= words[n];
    }
  }
}

QueuePosition PositionBits::next(QueuePosition from) const {
  for (auto block = blocks_.lower_bound(from / kSpan); block != blocks_.end(); ++block) {
    const QueuePosition begin = block->first * kSpan;
    for (std::uint64_t at = from > begin ? from - begin : 0; at != kSpan; at = (at | 63) + 1) {
      if (const std::uint64_t word = block->second[at / 64] >> at % 64)
        return begin + at + static_cast<std::uint64_t>(std::countr_zero(word));
    }
  }
  return kNone;
}

QueuePosition PositionBits::next_gap(QueuePosition from) const {
  for (;; from = (from | 63) + 1) {
    const auto block = blocks_.find(from / kSpan);
    if (block == blocks_.end()) return from;
    if (const std::uint64_t gaps = ~block->second[from % kSpan / 64] >> from % 64)
      return from + static_cast<std::uint64_t>(std::countr_zero(gaps));
  }
}

std::optional<QueuePosition> PositionBits::previous(QueuePosition end) const {
  for (auto block = blocks_.upper_bound(end / kSpan); block != blocks_.begin();) {
    const QueuePosition begin = (--block)->first * kSpan;
    for (std::uint64_t at = std::min(end - begin, kSpan); at-- != 0;) {
      if ((block->second[at / 64] >> at % 64 & 1) != 0) return begin + at;
    }
  }
  return std::nullopt;
}

}  // namespace coney
