#pragma once
// Why a queue has not taken a published message.

#include <cstdint>

namespace coney {

enum class QueueRefusal : std::uint8_t {
  kUnavailable,  // The queue, its majority or its disk cannot store the message now.
  kFull,         // A length limit with x-overflow set to reject-publish.
  kDeleted,      // Most publishers get a confirm all the same; see Router::counts_as_stored().
};

}  // namespace coney
