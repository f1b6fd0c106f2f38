#pragma once
// Tells a test that a broker has stopped reading from a publisher. The broker may run in a child
// process, if that is started after the watch was made.

#include <atomic>
#include <vector>

#include "broker/model/stats/stats_receiver.h"

namespace coney::test {

class FlowWatch final : public StatsReceiver {
 public:
  FlowWatch();
  ~FlowWatch() override;
  FlowWatch(const FlowWatch&) = delete;
  FlowWatch& operator=(const FlowWatch&) = delete;

  // Any process. True once the broker has reported a connection in the state "flow".
  bool has_seen_flow() const { return *seen_; }

  void take(std::vector<StatsEvent> events) override;
  bool keeps_up() const override { return true; }

 private:
  std::atomic<bool>* seen_;  // shared with child processes
};

}  // namespace coney::test
