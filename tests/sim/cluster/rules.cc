#include "tests/sim/cluster/rules.h"

#include <algorithm>

namespace coney::sim::cluster {

// Of an argument and a policy, the argument is as strict as what holds, or less so.
void Rules::note(const Settings& settings) {
  const bool is_first = !std::exchange(is_noted, true);
  const std::string key = settings.has("group-by") ? *settings.find("group-by")->as_string() : "";
  const std::int64_t limit = settings.number("group-max-unacked").value_or(1);
  const bool keeps_limit = is_first || (key == group_by && group_limit == limit);
  group_limit = keeps_limit && !key.empty() && limit > 0 ? std::optional(limit) : std::nullopt;
  group_by = key;
  was_grouped |= !key.empty();
  had_retries |= settings.has("delayed-retry-min");
  reads_time_header = (is_first || reads_time_header) && settings.has("delivery-time-header");
  const Time spacing = settings.says("delivery-rate", "12000/m") ? 5000us
                       : settings.has("delivery-rate")           ? 500us
                                                                 : 0us;
  interval = is_first ? spacing : std::min(interval, spacing);
}

bool Rules::fits_rate(Time earliest) {
  constexpr Time kSlack = 12ms;  // The queue makes up for a late timer, and counts milliseconds.
  if (interval == 0s) return true;
  const auto at =
      earliest_deliveries.insert(std::ranges::lower_bound(earliest_deliveries, earliest), earliest);
  return earliest_deliveries.end() - at <=
         (now() - earliest + kSlack) * 102 / 100 / interval + 1;  // Clocks may be fast.
}

}  // namespace coney::sim::cluster
