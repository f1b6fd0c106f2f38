#pragma once
// The tracking of one stream while the log is read. Pure.
//
// In a stream without replicas, each run names the publishing id that it follows. A run can stand
// in the log without that id for two reasons:
// - The file with that id was retired. The id was then logged again, further on.
// - The write of the earlier run failed, and the broker stopped before it could repeat it. Neither
//   run was confirmed, and the publisher will send both again. So the later run is an *orphan*: it
//   has to go, or it would be stored twice.

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "persistence/groups/stream_tracking.h"
#include "persistence/recovery/position_set.h"

namespace coney {

class RecoveredTracking {
 public:
  struct Result {
    std::shared_ptr<StreamTracking> tracking;
    std::vector<PositionRange> orphans{};
    bool has_gaps = false;  // Some ids count although the log lacks the ids before them.
  };

  // `run` has the positions of the run that was logged with the operation, if there is one. `gone`
  // has the positions that the log has settled so far.
  void take(const TrackOperation& track, PositionRange run, const PositionSet& gone);
  // The runs in front of `confirmed_end` may have been confirmed, so they are no orphans.
  Result finish(QueuePosition confirmed_end, const PositionSet& gone);

 private:
  // A run whose previous id has not been seen yet.
  struct Early {
    PositionRange run;
    std::uint64_t id = 0, follows = 0;
  };

  bool apply(std::string_view name, const Early& early);

  std::shared_ptr<StreamTracking> tracking_ = std::make_shared<StreamTracking>();
  std::map<std::string, std::deque<Early>, std::less<>> early_;  // By publisher.
};

}  // namespace coney
