#pragma once
// Why a message may not stay in its queue.

#include <cstdint>

namespace coney {

enum class DeathReason : std::uint8_t { kRejected, kExpired, kMaxLength, kDeliveryLimit };

}  // namespace coney
