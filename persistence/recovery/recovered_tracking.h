#pragma once
// The tracking of one stream while the log is read. Pure.

#include <memory>
#include <string>
#include <vector>

#include "persistence/groups/stream_tracking.h"

namespace coney {

class RecoveredTracking {
 public:
  void take(const TrackOperation& track) {
    if (!tracking_->apply(track)) early_.push_back({std::string(track.name), track});
  }

  // An operation may stand in front of the id that it follows: the file with that id was retired,
  // and the id was logged again. If the id is still missing now, its messages were lost, and their
  // publisher must be able to repeat them.
  std::shared_ptr<StreamTracking> finish() {
    for (Early& each : early_) {
      each.track.name = each.name;
      tracking_->apply(each.track);
    }
    return tracking_;
  }

 private:
  struct Early {
    std::string name;
    TrackOperation track;
  };

  std::shared_ptr<StreamTracking> tracking_ = std::make_shared<StreamTracking>();
  std::vector<Early> early_;
};

}  // namespace coney
