#pragma once
// Reads the filters in the source of an AMQP 1.0 link. Pure.

#include <cstdint>
#include <optional>
#include <string>

#include "amqp/table.h"
#include "protocols/amqp10/value.h"

namespace coney {

enum class FilteredSource : std::uint8_t { kQueue, kStream, kBrowser };

struct SourceFilters {
  // If this is set, the link is refused with amqp:not-implemented or, if the flag says so,
  // amqp:invalid-field.
  std::optional<std::string> refusal{};
  bool is_invalid = false;
  // An encoded map of the filters that are in force, for the answering attach. May be empty.
  std::string accepted{};
  amqp::Table arguments{};   // The x-stream-* arguments of basic.consume.
  std::string expression{};  // For MessageFilter::make(). It is empty if all messages are wanted.
  std::string left_out{};    // For the log: which filters are not in force, and why.
};

// `filters` is a well-formed map, or null.
SourceFilters read_source_filters(const amqp10::Value& filters, FilteredSource source);

}  // namespace coney
