#include "broker/model/exchange/delayed_exchange.h"

#include "broker/model/exchange/recent_history_exchange.h"

namespace coney {

const ExchangeType* delayed_type_of(const amqp::Table& exchange_arguments) {
  const amqp::Value* value = exchange_arguments.find("x-delayed-type");
  const std::string* name = value ? value->as_string() : nullptr;
  if (!name || *name == kDelayedType || *name == kRecentHistoryType) return nullptr;
  return find_exchange_type(*name);
}

std::unique_ptr<BindingIndex> make_delayed_index(const amqp::Table& exchange_arguments) {
  return delayed_type_of(exchange_arguments)->make_index(exchange_arguments);
}

std::optional<ArgumentFault> check_delayed_declare(const amqp::Table& exchange_arguments) {
  if (const ExchangeType* type = delayed_type_of(exchange_arguments))
    return check_exchange_declare(*type, exchange_arguments);
  return precondition_failed(
      "Invalid argument, 'x-delayed-type' must be an existing exchange type");
}

}  // namespace coney
