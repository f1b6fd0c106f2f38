#pragma once
// What exchange types may look at when a message is routed. Views live as long as the call.

#include <span>
#include <string_view>

#include "amqp/properties.h"
#include "broker/model/arguments/queue_purpose.h"

namespace coney {

struct RoutedMessage {
  std::span<const std::string_view> keys;          // the routing key, then those of CC and BCC
  std::string_view headers;                        // encoded table without its length
  const amqp::PropertyList* properties = nullptr;  // null: none of them is set
  // It comes out of this queue of the exchange, and has passed those in front of it.
  QueuePurpose passed = QueuePurpose::kClients;
  // A name whose levels are separated by slashes, if the routing key cannot express it: it has dots
  // within a level, or the key is only its beginning.
  std::string_view path{};
};

}  // namespace coney
