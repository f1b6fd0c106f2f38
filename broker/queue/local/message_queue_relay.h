#pragma once
// What a MessageQueue has that holds the messages of an exchange, and passes them on when their
// time has come. A message stays until each of its queues has it for certain, so that a crash may
// repeat it and cannot lose it.

#include <unordered_map>

#include "broker/queue/local/message_queue.h"

namespace coney {

struct MessageQueue::Relay {
  struct Sent {
    QueueDelivery waiting;
    std::size_t answers = 0;  // to come
  };

  std::unordered_map<std::uint64_t, Sent> sent;  // by a number that outlasts changes of the lead
  std::uint64_t last_sent = 0, sent_bytes = 0;
  std::uint64_t rests_until = 0;  // milliseconds since 1970
  bool misses_exchange = false;
};

}  // namespace coney
