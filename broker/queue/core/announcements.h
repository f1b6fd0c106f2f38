// The messages that have been chosen out of order, and wait until the log says so. A restart or a
// new leader then flags them as redelivered, and not the messages that were passed over. The record
// also follows the acknowledgement that has opened a message's group. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "broker/base/short_fifo.h"
#include "persistence/stored_ids.h"

namespace coney {

class Announcements {
 public:
  struct Batch {
    std::vector<QueuePosition> positions;
    std::uint64_t end = 0;  // For take_before().
  };

  std::uint64_t size() const { return added_ - taken_; }
  bool is_full() const { return size() >= kMost || bytes_ >= kMostBytes; }
  void add(QueuePosition position, std::uint64_t bytes) {
    waiting_.push_back({position, bytes});
    unlogged_.push_back(position);
    bytes_ += bytes;
    ++added_;
  }
  bool has_unlogged() const { return !unlogged_.empty(); }
  Batch take_unlogged() { return {std::exchange(unlogged_, {}), added_}; }
  // Takes the next message of the batches up to this one. UINT64_MAX includes unlogged messages.
  std::optional<QueuePosition> take_before(std::uint64_t end) {
    if (taken_ >= std::min(end, added_)) return std::nullopt;
    const auto [position, bytes] = waiting_.front();
    waiting_.pop_front();
    bytes_ -= bytes;
    if (++taken_ == added_) unlogged_.clear();
    return position;
  }

  void clear() {
    waiting_.clear();
    unlogged_.clear();
    taken_ = added_;
    bytes_ = 0;
  }

 private:
  static constexpr std::uint64_t kMost = 4096, kMostBytes = 4 << 20;

  ShortFifo<std::pair<QueuePosition, std::uint64_t>> waiting_;
  std::vector<QueuePosition> unlogged_;
  std::uint64_t added_ = 0, taken_ = 0, bytes_ = 0;
};

}  // namespace coney
