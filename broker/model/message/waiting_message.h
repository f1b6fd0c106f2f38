#pragma once
// A message in the queue of an exchange that will pass it on. While it waits, headers of ours say
// until when, and for whom. Times are milliseconds since 1970. Pure.

#include <cstdint>
#include <optional>
#include <string>

#include "broker/model/arguments/queue_purpose.h"
#include "broker/model/message/message.h"

namespace coney {

// The header x-delay, a number or its digits; 0: the message is not to be delayed.
std::int64_t delay_in(std::string_view headers);

struct Wait {
  std::uint64_t until = 0;
  std::optional<std::string> queue;  // has not taken it; all others have it
};
Wait wait_of(const Message& waiting);

MessageRef begin_wait(const Message& message, QueuePurpose purpose, std::uint64_t now);
MessageRef wait_until(const Message& waiting, std::uint64_t until);
MessageRef wait_for_queue(const Message& waiting, std::string_view queue);
// As it was published. After a delay x-delay is negative, as RabbitMQ's plugin has it.
MessageRef end_wait(const Message& waiting, QueuePurpose purpose);

}  // namespace coney
