#pragma once
// What a consumer asks of its queue. Plain values.

#include <cstdint>
#include <memory>

namespace coney {

// Says whether a consumer's connection and channel can take more; see consumer_gate.h. The core
// only carries it along.
struct ConsumerGate;

struct ConsumerOptions {
  std::shared_ptr<ConsumerGate> gate;
  bool no_ack = false;
  bool exclusive = false;
  std::int32_t priority = 0;
  std::uint32_t prefetch = 0;       // unacknowledged messages at once; 0: no limit
  bool cancel_on_failover = false;  // of a replicated queue, when another node takes the lead
  // The consumer gets what its LinkCredit allows. It acknowledges, and has no prefetch limit.
  bool has_link_credit = false;
};

// What becomes of the unacknowledged messages of a consumer that is cancelled.
enum class Outstanding : std::uint8_t {
  kKept,      // Its channel may settle them at any time.
  kReturned,  // All are about to come back, also those that are still on their way to the client.
};

}  // namespace coney
