#pragma once
// Reads the JSON that watches have made.

#include <boost/json.hpp>
#include <string_view>

namespace coney::management::watch {

// Is empty if there is no such text.
inline std::string_view text_at(const boost::json::object& object, std::string_view key) {
  const boost::json::value* value = object.if_contains(key);
  return value && value->is_string() ? std::string_view(value->get_string()) : "";
}

}  // namespace coney::management::watch
