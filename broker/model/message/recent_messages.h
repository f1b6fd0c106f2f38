#pragma once
// A message for many replicated queues reaches a node once for each queue. This class lets the
// queues of a shard share one copy of it again. Used by one thread.

#include <cstddef>
#include <vector>

#include "broker/model/message/message.h"

namespace coney {

// From this size on it matters more how often a message is in memory than how quickly it is
// handled.
inline constexpr std::size_t kLargeMessage = std::size_t{64} << 10;

class RecentMessages {
 public:
  // Replaces a large message with an equal one that was seen shortly before.
  void share(MessageRef& message) {
    if (message->size() >= kLargeMessage) share_large(message);
  }
  // Call it a few times a second. Messages are let go after a few calls without a large message.
  void tick();

 private:
  void share_large(MessageRef& message);

  std::vector<MessageRef> messages_;  // The oldest comes first.
  std::size_t bytes_ = 0;
  unsigned idle_ticks_ = 0;
};

}  // namespace coney
