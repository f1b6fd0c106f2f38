#pragma once
// The exchange types: one row each in exchange_type.cc, which is where a new one is added.

#include <memory>
#include <optional>
#include <span>
#include <string_view>

#include "amqp/table.h"
#include "broker/model/arguments/argument_fault.h"
#include "broker/model/exchange/binding_index.h"
#include "persistence/definitions/records.h"

namespace coney {

// What a type may look at when something is bound to an exchange of it.
struct BindingCheck {
  std::string_view routing_key;
  const amqp::Table& arguments;
  std::string_view destination_queue_type;  // "classic", "quorum", "stream"; empty: an exchange
};

struct ExchangeType {
  std::string_view name;
  std::unique_ptr<BindingIndex> (*make_index)(const amqp::Table& exchange_arguments);
  // Null: everything is allowed.
  std::optional<ArgumentFault> (*check_declare)(const amqp::Table& exchange_arguments) = nullptr;
  std::optional<ArgumentFault> (*check_binding)(const BindingCheck& binding) = nullptr;
  std::uint64_t since_version = 0;  // The cluster version from which all nodes know the type.
};

std::span<const ExchangeType> exchange_types();
// Null when there is no such type.
const ExchangeType* find_exchange_type(std::string_view name);
// The one that its bindings are for.
const ExchangeType* routing_type_of(const ExchangeRecord& exchange);

// The answer to a declare whose type find_exchange_type() does not know: "invalid exchange type
// 'x'" for words that RabbitMQ's runtime happens to know, "unknown exchange type 'x'" for others.
ArgumentFault unknown_exchange_type(std::string_view name);

// The type's own checks; what a declare of a new exchange, or a new binding, answers.
std::optional<ArgumentFault> check_exchange_declare(const ExchangeType& type,
                                                    const amqp::Table& exchange_arguments);
std::optional<ArgumentFault> check_binding(const ExchangeType& type, const BindingCheck& binding);

}  // namespace coney
