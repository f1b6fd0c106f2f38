#pragma once
// Writes TLS versions and cipher suites in the syntax of GnuTLS, which libldap uses. Pure.

#include <string>

#include "broker/config/tls_config.h"

namespace coney {

// GnuTLS selects key exchanges, ciphers and MACs, not whole suites. So it offers each combination
// of the parts that the listed suites have. Suites without AES or ChaCha20 are left out.
std::string tls_priorities(const TlsConfig& tls);

}  // namespace coney
