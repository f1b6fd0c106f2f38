#include "tests/sim/cluster/shortages/shortage.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <stdexcept>
#include <vector>

namespace coney::sim::cluster {

const Shortage& shortage_of(std::string_view prefix, std::uint64_t number) {
  std::vector<const Shortage*> matching;
  std::vector<std::string_view> names;
  for (const auto table :
       {memory_shortages(), link_shortages(), alarm_shortages(), alert_shortages(),
        consumer_shortages(), disk_shortages(), clock_shortages(), copy_shortages(),
        backup_shortages(), finding_shortages()}) {
    for (const Shortage& shortage : table) {
      names.push_back(shortage.name);
      if (prefix == "all" || shortage.name.starts_with(prefix)) matching.push_back(&shortage);
    }
  }
  if (matching.empty())
    throw std::invalid_argument(fmt::format("there is no shortage '{}', but there are: {}", prefix,
                                            fmt::join(names, ", ")));
  return *matching[number % matching.size()];
}

}  // namespace coney::sim::cluster
