#include "broker/topology/threshold.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>

namespace coney {
namespace {

struct ThresholdLimit {
  std::string_view key;
  std::optional<std::uint64_t> Threshold::*field;
  std::int64_t least;
};
// Acknowledgements are counted once a second, so a shorter pause cannot be told from none.
constexpr ThresholdLimit kThresholdLimits[] = {{"max-length", &Threshold::max_length, 0},
                                               {"max-age", &Threshold::max_age, 1},
                                               {"min-consumers", &Threshold::min_consumers, 0},
                                               {"max-ack-pause", &Threshold::max_ack_pause, 5}};

std::string read_threshold_pattern(const boost::json::value* text, Threshold& threshold) {
  if (!text || !text->is_string()) return "pattern must be a regular expression\n";
  auto pattern = Pattern::compile(text->get_string());
  if (!pattern) return "pattern is not a regular expression: " + pattern.error().message + "\n";
  threshold.pattern = std::move(*pattern);
  return "";
}

std::string read_threshold_number(std::string_view key, const boost::json::value& value,
                                  Threshold& threshold) {
  constexpr std::int64_t kLargest = 1'000'000'000'000;
  const auto* limit = std::ranges::find(kThresholdLimits, key, &ThresholdLimit::key);
  const bool is_limit = limit != std::end(kThresholdLimits);
  if (!is_limit && key != "priority") return fmt::format("a threshold has no key {}\n", key);
  const std::int64_t least = is_limit ? limit->least : -kLargest;
  const std::int64_t* number = value.if_int64();
  if (!number || *number < least || *number > kLargest)
    return fmt::format("{} must be a whole number from {} to {}\n", key, least, kLargest);
  if (is_limit) {
    threshold.*limit->field = static_cast<std::uint64_t>(*number);
  } else {
    threshold.priority = *number;
  }
  return "";
}

std::string read_threshold_value(const boost::json::value& value, Threshold& threshold) {
  const boost::json::object* object = value.if_object();
  if (!object) return threshold.name + " should be an object\n";
  std::string faults = read_threshold_pattern(object->if_contains("pattern"), threshold);
  for (const auto& [key, number] : *object) {
    if (key != "pattern") faults += read_threshold_number(key, number, threshold);
  }
  const auto is_given = [object](const auto& limit) { return object->contains(limit.key); };
  if (std::ranges::none_of(kThresholdLimits, is_given))
    faults += "a threshold needs max-length, max-age, min-consumers or max-ack-pause\n";
  return faults;
}

}  // namespace

std::string check_threshold(const boost::json::value& value, const std::string& name) {
  Threshold threshold{name};
  return read_threshold_value(value, threshold);
}

std::optional<Threshold> read_threshold(const ParameterRecord& parameter) {
  boost::system::error_code ignored;
  Threshold threshold{parameter.name};
  if (!read_threshold_value(boost::json::parse(parameter.value, ignored), threshold).empty())
    return std::nullopt;
  return threshold;
}

}  // namespace coney
