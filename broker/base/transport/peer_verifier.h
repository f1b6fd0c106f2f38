// Applies revocation lists and the trust store to the certificates of a TLS context's clients.
#pragma once

#include <string>
#include <vector>

#include "broker/base/transport/setup_error.h"
#include "broker/base/transport/tls_options.h"

struct ssl_ctx_st;

namespace coney {

// Reads the files, whose contents then live as long as the context. Returns a warning for each file
// that has been left out, wholly or in part.
SetupResult<std::vector<std::string>> use_peer_rules(ssl_ctx_st* context, const PeerRules& rules);

}  // namespace coney
