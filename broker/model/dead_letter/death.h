#pragma once
// A message that dies in a queue becomes another message: published to the dead letter exchange,
// with its deaths in the headers x-death, x-first-death-* and x-last-death-* as RabbitMQ writes
// them. Pure.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/model/dead_letter/death_reason.h"
#include "broker/model/message/message.h"

namespace coney {

// rejected, expired, maxlen, delivery_limit
std::string_view death_reason_name(DeathReason reason);

struct Death {
  std::string_view queue;
  DeathReason reason{};
  std::uint64_t time = 0;                       // seconds since 1970
  std::string_view exchange;                    // where it goes
  std::optional<std::string_view> routing_key;  // nullopt: it keeps its own
  // Deaths that the publisher itself has put into the headers count (RabbitMQ 3.x) or are replaced
  // (RabbitMQ 4.x).
  bool honours_publisher = false;
  std::uint16_t milliseconds = 0;  // Those that have passed since `time`.
};

// The newest death stands first; one entry per queue and reason, which counts.
MessageRef after_death(const Message& message, const Death& death);

// The newest entry of a message's x-death header.
struct LastDeath {
  std::string queue, reason;
  std::uint64_t time = 0;  // In seconds since 1970: when it first died there for this reason.
  std::string exchange, routing_key;
};
// Returns nullopt if the header is missing or malformed.
std::optional<LastDeath> last_death(const Message& message);
// The well-formed entries of the header, the newest first.
std::vector<LastDeath> all_deaths(const Message& message);
// The message with the exchange and routing key that it had before it died. Its headers stay, so a
// further death is counted.
MessageRef revived(const Message& dead, const LastDeath& death);

// For a message that an operator puts into `queue`. It may then pass its former queues once more,
// as after a rejection: their entries in x-death get the field `replayed` until the next death
// there.
MessageRef with_cycle_broken(MessageRef message, std::string_view queue);

// What it is routed by: its key and, unless it was given a new one, those of CC and BCC. Views into
// the message.
std::vector<std::string_view> routing_keys_after_death(const Message& dead, const Death& death);

// The queues to which a message may not return: it has died in them, and since then nobody has
// rejected it, so that it would go round for ever.
std::vector<std::string> queues_that_end_cycle(const Message& dead);

}  // namespace coney
