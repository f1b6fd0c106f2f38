#pragma once
// The keys that the value of a runtime parameter may have and what may stand there; faults in
// RabbitMQ's texts and order, a line each.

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
    kUri,                 // of AMQP, or a list of them
    kDeleteAfter,         // a number, "never" or "queue-length"
    kDeleteAfterOrNever,  // the same without "queue-length"
    kSeconds,
    kQueueArguments,
    kProperties,  // of a message
    kConsumerArguments,
    kOwner,  // the queue or exchange that an internal shovel belongs to
    kTexts,  // an object of them
  };
  std::string_view name;
  Takes takes = Takes::kAny;
  bool needed = false;
  std::span<const std::string_view> choices{};
};

// `name` is that of the parameter, or of the key that the object stands under.
std::string check_object(const boost::json::object& object, std::span<const ValueKey> keys,
                         std::string_view name);

}  // namespace coney
