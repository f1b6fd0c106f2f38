#include "broker/queue/core/shelves.h"

#include <algorithm>
#include <cassert>

namespace coney {

void Shelves::add(QueuePosition shelf, const Sums& more) {
  Sums& sums = shelves_[shelf];
  sums = {sums.count + more.count, sums.body_bytes + more.body_bytes, sums.tracked + more.tracked};
  body_bytes_ += more.body_bytes;
  tracked_ += more.tracked;
}

void Shelves::add(QueuePosition shelf, QueuePosition position, std::uint64_t body_bytes,
                  bool is_tracked) {
  assert(position <= shelf && !positions_.contains(position));
  positions_.insert(position);
  add(shelf, {1, body_bytes, is_tracked ? 1U : 0U});
}

void Shelves::remove(QueuePosition position, std::optional<std::uint64_t> body_bytes,
                     bool is_tracked) {
  assert(positions_.contains(position));
  positions_.erase(position);
  const auto shelf = shelves_.lower_bound(position);
  Sums& sums = shelf->second;
  const std::uint64_t average = sums.body_bytes / sums.count;
  const std::uint64_t bytes =
      sums.count == 1 ? average : std::min(body_bytes.value_or(average), sums.body_bytes);
  const std::uint64_t tracked =
      sums.tracked == sums.count || (is_tracked && sums.tracked != 0) ? 1 : 0;
  sums = {sums.count - 1, sums.body_bytes - bytes, sums.tracked - tracked};
  body_bytes_ -= bytes;
  tracked_ -= tracked;
  if (!body_bytes) estimated_.insert(shelf->first);
  if (sums.count != 0) return;
  estimated_.erase(shelf->first);
  shelves_.erase(shelf);
}

void Shelves::merge(const Shelves& other) {
  positions_.merge(other.positions_);
  estimated_.merge(other.estimated_);
  for (const auto& [shelf, sums] : other.shelves_) add(shelf, sums);
}

}  // namespace coney
