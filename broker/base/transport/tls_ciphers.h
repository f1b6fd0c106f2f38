#pragma once
// Which protocol versions and cipher suites a TLS context offers.

#include <optional>

#include "broker/base/transport/setup_error.h"
#include "broker/base/transport/tls_options.h"

struct ssl_ctx_st;

namespace coney {

// Whether OpenSSL has a cipher suite of that name, its own or IANA's, or knows it as a group.
bool is_known_cipher(const std::string& name);

// Applies `versions` and `ciphers` of the options. An unknown version is an error, and so is a
// combination that leaves nothing to offer; ciphers that OpenSSL does not have are left out.
SetupResult<void> set_versions_and_ciphers(ssl_ctx_st* context, const TlsOptions& options);

}  // namespace coney
