// The settings that decide which message a queue delivers next and when, and their notation. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "amqp/properties.h"
#include "amqp/table.h"

namespace coney {

// Without a header and a property, the key is the routing key.
struct GroupBy {
  std::string header{};
  std::optional<std::string_view> amqp::PropertyList::* property = nullptr;
  bool operator==(const GroupBy&) const = default;
};

// With these, a queue passes over messages.
struct OrderRules {
  std::optional<GroupBy> group_by{};
  std::int64_t group_max_unacked = 1;  // -1 is no limit.
  std::string time_header{};

  bool are_set() const { return group_by || !time_header.empty(); }
  bool operator==(const OrderRules&) const = default;
};

// Each of these returns nullopt for a value that its key does not take.
std::optional<GroupBy> parse_group_by(const amqp::Value& value);
std::optional<std::int64_t> parse_group_limit(const amqp::Value& value);
std::optional<std::string> parse_header_name(const amqp::Value& value);
// Returns the nanoseconds between two deliveries.
std::optional<std::uint64_t> parse_delivery_rate(const amqp::Value& value);
std::optional<double> parse_retry_multiplier(const amqp::Value& value);

// These follow a refused value.
namespace complaint {
inline constexpr std::string_view kGroupBy =
    " is not a valid group key. Must be routing-key, header:NAME or property:NAME, with one of the "
    "properties app_id, content_encoding, content_type, correlation_id, group_id, message_id, "
    "reply_to, type and user_id";
inline constexpr std::string_view kGroupLimit =
    " is not a valid limit for a group. Must be a positive integer, or -1 for none";
inline constexpr std::string_view kHeaderName = " is not a valid header name";
inline constexpr std::string_view kDeliveryRate =
    " is not a valid delivery rate. Must be like 20/s, 100/m or 2/h, from 0.001/h to 10000000/s";
inline constexpr std::string_view kRetryMultiplier =
    " is not a valid delayed retry multiplier. Must be a number from 1 to 1000";
}  // namespace complaint

// In both, `prefix` is "x-" for arguments, and empty for a policy's definition.
// Returns why a key has no effect together with the others.
std::optional<std::string> check_rule_combination(const amqp::Table& table,
                                                  std::string_view prefix);
// Returns a key that RabbitMQ and Coney 0.4.0 lack, if the table has one.
std::optional<std::string> find_rule_key(const amqp::Table& table, std::string_view prefix,
                                         bool is_for_classic_queues);

}  // namespace coney
