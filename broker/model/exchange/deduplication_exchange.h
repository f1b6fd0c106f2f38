#pragma once
// The exchange type "x-message-deduplication" of RabbitMQ's plugin: a fanout that drops what it has
// seen. Its cache is in its queue (broker/model/arguments/queue_purpose.h).

#include "broker/model/exchange/exchange_type.h"

namespace coney {

inline constexpr std::string_view kDeduplicationType = "x-message-deduplication";

// Returns the exchange's arguments in the form that deduplication_of() reads.
amqp::Table deduplication_arguments_of(const ExchangeRecord& exchange);
std::optional<ArgumentFault> check_deduplication_declare(const amqp::Table& exchange_arguments);
// The plugin can keep the cache on disk. Coney has it in the memory of up to three nodes.
bool asks_for_cache_on_disk(const amqp::Table& exchange_arguments);

}  // namespace coney
