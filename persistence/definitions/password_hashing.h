// The algorithm of a user's password hash. The values are stored.
#pragma once

#include <cstdint>

namespace coney {

enum class PasswordHashing : std::uint8_t { kSha256, kSha512, kMd5 };

}  // namespace coney
