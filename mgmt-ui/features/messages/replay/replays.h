#pragma once
// The replays that run on this node, and the latest that have ended. Used by the management's
// thread.

#include "mgmt-ui/features/messages/replay/replay.h"

namespace coney::management {

class Replays final : public Component {
 public:
  // Returns false if too many replays run.
  bool add(const std::shared_ptr<Replay>& replay);
  const std::vector<std::shared_ptr<Replay>>& all() const { return replays_; }

 private:
  void forget_one_that_has_ended();

  std::vector<std::shared_ptr<Replay>> replays_;
};

}  // namespace coney::management
