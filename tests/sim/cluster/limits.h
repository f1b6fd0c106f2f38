#pragma once
// The strictest limits that a queue has ever had. They decide which messages it may have dropped or
// dead-lettered although no consumer has rejected them.

#include <cstdint>
#include <optional>

#include "tests/sim/cluster/settings.h"

namespace coney::sim::cluster {

struct Limits {
  std::optional<std::int64_t> messages, bytes, returns;
  bool has_short_age = false;  // Messages expire before the audit reads them.

  void tighten(const Settings& settings);
  bool any() const { return has_short_age || messages || bytes || returns; }
};

}  // namespace coney::sim::cluster
