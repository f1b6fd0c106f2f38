#pragma once
// Notes when this node has learned of a new run of another node, from its link or from an entry in
// the metadata log. Each run commits an entry before it serves, so a change that follows that entry
// in the log is never made in ignorance of the run. Used on the topology thread.

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <map>

#include "broker/base/ids.h"

namespace coney {

class NodeRuns {
 public:
  using Time = std::chrono::steady_clock::time_point;

  void saw(NodeNumber node, std::uint64_t incarnation, Time now) {
    const auto [run, is_first] = runs_.try_emplace(node, incarnation, now);
    if (!is_first && run->second.incarnation != incarnation) run->second = {incarnation, now};
  }
  // A snapshot does not say which runs have written the entries that it replaces.
  void saw_snapshot(Time now) { snapshot_at_ = now; }

  bool may_have_restarted(NodeNumber node, Time since) const {
    const auto run = runs_.find(node);
    return run == runs_.end() || std::max(run->second.seen_at, snapshot_at_) >= since;
  }

 private:
  struct Run {
    std::uint64_t incarnation = 0;
    Time seen_at{};
  };

  std::map<NodeNumber, Run> runs_;
  Time snapshot_at_ = Time::min();
};

}  // namespace coney
