#include "broker/shard/link_window.h"

#include <algorithm>
#include <utility>

namespace coney {

void LinkWindow::share_among(std::uint64_t shards) {
  const std::uint64_t parts = std::clamp<std::uint64_t>(shards / 2, 1, 8);
  *this = {};
  size_ /= parts;
  smallest_ /= parts;
}

bool LinkWindow::is_jammed(std::uint64_t now) const {
  constexpr std::uint64_t kMuch = 16 << 20, kLong = 2000;
  return sent_ - echoed_ > kMuch && !marks_.empty() && now > marks_.front().time + kLong;
}

std::uint64_t LinkWindow::mark(std::uint64_t now) {
  marks_.push_back({sent_, all_, now, sent_ - echoed_ >= size_ / 2});
  return marked_ = sent_;
}

// Marks go to different shards, so an echo may overtake earlier ones.
void LinkWindow::echo(std::uint64_t mark, std::uint64_t now) {
  constexpr std::uint64_t kLargestNearby = 2 << 20, kLargest = 8 << 20;
  constexpr std::uint64_t kPerMillisecond = 128 << 10;  // A gigabit per second.
  constexpr std::uint64_t kPrompt = 100, kLate = 250;
  for (; !marks_.empty() && marks_.front().bytes <= mark; marks_.pop_front()) {
    const Mark& first = marks_.front();
    const std::uint64_t round_trip = now - first.time;
    const std::uint64_t arrived = first.bytes - std::exchange(echoed_, first.bytes);
    fastest_ = std::min(fastest_, round_trip);
    // If other traffic has caused the delay, replication keeps a share beside it.
    const std::uint64_t own = sent_ - first.bytes, all = std::max(all_ - first.all, own);
    if (round_trip > fastest_ + kLate) size_ = std::max(size_, all - own) / 2;
    if (round_trip < fastest_ + kPrompt && first.was_busy) size_ += arrived;
    size_ = std::clamp(size_, smallest_,
                       std::min(kLargest, kLargestNearby + fastest_ * kPerMillisecond));
  }
}

}  // namespace coney
