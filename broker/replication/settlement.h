#pragma once
// The ways in which a client settles a delivered message.

#include <cstdint>

namespace coney {

enum class Settlement : std::uint8_t {
  kAcknowledge,
  kReject,        // reject without requeue
  kDiscard,       // nack without requeue, which does not count as a failed delivery
  kRequeue,       // reject with requeue, or the client has gone: the delivery has failed
  kGiveBack,      // nack with requeue, recover, or a timeout: the client does not want it now
  kReturnUnseen,  // the message never reached the client
};

// Returns whether the message leaves the queue.
constexpr bool removes(Settlement how) {
  return how == Settlement::kAcknowledge || how == Settlement::kReject ||
         how == Settlement::kDiscard;
}

}  // namespace coney
