#include "broker/model/exchange/recent_history_exchange.h"

#include "broker/model/arguments/erlang_term.h"

namespace coney {

amqp::Value history_length_of(const amqp::Table& exchange_arguments) {
  const amqp::Value* length = exchange_arguments.find("x-recent-history-length");
  return length ? *length : amqp::Value::int64(20);
}

std::optional<ArgumentFault> check_recent_history_declare(const amqp::Table& exchange_arguments) {
  const amqp::Value length = history_length_of(exchange_arguments);
  if (length.as_integer() > 0) return std::nullopt;
  return precondition_failed("Invalid argument " + erlang_term(length) +
                             ", 'x-recent-history-length' must be a positive integer");
}

}  // namespace coney
