// Who holds an unacknowledged message, if no consumer does.
#pragma once

#include <cstdint>

#include "broker/queue/core/consumer_table.h"

namespace coney::holders {

inline constexpr std::uint32_t kGetter = ConsumerTable::kNobody;  // A client that used basic.get.
inline constexpr std::uint32_t kDead = 0xFFFFFFFE;       // Until QueueCore::release_dead().
inline constexpr std::uint32_t kDelayed = 0xFFFFFFFD;    // Until it is tried again.
inline constexpr std::uint32_t kAnnounced = 0xFFFFFFFC;  // See announcements.h.

inline bool is_client(std::uint32_t holder) {
  return holder < kAnnounced || holder == kGetter;
}

}  // namespace coney::holders
