#pragma once
// Erlang's ways to name a TLS cipher suite. Pure.

#include <optional>
#include <string>

#include "broker/base/erlang/term.h"

namespace coney::advanced {

// Returns OpenSSL's name. The term is a name, {KeyExchange, Cipher, Mac}, the same with a fourth
// element for the PRF, or a map with these parts.
std::optional<std::string> cipher_suite_name(const erlang::Term& suite);

}  // namespace coney::advanced
