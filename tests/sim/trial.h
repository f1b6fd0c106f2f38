#pragma once
// One seed: faults for a while, then none; what was promised has to hold.

#include <cstdint>
#include <string>

#include "broker/replication/raft_rules.h"
#include "tests/sim/trace.h"

namespace coney::sim {

struct TrialOptions {
  std::uint64_t seed = 0;
  Detail trace = Detail::kNone;
  RaftRules raft;
  bool reuse_ids = false;
};

struct TrialResult {
  std::string violation;  // empty: none
  std::uint64_t confirmed = 0;
  std::uint64_t leaders = 0;
};

TrialResult run_trial(const TrialOptions& options);

}  // namespace coney::sim
