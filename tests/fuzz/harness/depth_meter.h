#pragma once
// Reads the feats of one run from the statistics of the shards. Any thread.

#include <mutex>
#include <set>
#include <vector>

#include "broker/model/stats/stats_receiver.h"
#include "tests/fuzz/harness/depth.h"

namespace coney::fuzz {

class DepthMeter final : public StatsReceiver {
 public:
  // Only what such a connection does is a feat.
  void add_client(ConnectionId id);
  void note_declaration();
  // Ends the run. REQUIRES: its connections are gone, and the shards have told all.
  Depth take_run();

  void take(std::vector<StatsEvent> events) override;
  bool keeps_up() const override { return true; }

 private:
  void note(const StatsEvent& event);
  void note(ConnectionId connection, Feat feat, bool is_achieved = true);

  std::mutex mutex_;
  std::set<ConnectionId> clients_;
  Depth run_;
};

}  // namespace coney::fuzz
