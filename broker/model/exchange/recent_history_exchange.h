#pragma once
// Exchange type "x-recent-history": a fanout whose last messages are given to whatever is bound
// later. They are kept in its queue (broker/model/arguments/queue_purpose.h).

#include "broker/model/exchange/exchange_type.h"

namespace coney {

inline constexpr std::string_view kRecentHistoryType = "x-recent-history";

// In messages.
amqp::Value history_length_of(const amqp::Table& exchange_arguments);
std::optional<ArgumentFault> check_recent_history_declare(const amqp::Table& exchange_arguments);

}  // namespace coney
