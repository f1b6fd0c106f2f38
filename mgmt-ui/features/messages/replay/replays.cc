#include "mgmt-ui/features/messages/replay/replays.h"

#include "mgmt-ui/base/work/shared_limit.h"

namespace coney::management {

bool Replays::add(const std::shared_ptr<Replay>& replay) {
  constexpr std::size_t kMostReplays = 100;
  std::size_t running = 1, own = 1;
  for (const auto& other : replays_) {
    if (other->has_ended()) continue;
    ++running;
    if (other->user() == replay->user()) ++own;
  }
  if (!fits_shared_limit(kMostReplays, running, own)) return false;
  replays_.push_back(replay);
  while (replays_.size() - running > kMostReplays) forget_one_that_has_ended();
  return true;
}

// The user who has the most loses the oldest.
void Replays::forget_one_that_has_ended() {
  std::map<std::string, std::size_t> ended;
  for (const auto& replay : replays_) ended[replay->user()] += replay->has_ended() ? 1 : 0;
  replays_.erase(std::ranges::max_element(replays_, {}, [&ended](const auto& replay) {
    return replay->has_ended() ? ended[replay->user()] : 0;
  }));
}

}  // namespace coney::management
