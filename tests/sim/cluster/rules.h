// A queue's groups, rate and delivery times, as far as they have held for its whole life.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "tests/sim/cluster/settings.h"
#include "tests/sim/cluster/trace.h"

namespace coney::sim::cluster {

struct Rules {
  void note(const Settings& settings);
  // Counts a delivery that cannot have been made before `earliest`. Returns false if the deliveries
  // since then are too many for the rate.
  bool fits_rate(Time earliest);

  bool is_noted = false;
  bool was_grouped = false, had_retries = false;  // At some time.
  std::string group_by;
  std::optional<std::int64_t> group_limit;
  bool reads_time_header = false;
  Time interval{};
  std::vector<Time> earliest_deliveries;  // Ascending.
};

}  // namespace coney::sim::cluster
