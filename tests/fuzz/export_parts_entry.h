#pragma once
#include <string>
#include <string_view>

#include "persistence/backup/export_parts.h"
#include "tests/fuzz/check.h"

namespace coney::fuzz {

// Returns the parts up to the first malformed one, encoded again.
inline std::string reparsed_export(std::string_view input, std::size_t piece) {
  ExportParser parser;
  std::string again;
  for (std::size_t at = 0; at < input.size(); at += piece) {
    parser.feed(input.substr(at, piece));
    auto part = parser.next();
    for (; part && *part; part = parser.next()) append_export_part(**part, again);
    if (!part) break;
  }
  return again;
}

inline void export_parts(std::string_view input) {
  const std::string whole = reparsed_export(input, input.size());
  amqp::fuzz::check(reparsed_export(input, 3) == whole, "any split gives the same parts");
  amqp::fuzz::check(reparsed_export(whole, 64) == whole, "the parts can be written again");
}

}  // namespace coney::fuzz
