#include "broker/model/exchange/exchange_type.h"

#include <algorithm>
#include <string>

#include "broker/model/exchange/consistent_hash_exchange.h"
#include "broker/model/exchange/deduplication_exchange.h"
#include "broker/model/exchange/delayed_exchange.h"
#include "broker/model/exchange/direct_exchange.h"
#include "broker/model/exchange/fanout_exchange.h"
#include "broker/model/exchange/federation_exchange.h"
#include "broker/model/exchange/headers_exchange.h"
#include "broker/model/exchange/modulus_hash_exchange.h"
#include "broker/model/exchange/random_exchange.h"
#include "broker/model/exchange/recent_history_exchange.h"
#include "broker/model/exchange/regex_exchange.h"
#include "broker/model/exchange/topic_exchange.h"

namespace coney {
namespace {

std::optional<ArgumentFault> check_headers_binding(const BindingCheck& binding) {
  return HeadersExchange::check_arguments(binding.arguments);
}

constexpr ExchangeType kTypes[] = {
    {"direct", DirectExchange::make},
    {"fanout", FanoutExchange::make},
    {"topic", TopicExchange::make},
    {"headers", HeadersExchange::make, nullptr, check_headers_binding},
    {"x-consistent-hash", ConsistentHashExchange::make, check_consistent_hash_declare,
     check_consistent_hash_binding},
    {"x-modulus-hash", ModulusHashExchange::make},
    {"x-random", RandomExchange::make},
    {"x-local-random", RandomExchange::make, nullptr, check_local_random_binding},
    {"x-regex", RegexExchange::make, nullptr, check_regex_binding},
    {"x-federation-upstream", make_federation_index, check_federation_declare},
    {kDelayedType, make_delayed_index, check_delayed_declare},
    {kRecentHistoryType, FanoutExchange::make, check_recent_history_declare},
    {.name = kDeduplicationType,
     .make_index = FanoutExchange::make,
     .check_declare = check_deduplication_declare,
     .since_version = 4},
};

// RabbitMQ says "invalid" instead of "unknown" when the name is an atom of its runtime. These are.
constexpr std::string_view kInvalidTypes[] = {"", "foo", "x-jms-topic"};

}  // namespace

std::span<const ExchangeType> exchange_types() {
  return kTypes;
}

const ExchangeType* find_exchange_type(std::string_view name) {
  for (const ExchangeType& type : kTypes) {
    if (type.name == name) return &type;
  }
  return nullptr;
}

const ExchangeType* routing_type_of(const ExchangeRecord& exchange) {
  return exchange.type == kDelayedType ? delayed_type_of(exchange.arguments)
                                       : find_exchange_type(exchange.type);
}

ArgumentFault unknown_exchange_type(std::string_view name) {
  bool invalid = std::ranges::find(kInvalidTypes, name) != std::end(kInvalidTypes);
  return precondition_failed((invalid ? "invalid exchange type '" : "unknown exchange type '") +
                             std::string(name) + "'");
}

std::optional<ArgumentFault> check_exchange_declare(const ExchangeType& type,
                                                    const amqp::Table& exchange_arguments) {
  return type.check_declare ? type.check_declare(exchange_arguments) : std::nullopt;
}

std::optional<ArgumentFault> check_binding(const ExchangeType& type, const BindingCheck& binding) {
  return type.check_binding ? type.check_binding(binding) : std::nullopt;
}

}  // namespace coney
