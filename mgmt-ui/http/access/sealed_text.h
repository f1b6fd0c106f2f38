#pragma once
// Encrypts a text with a session's token, by AES-256-GCM. The nodes keep only a digest of the
// token, so they can read the text only while they answer a request that brings the token.

#include <optional>
#include <string>
#include <string_view>

namespace coney::management {

// REQUIRES: the token is random, and seals no other text.
std::string seal(std::string_view text, std::string_view token);
// Returns nullopt unless the bytes were sealed with this token.
std::optional<std::string> unseal(std::string_view sealed, std::string_view token);

}  // namespace coney::management
