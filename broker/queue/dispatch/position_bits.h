// A set of positions that takes about two bits for each where they are dense. Pure.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>

#include "persistence/stored_ids.h"

namespace coney {

class PositionBits {
 public:
  static constexpr QueuePosition kNone = UINT64_MAX;

  bool empty() const { return size_ == 0; }
  std::uint64_t size() const { return size_; }
  std::uint64_t memory() const { return blocks_.size() * (sizeof(Block) + 48); }
  bool contains(QueuePosition position) const;
  // Both return whether the set has changed.
  bool insert(QueuePosition position);
  bool erase(QueuePosition position);
  void merge(const PositionBits& other);
  // The first member at `from` or behind it, or kNone.
  QueuePosition next(QueuePosition from) const;
  QueuePosition first() const { return next(0); }
  // The last member in front of `end`.
  std::optional<QueuePosition> previous(QueuePosition end) const;
  // Calls visit(PositionRange) for each run of members, in ascending order.
  template <typename Visit>
  void for_each_run(Visit&& visit) const {
    for (QueuePosition at = first(); at != kNone;) {
      const QueuePosition end = next_gap(at);
      visit(PositionRange{at, end - 1});
      at = next(end);
    }
  }

 private:
  static constexpr std::uint64_t kWords = 8, kSpan = 64 * kWords;
  using Block = std::array<std::uint64_t, kWords>;

  QueuePosition next_gap(QueuePosition from) const;

  std::map<std::uint64_t, Block> blocks_;  // No block is empty.
  std::uint64_t size_ = 0;
};

}  // namespace coney
