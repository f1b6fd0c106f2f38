// Which new passwords are accepted, and how they are hashed. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "persistence/definitions/password_hashing.h"

namespace coney {

struct PasswordRules {
  enum class Check : std::uint8_t { kNone, kLength, kPattern };

  PasswordHashing hashing = PasswordHashing::kSha256;
  Check check = Check::kNone;
  std::size_t least_bytes = 12;
  std::string pattern;

  // Returns the reason why the password is refused.
  std::optional<std::string> refusal_of(std::string_view password) const;
  bool operator==(const PasswordRules&) const = default;
};

}  // namespace coney
