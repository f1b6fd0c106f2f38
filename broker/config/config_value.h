#pragma once
// From the text of a setting to a typed value. Pure functions without I/O; any thread. What is
// accepted and the words that tell a user so live here side by side, and both read the same fields
// of the table row.

#include <boost/system/result.hpp>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/config/config.h"

namespace coney {

enum class ValueType : uint8_t {
  kBoolean,   // true, false (on and off are taken too)
  kInteger,   // within the row's bounds
  kBytes,     // a number, also with a unit in which k, kB and KiB are 1024
  kResource,  // likewise for memory and disk, where k and kB are 1000
  kDuration,  // milliseconds, also with units: 1h30m
  kReal,      // within the row's bounds
  kText,      // anything but nothing
  kChoice,    // one of the row's choices
  kPattern,   // a regular expression
  kAddress,   // a literal IPv4 or IPv6 address
  kListener,  // port, address:port
  kNetworks,  // a comma separated list of addresses and address/bits
  kLogLevel,  // one of log::kLevelNames
};

// What a row of the table allows beyond its type.
struct ValueRules {
  ValueType type = ValueType::kText;
  int64_t minimum = 0;
  int64_t maximum = INT64_MAX;
  bool zero = false;              // 0 is allowed below the minimum
  bool infinity = false;          // "infinity" is allowed
  bool unlimited = false;         // With `infinity`: "unlimited" means the same.
  bool none = false;              // "none" is allowed, of which only the text is set
  bool may_be_empty = false;      // Of a text.
  std::string_view choices = {};  // "a|b|c"
};

// The field that belongs to the type is set; `infinite` stands instead of any of them.
struct Value {
  bool boolean = false;
  bool infinite = false;
  int64_t integer = 0;  // kInteger, kBytes, kResource, kDuration
  double real = 0;
  std::string text = {};              // always the text as given
  size_t choice = 0;                  // position in the choices, or the log::Level
  std::vector<uint8_t> address = {};  // 4 or 16 bytes
  Listener listener = {};
  std::vector<Network> networks = {};
};

// No value: the text is not accepted.
std::optional<Value> parse_value(const ValueRules& rules, std::string_view text);

// "an integer from 0 to 65535": what parse_value() accepts, to follow "expected".
std::string accepted_values(const ValueRules& rules);

}  // namespace coney
