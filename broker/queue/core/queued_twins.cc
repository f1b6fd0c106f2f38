#include "broker/queue/core/queued_twins.h"

namespace coney {

bool QueuedTwins::is_duplicate(const Message& message, QueuePosition position,
                               std::uint64_t /*now*/) {
  const auto digest = digest_of(message, header_);
  if (!digest) return false;
  if (positions_.size() >= sweeps_at_) {
    std::erase_if(positions_, [this](const auto& each) { return !is_queued_(each.second); });
    sweeps_at_ = 2 * positions_.size() + kFirstSweep;
  }
  const auto [twin, is_new] = positions_.try_emplace(*digest, position);
  if (!is_new && is_queued_(twin->second)) return true;
  twin->second = position;
  return false;
}

}  // namespace coney
