#pragma once
// Functions that make amqp::CanonicalTable easy to use in an assertion.

#include <string>
#include <string_view>

#include "amqp/canonical_table.h"

namespace amqp {

struct TableShape {
  bool canonical = true;
};

inline Result<TableShape> inspect_table(std::string_view bytes) {
  CanonicalTable table;
  if (const auto error = table.read(bytes)) return *error;
  return TableShape{table.is_unchanged()};
}

// Returns an empty text for a malformed table.
inline std::string canonical_table(std::string_view bytes) {
  CanonicalTable table;
  if (table.read(bytes)) return {};
  std::string canonical(table.size(), '\0');
  table.write(canonical.data());
  return canonical;
}

}  // namespace amqp
