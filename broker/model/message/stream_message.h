#pragma once
// A message at its place in a stream. A plain value.

#include <cstdint>

#include "broker/model/message/message.h"
#include "persistence/message_facts.h"
#include "persistence/stored_ids.h"

namespace coney {

// A StreamRun stands at the last of its offsets. The first message at an offset or behind it is
// therefore the one that holds this offset, whether it is a run or not.
struct StreamMessage {
  QueuePosition offset = 0;
  std::uint64_t time = 0;  // of its arrival, ms since 1970; see StreamCore::time_after()
  MessageRef message;
  std::uint32_t further = 0;  // See MessageFacts.

  QueuePosition first() const { return offset - further; }
  std::uint64_t count() const { return std::uint64_t{further} + 1; }
  MessageFacts facts() const { return {.time = time, .further = further}; }
};

}  // namespace coney
