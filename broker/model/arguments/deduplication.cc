#include "broker/model/arguments/deduplication.h"

#include "broker/model/arguments/value_check.h"

namespace coney {
namespace {

std::optional<std::int64_t> positive_up_to(const amqp::Value* value, std::int64_t most) {
  const auto number = value ? value->as_integer() : std::nullopt;
  return number > 0 && number <= most ? number : std::nullopt;
}

}  // namespace

std::optional<Deduplication> deduplication_of(const amqp::Table& arguments) {
  const amqp::Value* on = arguments.find("x-message-deduplication");
  if (!on || on->as_bool() != true) return std::nullopt;
  Deduplication rules;
  const amqp::Value* header = arguments.find("x-deduplication-header");
  if (header && header->as_string()) rules.header = *header->as_string();
  rules.cache_size = positive_up_to(arguments.find("x-cache-size"), Deduplication::kLargestCache)
                         .value_or(rules.cache_size);
  rules.cache_ttl = positive_up_to(arguments.find("x-cache-ttl"), kMaxMilliseconds);
  return rules;
}

std::optional<ArgumentFault> check_deduplication(const amqp::Table& arguments,
                                                 const std::string& resource) {
  if (!deduplication_of(arguments)) return std::nullopt;
  const auto invalid = [&resource](const std::string& key, const std::string& expected) {
    return bad_argument("invalid arg '" + key + "' for " + resource + ": expected " + expected);
  };
  const amqp::Value* header = arguments.find("x-deduplication-header");
  if (header && !header->as_string()) return invalid("x-deduplication-header", "a string");
  using Limit = std::pair<const char*, std::int64_t>;
  for (const auto& [key, most] : {Limit{"x-cache-size", Deduplication::kLargestCache},
                                  Limit{"x-cache-ttl", kMaxMilliseconds}}) {
    const amqp::Value* value = arguments.find(key);
    if (value && !positive_up_to(value, most))
      return invalid(key, "an integer from 1 to " + std::to_string(most));
  }
  return std::nullopt;
}

}  // namespace coney
