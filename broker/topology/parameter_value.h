#pragma once
// Checks the keys and values in a runtime parameter. Errors have RabbitMQ's texts and order, one
// per line.

#include <boost/json/fwd.hpp>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>

namespace coney {

struct ValueKey {
  enum class Takes : std::uint8_t {
    kAny,
    kNumber,
    kInteger,
    kText,
    kQueueName,
    kBoolean,
    kChoice,              // one of `choices`
    kUri,                 // an AMQP URI, or a list of them
    kDeleteAfter,         // a number, "never" or "queue-length"
    kDeleteAfterOrNever,  // the same without "queue-length"
    kSeconds,
    kQueueArguments,
    kProperties,  // message properties
    kConsumerArguments,
    kOwner,  // the queue or exchange that an internal shovel belongs to
    kTexts,  // an object whose values are strings
  };
  std::string_view name;
  Takes takes = Takes::kAny;
  bool needed = false;
  std::span<const std::string_view> choices{};
};

// `name` is the name of the parameter, or the key that contains the object.
std::string check_object(const boost::json::object& object, std::span<const ValueKey> keys,
                         std::string_view name);

}  // namespace coney
