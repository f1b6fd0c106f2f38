#pragma once
// The replays that run on this node, and the latest that have ended. Used by the management's
// thread.

#include "mgmt-ui/api/replay/replay.h"

namespace coney::management {

class Replays {
 public:
  // Returns false if too many replays run.
  bool add(const std::shared_ptr<Replay>& replay) {
    constexpr std::size_t kMostReplays = 100;
    if (replays_.size() == kMostReplays) {
      const auto ended = std::ranges::find_if(replays_, &Replay::has_ended);
      if (ended == replays_.end()) return false;
      replays_.erase(ended);
    }
    replays_.push_back(replay);
    return true;
  }
  const std::vector<std::shared_ptr<Replay>>& all() const { return replays_; }

 private:
  std::vector<std::shared_ptr<Replay>> replays_;
};

}  // namespace coney::management
