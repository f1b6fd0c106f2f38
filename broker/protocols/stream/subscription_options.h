#pragma once
// What the properties of a Subscribe ask for. Pure.

#include <optional>
#include <string>
#include <string_view>

#include "amqp/table.h"
#include "broker/model/arguments/stream_reading.h"
#include "protocols/limits.h"
#include "protocols/stream/commands.h"

namespace coney::stream_protocol {

// The views are into the properties.
struct SubscriptionOptions {
  // Of all properties. Each read takes the filter values to the stream.
  static constexpr std::size_t kMostBytes = limit::kSubscriptionProperties;

  StreamFilter filter;
  std::string_view group;  // Is empty unless the consumer is a single active one.
  std::optional<std::string_view> super_stream;

  // Returns nullopt if the properties are too large, the name is too long, or a single active
  // consumer has no name.
  static std::optional<SubscriptionOptions> of(const Properties& properties);
};

// Leaves out the properties whose keys a table cannot hold.
amqp::Table table_of(const Properties& properties);

}  // namespace coney::stream_protocol
