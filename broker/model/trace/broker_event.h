#pragma once
// Something that has happened in the broker, as RabbitMQ's event exchange tells of it: a routing
// key and headers. Pure.

#include <concepts>
#include <string>
#include <string_view>
#include <vector>

#include "amqp/table.h"
#include "broker/model/message/message.h"

namespace coney {

inline constexpr std::string_view kEventExchange = "amq.rabbitmq.event";
// Who has done what no user has asked for.
inline constexpr std::string_view kInternalUser = "rmq-internal";

// A header, written as {"name", value}.
struct EventField {
  EventField(const char* name, amqp::Value any) : key(name), value(std::move(any)) {}
  EventField(const char* name, std::string_view text) : EventField(name, amqp::Value::text(text)) {}
  EventField(const char* name, const std::vector<std::string>& texts);
  template <std::integral T>
  EventField(const char* name, T number)
      : EventField(name, std::same_as<T, bool>
                             ? amqp::Value::boolean(number != 0)
                             : amqp::Value::int64(static_cast<std::int64_t>(number))) {}

  const char* key;
  amqp::Value value;
};
using EventFields = std::initializer_list<EventField>;
// `table` with these, too.
amqp::Table with_fields(EventFields fields, amqp::Table table = {});
// Each as an Erlang term.
std::vector<std::string> argument_terms(const amqp::Table& arguments);

struct BrokerEvent {
  std::string key;  // "queue.created"
  amqp::Table headers;

  // `now`: milliseconds since 1970.
  MessageRef message(std::uint64_t now) const;
  // The form of `event_exchange.protocol = amqp_1_0`, whose fields are message annotations. Without
  // `has_trailer` the message is one of 0-9-1 with those headers, which older nodes may be given.
  MessageRef amqp10_message(std::uint64_t now, bool has_trailer) const;
};

}  // namespace coney
