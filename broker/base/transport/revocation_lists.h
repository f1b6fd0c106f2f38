// Finds certificate revocation lists. Their signatures are checked when they are used. Any thread.
#pragma once

#include <openssl/x509.h>

#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "broker/base/transport/setup_error.h"

namespace coney {

using RevocationList = std::shared_ptr<X509_CRL>;

// A damaged file is an error, because it may have revoked somebody.
SetupResult<std::vector<RevocationList>> read_revocation_lists(
    const std::vector<std::string>& directories);

// Returns the lists from the certificate's distribution points. They are cached for the process,
// and renewed in the background. The caller waits for half a second at most, and only for a server
// that has not failed the last time. REQUIRES: a trusted authority has signed the certificate.
std::vector<RevocationList> download_revocation_lists(const X509* certificate,
                                                      std::chrono::milliseconds timeout);

}  // namespace coney
