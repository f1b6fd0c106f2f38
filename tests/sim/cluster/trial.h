#pragma once
// One run of a plan, from the start of the nodes to the last check.

#include <string>

#include "tests/sim/cluster/plan.h"

namespace coney::sim::cluster {

struct Outcome {
  std::string failure;  // empty: all guarantees held
  std::uint64_t digest = 0;
  double simulated_seconds = 0;
  std::uint64_t confirmed_messages = 0;
};

// REQUIRES: the process runs no other trial, and ends afterwards.
Outcome run_trial(const Plan& plan);

}  // namespace coney::sim::cluster
