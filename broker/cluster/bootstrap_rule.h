#pragma once
// Decides when a node without data bootstraps a cluster instead of looking on. Two nodes that both
// did so would be two brokers, so only the seed or the first node by name may. Pure.

#include <chrono>
#include <set>
#include <string>
#include <vector>

#include "broker/config/config.h"

namespace coney {

class BootstrapRule {
 public:
  using Time = std::chrono::steady_clock::time_point;

  // What discovery knows at one moment.
  struct View {
    std::vector<std::string> listed{};  // By the configuration or by DNS, maybe with this node.
    std::set<std::string> undecided{};  // They have answered that they are in no cluster.
    std::set<std::string> callers{};    // They have asked this node to let them join.
    bool expects_answer = false;        // A node in a cluster answers late, as it has to commit.
    bool is_refused = false;
    bool suspects_cluster = false;  // See Inquiry.
  };
  enum class Verdict : std::uint8_t { kLookOn, kWithMajority, kAlone };

  BootstrapRule(ClusterConfig config, std::string name, Time now)
      : config_(std::move(config)), name_(std::move(name)), alone_since_(now) {}

  Verdict judge(const View& view, Time now);

 private:
  bool precedes(const std::string& other) const {
    return !config_.seed_node.empty() || name_ <= other;
  }
  bool has_majority(const View& view) const;

  const ClusterConfig config_;
  const std::string name_;
  Time alone_since_;  // The last sign of a cluster, or of a node that should bootstrap first.
};

}  // namespace coney
