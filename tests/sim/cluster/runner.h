#pragma once
// The command `coney-sim cluster`: runs seeds, and reports and shrinks those that fail.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace coney::sim::cluster {

struct RunnerOptions {
  std::optional<std::uint64_t> seed;  // one seed, with its trace
  std::vector<std::size_t> steps;     // of that seed; empty: all
  std::uint64_t from = 1;
  std::optional<std::uint64_t> seeds;  // By default 100, or as many as fit into `seconds`.
  std::optional<double> seconds;
  std::string list;       // a file with a seed at the start of each line; '#' begins a comment
  std::size_t nodes = 0;  // Skips the seeds whose cluster has another size; 0 skips none.
  bool with_rules = false;
  bool only_mixed = false;  // Skips the seeds without MQTT and STOMP.
  std::string shortages;    // See Plan.
  bool with_streams = false;
  unsigned jobs = 0;
  std::uint64_t most_failures = 1;
  bool twice = false;
  std::optional<bool> shrinks;
  int verbosity = 0;
};

// Returns the exit code.
int run(const RunnerOptions& options);

}  // namespace coney::sim::cluster
