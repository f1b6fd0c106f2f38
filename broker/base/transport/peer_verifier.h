// Applies revocation lists and the trust store to the certificates of a TLS context's clients.
#pragma once

#include <string>
#include <vector>

#include "broker/base/transport/setup_error.h"
#include "broker/base/transport/tls_options.h"

struct ssl_ctx_st;

namespace coney {

// Reads the files, and returns a warning for each file that has been left out, wholly or in part.
// REQUIRES: the context has its authorities, and no other thread uses it yet.
SetupResult<std::vector<std::string>> use_peer_rules(ssl_ctx_st* context, const PeerRules& rules);

// Reads the directories and the lists in the file of the authorities again, for a context that
// other threads may be using. Returns the warnings.
std::vector<std::string> reload_peer_rules(ssl_ctx_st* context, const std::string& authority_file);

// Makes `earlier` and its predecessors use the lists and the trust store of `next` and of its
// successors. Open connections keep their contexts, and would otherwise keep every version.
// REQUIRES: both contexts have the same rules, and no other thread uses `next` yet.
void share_peer_rules(ssl_ctx_st* earlier, ssl_ctx_st* next);

}  // namespace coney
