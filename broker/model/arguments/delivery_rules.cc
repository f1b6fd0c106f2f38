#include "broker/model/arguments/delivery_rules.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <cmath>

namespace coney {

std::optional<std::string> parse_header_name(const amqp::Value& value) {
  const std::string* name = value.as_string();
  return name && !name->empty() && name->size() <= UINT8_MAX ? std::optional(*name) : std::nullopt;
}

std::optional<GroupBy> parse_group_by(const amqp::Value& value) {
  using List = amqp::PropertyList;
  // The group-id of AMQP 1.0 is the app_id of the other protocols.
  constexpr std::pair<std::string_view, decltype(GroupBy::property)> kProperties[] = {
      {"app_id", &List::app_id},
      {"content_encoding", &List::content_encoding},
      {"content_type", &List::content_type},
      {"correlation_id", &List::correlation_id},
      {"group_id", &List::app_id},
      {"message_id", &List::message_id},
      {"reply_to", &List::reply_to},
      {"type", &List::type},
      {"user_id", &List::user_id}};
  const std::string* text = value.as_string();
  if (!text) return std::nullopt;
  if (*text == "routing-key") return GroupBy{};
  std::string name = text->substr(text->find(':') + 1);
  if (text->starts_with("header:") && parse_header_name(amqp::Value::text(name)))
    return GroupBy{.header = name};
  std::ranges::replace(name, '-', '_');
  for (const auto& [known, property] : kProperties) {
    if (text->starts_with("property:") && name == known) return GroupBy{.property = property};
  }
  return std::nullopt;
}

std::optional<std::int64_t> parse_group_limit(const amqp::Value& value) {
  const std::optional<std::int64_t> limit = value.as_integer();
  return limit > 0 || limit == -1 ? limit : std::nullopt;
}

std::optional<std::uint64_t> parse_delivery_rate(const amqp::Value& value) {
  const std::string* text = value.as_string();
  if (!text) return std::nullopt;
  double count = 0;
  const char* const end = text->data() + text->size();
  const std::string_view unit(
      std::from_chars(text->data(), end, count, std::chars_format::fixed).ptr, end);
  const double seconds = unit == "/s" ? 1 : unit == "/m" ? 60 : unit == "/h" ? 3600 : 0;
  const double interval = count > 0 ? seconds * 1e9 / count : 0;
  if (interval < 100 || interval > 3600e12) return std::nullopt;
  return static_cast<std::uint64_t>(std::ceil(interval));
}

std::optional<double> parse_retry_multiplier(const amqp::Value& value) {
  const double* const real = std::get_if<double>(&value.data);
  const double factor = real ? *real : static_cast<double>(value.as_integer().value_or(0));
  return factor >= 1 && factor <= 1000 ? std::optional(factor) : std::nullopt;
}

std::optional<std::string> check_rule_combination(const amqp::Table& table,
                                                  std::string_view prefix) {
  constexpr std::pair<std::string_view, std::string_view> kNeeds[] = {
      {"group-max-unacked", "group-by"}, {"delayed-retry-multiplier", "delayed-retry-min"}};
  const auto has = [&](std::string_view key) {
    return table.find(std::string(prefix).append(key));
  };
  for (const auto& [key, needed] : kNeeds) {
    if (has(key) && !has(needed))
      return fmt::format("{0}{1} is required when {0}{2} is set", prefix, needed, key);
  }
  return std::nullopt;
}

std::optional<std::string> find_rule_key(const amqp::Table& table, std::string_view prefix,
                                         bool is_for_classic_queues) {
  constexpr std::string_view kRuleKeys[] = {"group-by", "group-max-unacked", "delivery-rate",
                                            "delivery-time-header", "delayed-retry-multiplier"};
  for (const auto& [name, value] : table) {
    if (!name.starts_with(prefix)) continue;
    const std::string_view key = std::string_view(name).substr(prefix.size());
    if (std::ranges::count(kRuleKeys, key) != 0 ||
        (is_for_classic_queues && key.starts_with("delayed-retry-")))
      return name;
  }
  return std::nullopt;
}

}  // namespace coney
