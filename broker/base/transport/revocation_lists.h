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

// A file without a readable list adds a warning, and counts with what the process has last read
// from it. A directory that cannot be read is an error.
SetupResult<std::vector<RevocationList>> read_revocation_lists(
    const std::vector<std::string>& directories, std::vector<std::string>& warnings);

bool is_delta_list(const RevocationList& list);

// Whether any list of the issuer, of whatever age, revokes the certificate. A later list can only
// release a hold. If `issuer` is null, lists count by their issuer's name, without a signature, and
// release nothing.
bool is_revoked(X509* certificate, const X509* issuer, const std::vector<RevocationList>& lists);

// Returns the lists from the certificate's distribution points. They are cached for the process,
// and renewed in the background. The caller waits for half a second at most, and only for a server
// that has not failed the last time. REQUIRES: a trusted authority has signed the certificate.
std::vector<RevocationList> download_revocation_lists(const X509* certificate,
                                                      std::chrono::milliseconds timeout);

// Returns the problems with downloads since the last call, one for each outage of a URL.
std::vector<std::string> take_download_warnings();

}  // namespace coney
