#pragma once
// Exchange type "x-delayed-message": it routes as the type of its argument x-delayed-type does. The
// waiting is done in its queue (broker/model/arguments/queue_purpose.h).

#include "broker/model/exchange/exchange_type.h"

namespace coney {

inline constexpr std::string_view kDelayedType = "x-delayed-message";

// Null: the arguments name none that it can route by.
const ExchangeType* delayed_type_of(const amqp::Table& exchange_arguments);
// REQUIRES: they have passed the check.
std::unique_ptr<BindingIndex> make_delayed_index(const amqp::Table& exchange_arguments);
std::optional<ArgumentFault> check_delayed_declare(const amqp::Table& exchange_arguments);

}  // namespace coney
