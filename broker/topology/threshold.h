#pragma once
// The runtime parameter that says when the queues of a pattern need attention. Only the findings
// read it; it changes nothing in a queue. Pure.

#include <boost/json/fwd.hpp>
#include <cstdint>
#include <optional>
#include <string>

#include "broker/base/pattern/pattern.h"
#include "persistence/definitions/records.h"

namespace coney {

inline constexpr std::string_view kThresholdComponent = "threshold";

struct Threshold {
  std::string name{};
  Pattern pattern{};
  std::int64_t priority = 0;
  std::optional<std::uint64_t> max_length{}, min_consumers{};
  std::optional<std::uint64_t> max_age{}, max_ack_pause{};  // Seconds.
};

// Returns a line for each fault in the value of the parameter with this name.
std::string check_threshold(const boost::json::value& value, const std::string& name);
// Returns nullopt for a faulty value, which an older release may have imported.
std::optional<Threshold> read_threshold(const ParameterRecord& parameter);

}  // namespace coney
