#include "broker/model/exchange/deduplication_exchange.h"

#include <charconv>

#include "broker/model/arguments/deduplication.h"

namespace coney {
namespace {

// The plugin takes numbers as text too, which is how forms and some clients send them.
amqp::Table normalized(amqp::Table arguments) {
  arguments.set("x-message-deduplication", amqp::Value::boolean(true));
  for (const char* key : {"x-cache-size", "x-cache-ttl"}) {
    const amqp::Value* value = arguments.find(key);
    if (value == nullptr || !value->as_string()) continue;
    const std::string_view text = *value->as_string();
    std::int64_t number = 0;
    const auto [end, error] = std::from_chars(text.begin(), text.end(), number);
    if (error == std::errc{} && end == text.end()) arguments.set(key, amqp::Value::int64(number));
  }
  return arguments;
}

bool has_persistence(const amqp::Table& arguments, std::string_view kind) {
  const amqp::Value* value = arguments.find("x-cache-persistence");
  return value != nullptr && value->as_string() && *value->as_string() == kind;
}

}  // namespace

amqp::Table deduplication_arguments_of(const ExchangeRecord& exchange) {
  return exchange.type == kDeduplicationType ? normalized(exchange.arguments) : exchange.arguments;
}

std::optional<ArgumentFault> check_deduplication_declare(const amqp::Table& exchange_arguments) {
  const std::string resource = "an exchange of type '" + std::string(kDeduplicationType) + "'";
  if (exchange_arguments.find("x-cache-size") == nullptr) {
    return precondition_failed("missing arg 'x-cache-size' for " + resource);
  }
  if (exchange_arguments.find("x-cache-persistence") != nullptr &&
      !has_persistence(exchange_arguments, "memory") &&
      !asks_for_cache_on_disk(exchange_arguments)) {
    return bad_argument("invalid arg 'x-cache-persistence' for " + resource +
                        ": expected 'memory' or 'disk'");
  }
  return check_deduplication(normalized(exchange_arguments), resource);
}

bool asks_for_cache_on_disk(const amqp::Table& exchange_arguments) {
  return has_persistence(exchange_arguments, "disk");
}

}  // namespace coney
