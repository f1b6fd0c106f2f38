#pragma once
// Writes a struct as JSON and reads it back by one list of field names, so that the writer and the
// reader cannot disagree. Pure. The struct declares the list like this:
//
//   static void fields(auto& self, const auto& field) { field("name", self.name); }
//
// A member is a bool, a number, a UTF-8 string, another such struct, or a vector or an optional of
// these. field() omits an empty optional, and field.or_null() writes it as null.

#include <algorithm>
#include <cstdint>
#include <optional>
#include <type_traits>

#include "mgmt-ui/base/body/row.h"

namespace coney::management {

template <typename Value>
boost::json::value value_by_fields(const Value& value);
// A missing field keeps its default, because a node of an older release may not send it.
template <typename Value>
Value read_fields(findings::Row row);

struct JsonFieldWriter {
  boost::json::object& to;

  void operator()(std::string_view name, const auto& value) const {
    to[name] = value_by_fields(value);
  }
  template <typename Value>
  void operator()(std::string_view name, const std::optional<Value>& value) const {
    if (value) (*this)(name, *value);
  }
  void or_null(std::string_view name, const auto& value) const {
    to[name] = value ? value_by_fields(*value) : boost::json::value();
  }
};

struct JsonFieldReader {
  findings::Row from;

  template <typename Value>
  void operator()(std::string_view name, Value& value) const {
    if (from[name].exists()) value = read_fields<Value>(from[name]);
  }
  template <typename Value>
  void operator()(std::string_view name, std::optional<Value>& value) const {
    if (from[name].exists()) value = read_fields<Value>(from[name]);
  }
  void or_null(std::string_view name, auto& value) const { (*this)(name, value); }
};

template <typename View>
void put_fields(const View& view, boost::json::object& to) {
  View::fields(view, JsonFieldWriter{to});
}

boost::json::object view_row(const auto& view) {
  boost::json::object row;
  put_fields(view, row);
  return row;
}

template <typename Value>
boost::json::value value_by_fields(const Value& value) {
  if constexpr (std::is_arithmetic_v<Value>) {
    return value;
  } else if constexpr (std::is_same_v<Value, std::string>) {
    return boost::json::string(value);
  } else if constexpr (requires { value.begin(); }) {
    boost::json::array items;
    for (const auto& item : value) items.push_back(value_by_fields(item));
    return items;
  } else {
    return view_row(value);
  }
}

template <typename Value>
Value read_fields(findings::Row row) {
  Value value{};
  if constexpr (std::is_same_v<Value, bool>) {
    value = row.is(true);
  } else if constexpr (std::is_integral_v<Value>) {
    constexpr double kMost = 9e18;  // Converting a number that is out of range is undefined.
    value = static_cast<Value>(static_cast<std::int64_t>(std::clamp(row.number(), -kMost, kMost)));
  } else if constexpr (std::is_same_v<Value, double>) {
    value = row.number();
  } else if constexpr (std::is_same_v<Value, std::string>) {
    value = row.text();
  } else if constexpr (requires { value.begin(); }) {
    for (const findings::Row& item : row.items())
      value.push_back(read_fields<typename Value::value_type>(item));
  } else {
    Value::fields(value, JsonFieldReader{row});
  }
  return value;
}

}  // namespace coney::management
