#include "broker/config/config_value.h"

#include <arpa/inet.h>
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>

#include "broker/base/pattern/pattern.h"
#include "broker/config/plain_text.h"

namespace coney {
namespace {

// Without the B at its end, which counts only between "k" and "kB".
struct Unit {
  std::string_view name;
  std::uint64_t binary;
  std::uint64_t decimal;
};
constexpr std::array<Unit, 6> kUnits = {{{"", 1, 1},
                                         {"k", 1ull << 10, 1'000},
                                         {"m", 1ull << 20, 1'000'000},
                                         {"g", 1ull << 30, 1'000'000'000},
                                         {"t", 1ull << 40, 1'000'000'000'000},
                                         {"p", 1ull << 50, 1'000'000'000'000'000}}};

bool parse_number(std::string_view text, int64_t& number) {
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  return error == std::errc() && end == text.data() + text.size();
}

// RabbitMQ has two readers of sizes: that of frames and queues counts in 1024, that of memory and
// disk in 1000 but for Ki, KiB and their like. Either takes both cases.
bool parse_bytes(std::string_view text, bool decimal, int64_t& bytes) {
  std::string unit = lower_case(text);
  const size_t digits = std::min(unit.find_first_not_of("0123456789"), unit.size());
  int64_t count = 0;
  if (!parse_number(text.substr(0, digits), count)) return false;
  unit.erase(0, digits);
  if (unit.size() > 1 && unit.back() == 'b') unit.pop_back();
  if (unit.size() > 1 && unit.back() == 'i') {
    unit.pop_back();
    decimal = false;
  }
  const auto found = std::ranges::find(kUnits, unit, &Unit::name);
  if (found == kUnits.end()) return false;
  const std::uint64_t factor = decimal ? found->decimal : found->binary;
  return !__builtin_mul_overflow(count, static_cast<int64_t>(factor), &bytes);
}

// "1500", "90m", "1h30m", "500ms".
bool parse_duration(std::string_view text, int64_t& milliseconds) {
  constexpr std::array<std::pair<std::string_view, int64_t>, 7> kTimes = {{{"ms", 1},
                                                                           {"s", 1'000},
                                                                           {"m", 60'000},
                                                                           {"h", 3'600'000},
                                                                           {"d", 86'400'000},
                                                                           {"w", 604'800'000},
                                                                           {"f", 1'209'600'000}}};
  if (parse_number(text, milliseconds)) return true;
  const std::string lower = lower_case(text);
  std::string_view left = lower;
  for (milliseconds = 0; !left.empty();) {
    const size_t digits = std::min(left.find_first_not_of("0123456789"), left.size());
    const size_t end = std::min(left.find_first_of("0123456789", digits), left.size());
    const std::string_view unit = left.substr(digits, end - digits);
    const auto found =
        std::ranges::find(kTimes, unit, &std::pair<std::string_view, int64_t>::first);
    int64_t part = 0;
    if (found == kTimes.end() || !parse_number(left.substr(0, digits), part) ||
        __builtin_mul_overflow(part, found->second, &part) ||
        __builtin_add_overflow(milliseconds, part, &milliseconds)) {
      return false;
    }
    left.remove_prefix(end);
  }
  return !text.empty();
}

bool parse_boolean(std::string_view written, bool& value) {
  const std::string text = lower_case(written);
  value = text == "true" || text == "on";
  return value || text == "false" || text == "off";
}

bool parse_real(std::string_view text, double& value) {
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  return error == std::errc() && end == text.data() + text.size() && std::isfinite(value);
}

// Lager's spellings, which rabbitmq.conf still takes: each lets debug messages through.
bool parse_level(std::string_view text, size_t& level) {
  for (const std::string_view old : {"=debug", "!=info", "<=notice", "<warning"}) {
    if (text == old) text = log::name(log::Level::kDebug);
  }
  level = static_cast<size_t>(std::ranges::find(log::kLevelNames, text) - log::kLevelNames.begin());
  return level < log::kLevelNames.size();
}

bool find_choice(std::string_view choices, std::string_view text, size_t& position) {
  for (position = 0; !choices.empty(); ++position) {
    const size_t bar = std::min(choices.find('|'), choices.size());
    if (choices.substr(0, bar) == text) return true;
    choices.remove_prefix(std::min(bar + 1, choices.size()));
  }
  return false;
}

bool parse_address(const std::string& text, std::vector<uint8_t>& address) {
  std::array<uint8_t, 16> bytes{};
  if (inet_pton(AF_INET, text.c_str(), bytes.data()) == 1) {
    address.assign(bytes.begin(), bytes.begin() + 4);
    return true;
  }
  if (inet_pton(AF_INET6, text.c_str(), bytes.data()) == 1) {
    address.assign(bytes.begin(), bytes.end());
    return true;
  }
  return false;
}

// A port; address:port; [address]:port. An IPv6 address without brackets ends at the last colon.
bool parse_listener(std::string_view text, Listener& listener) {
  const size_t colon = text.rfind(':');
  int64_t port = 0;
  const std::string_view port_text = colon == text.npos ? text : text.substr(colon + 1);
  if (!parse_number(port_text, port) || port < 1 || port > 65'535) return false;
  listener.port = static_cast<uint16_t>(port);
  if (colon == text.npos) return true;
  std::string_view host = text.substr(0, colon);
  if (host.size() > 2 && host.front() == '[' && host.back() == ']') {
    host = host.substr(1, host.size() - 2);
  }
  listener.host = host == "localhost" ? "127.0.0.1" : std::string(host);
  std::vector<uint8_t> address;
  return parse_address(listener.host, address);
}

bool parse_network(std::string_view text, Network& network) {
  const size_t slash = text.find('/');
  if (!parse_address(std::string(text.substr(0, slash)), network.address)) return false;
  const int64_t longest = static_cast<int64_t>(network.address.size()) * 8;
  int64_t bits = longest;
  if (slash != text.npos && !parse_number(text.substr(slash + 1), bits)) return false;
  network.prefix_bits = static_cast<int>(bits);
  return bits >= 0 && bits <= longest;
}

bool parse_networks(std::string_view text, std::vector<Network>& networks) {
  if (text == "none") return true;
  while (true) {
    const size_t comma = text.find(',');
    if (!parse_network(trimmed(text.substr(0, comma)), networks.emplace_back())) return false;
    if (comma == text.npos) return true;
    text.remove_prefix(comma + 1);
  }
}

bool within_bounds(const ValueRules& rules, int64_t number) {
  return (rules.zero && number == 0) || (number >= rules.minimum && number <= rules.maximum);
}

bool parse_typed(const ValueRules& rules, std::string_view text, Value& value) {
  switch (rules.type) {
    case ValueType::kBoolean:
      return parse_boolean(text, value.boolean);
    case ValueType::kInteger:
      return parse_number(text, value.integer) && within_bounds(rules, value.integer);
    case ValueType::kBytes:
    case ValueType::kResource:
      return parse_bytes(text, rules.type == ValueType::kResource, value.integer) &&
             within_bounds(rules, value.integer);
    case ValueType::kDuration:
      return parse_duration(text, value.integer) && within_bounds(rules, value.integer);
    case ValueType::kReal:
      return parse_real(text, value.real) && value.real >= static_cast<double>(rules.minimum) &&
             value.real <= static_cast<double>(rules.maximum);
    case ValueType::kText:
      return !text.empty() || rules.may_be_empty;
    case ValueType::kChoice:
      return find_choice(rules.choices, text, value.choice);
    case ValueType::kPattern:
      return Pattern::compile(text).has_value();
    case ValueType::kAddress:
      return parse_address(std::string(text), value.address);
    case ValueType::kListener:
      return parse_listener(text, value.listener);
    case ValueType::kNetworks:
      return parse_networks(text, value.networks);
    case ValueType::kLogLevel:
      return parse_level(text, value.choice);
  }
  return false;
}

std::string bounds(const ValueRules& rules) {
  if (rules.maximum != INT64_MAX) return fmt::format("from {} to {}", rules.minimum, rules.maximum);
  return fmt::format("of at least {}", rules.minimum);
}

std::string join_choices(std::string_view choices) {
  if (choices.empty()) return "nothing";
  std::string joined;
  for (const char c : choices) joined += c == '|' ? ", " : std::string(1, c);
  const size_t last = joined.rfind(", ");
  return last == joined.npos ? joined : joined.replace(last, 2, " or ");
}

std::string describe_type(const ValueRules& rules) {
  switch (rules.type) {
    case ValueType::kBoolean:
      return "true or false";
    case ValueType::kInteger:
      return "an integer " + bounds(rules);
    case ValueType::kBytes:
      return "a number of bytes " + bounds(rules) +
             ", optionally with a unit: kB, MB, GB (powers of 1024)";
    case ValueType::kResource:
      return "a number of bytes " + bounds(rules) +
             ", optionally with a unit: kB, MB, GB, TB (powers of 1000), KiB, MiB, GiB, TiB "
             "(powers of 1024)";
    case ValueType::kDuration:
      return "a number of milliseconds " + bounds(rules) + ", or a time such as 30s or 1h30m";
    case ValueType::kReal:
      return "a number " + bounds(rules);
    case ValueType::kText:
      return "a string";
    case ValueType::kChoice:
      return join_choices(rules.choices);
    case ValueType::kPattern:
      return "a regular expression";
    case ValueType::kAddress:
      return "a literal IP address such as 127.0.0.1 or ::1";
    case ValueType::kListener:
      return "a port, or a literal IP address and port such as 127.0.0.1:5672 or [::1]:5672";
    case ValueType::kNetworks:
      return "a comma separated list of networks such as 10.0.0.0/8, ::1, or none";
    case ValueType::kLogLevel:
      return "debug, info, notice, warning, error, critical, alert, emergency or none";
  }
  return {};
}

}  // namespace

std::optional<Value> parse_value(const ValueRules& rules, std::string_view text) {
  Value value;
  value.text = text;
  value.infinite =
      (rules.infinity && text == "infinity") || (rules.unlimited && text == "unlimited");
  const bool none = rules.none && text == "none";
  if (value.infinite || none || parse_typed(rules, text, value)) return value;
  return std::nullopt;
}

std::string accepted_values(const ValueRules& rules) {
  std::string text = describe_type(rules);
  if (rules.zero) text = "0 or " + text;
  if (rules.infinity) text += rules.unlimited ? ", or unlimited" : ", or infinity";
  if (rules.none) text += ", or none";
  return text;
}

}  // namespace coney
