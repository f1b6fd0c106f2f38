#pragma once

#include <cstdint>

namespace coney {

// Is odd, and cannot be guessed. Any thread may call it.
std::uint64_t random_number();

}  // namespace coney
