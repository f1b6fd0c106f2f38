#pragma once
// Chooses messages by their header, properties and application properties, as a consumer of AMQP
// 1.0 sees them. Pure; one object is used by one thread.

#include <cstdint>
#include <memory>
#include <string_view>

#include "broker/model/message/message.h"

namespace coney {

class MessageFilter {
 public:
  // `expression` is SourceFilters::expression, which may have come from another node. Returns null
  // if it is malformed.
  static std::unique_ptr<MessageFilter> make(std::string_view expression);
  virtual ~MessageFilter() = default;

  // `now` is in milliseconds since 1970. Adds to `work` about one for each nanosecond that the call
  // has cost, which depends only on the filter and the message. One call has a limit of its own.
  virtual bool matches(const Message& message, std::uint64_t now, std::uint64_t& work) = 0;
};

}  // namespace coney
