#include "broker/protocols/stream/subscription_options.h"

#include "broker/protocols/stream/stream_lookup.h"

namespace coney::stream_protocol {

std::optional<SubscriptionOptions> SubscriptionOptions::of(const Properties& properties) {
  constexpr std::size_t kBytesOfProperty = 16;
  SubscriptionOptions options;
  std::size_t bytes = 0;
  for (const auto& [key, value] : properties) {
    bytes += kBytesOfProperty + key.size() + value.size();
    if (bytes > kMostBytes) return std::nullopt;
    if (key.starts_with("filter.")) options.filter.values.emplace_back(value);
  }
  options.filter.match_unfiltered = find_property(properties, "match-unfiltered") == "true";
  const std::string_view name = find_property(properties, "name").value_or("");
  if (name.size() > kLongestReference) return std::nullopt;
  if (find_property(properties, "single-active-consumer") != "true") return options;
  if (name.empty()) return std::nullopt;
  options.group = name;
  options.super_stream = find_property(properties, "super-stream");
  return options;
}

amqp::Table table_of(const Properties& properties) {
  amqp::Table table;
  for (const auto& [key, value] : properties) {
    if (key.size() <= UINT8_MAX && amqp::is_utf8(key))
      table.append(std::string(key), amqp::Value::text(value));
  }
  table.canonicalize();
  return table;
}

}  // namespace coney::stream_protocol
