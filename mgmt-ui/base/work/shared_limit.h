#pragma once
// A limit that all users share, and that no user can exhaust for the others. Once it is reached, a
// reserve of the same size serves the users who have less than a twentieth of it. Pure.

#include <cstdint>

namespace coney::management {

inline constexpr std::uint64_t kSharesOfReserve = 20;

// Both amounts include what the user is asking for.
constexpr bool fits_shared_limit(std::uint64_t limit, std::uint64_t of_all, std::uint64_t of_user) {
  return of_all <= limit || (of_user <= limit / kSharesOfReserve && of_all <= 2 * limit);
}

}  // namespace coney::management
