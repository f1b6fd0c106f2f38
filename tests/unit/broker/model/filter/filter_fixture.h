#pragma once
// Builds filters, and messages of AMQP 1.0 to apply them to. Values are passed around encoded.

#include <cstdint>
#include <initializer_list>
#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

#include "broker/config/protocol_config.h"
#include "broker/model/amqp10_message/published_sections.h"
#include "broker/model/filter/message_filter.h"
#include "broker/model/filter/source_filters.h"
#include "protocols/amqp10/sections.h"

namespace coney::filter_test {

using amqp10::Writer;
using Values = std::vector<std::string>;

// written(&Writer::int32, 5)
template <typename Parameter, typename Given>
std::string written(void (Writer::*write)(Parameter), const Given& value) {
  std::string out;
  Writer to(out);
  (to.*write)(static_cast<Parameter>(value));
  return out;
}
inline std::string text(std::string_view value) {
  return written(&Writer::string, value);
}
inline std::string symbol(std::string_view value) {
  return written(&Writer::symbol, value);
}
inline std::string number(std::int64_t value) {
  return written(&Writer::int64, value);
}
inline const std::string kNull(1, static_cast<char>(amqp10::code::kNull));

inline std::string compound(const Values& items, bool is_map) {
  std::string out;
  Writer to(out);
  const Writer::Mark mark = to.begin();
  for (const std::string& item : items) to.value(amqp10::Value::of(item));
  is_map ? to.end_map(mark) : to.end_list(mark);
  return out;
}
inline std::string map_of(const Values& keys_and_values) {
  return compound(keys_and_values, true);
}
inline std::string list_of(const Values& items) {
  return compound(items, false);
}
inline std::string described(std::string_view name, const std::string& value) {
  return '\0' + symbol(name) + value;
}
inline std::string described(std::uint64_t code, const std::string& value) {
  return '\0' + written(&Writer::uint64, code) + value;
}

inline MessageRef message_with(const Values& application_properties,
                               const amqp10::Properties& properties = {},
                               const amqp10::Header& header = {}) {
  const std::string payload = amqp10::encoded(header) + amqp10::encoded(properties) +
                              described(0x74, map_of(application_properties)) +
                              described(0x75, written(&Writer::binary, "body"));
  const Amqp10Config config;
  PublishedSections sections(config);
  if (const auto fault = sections.take(payload)) throw std::runtime_error(*fault);
  return sections.make("", "key");
}

inline SourceFilters read_set(const Values& names_and_filters,
                              FilteredSource source = FilteredSource::kStream) {
  return read_source_filters(amqp10::Value::of(map_of(names_and_filters)), source);
}
inline Values sql(std::string_view expression) {
  return {symbol("sql-filter"), described("amqp:sql-filter", text(expression))};
}
inline Values selector(std::string_view expression) {
  return {symbol("jms-selector"), described("apache.org:selector-filter:string", text(expression))};
}

inline constexpr std::uint64_t kNow = 1'700'000'000'000;

// Returns "match", "no match", "left out" or "refused".
inline std::string verdict(const Values& filters, const Message& message) {
  const SourceFilters read = read_set(filters);
  if (read.refusal) return "refused";
  if (!read.left_out.empty()) return "left out";
  std::uint64_t work = 0;
  return MessageFilter::make(read.expression)->matches(message, kNow, work) ? "match" : "no match";
}

}  // namespace coney::filter_test
