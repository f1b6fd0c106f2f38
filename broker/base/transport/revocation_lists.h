// Finds certificate revocation lists in files and on servers. Any thread.
#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "broker/base/transport/revocation_rules.h"
#include "broker/base/transport/setup_error.h"

namespace coney {

// Returns at least one list, or an error that names the file. No signature is checked.
SetupResult<RevocationLists> read_list_file(const std::string& file);

// A file or directory that cannot be read adds a warning, and counts with what the process has last
// read from it. A directory that the process has never read is an error.
SetupResult<RevocationLists> read_revocation_lists(const std::vector<std::string>& directories,
                                                   std::vector<std::string>& warnings);

struct IssuedCertificate {
  X509* certificate;
  IssuerCertificates issuers;  // At least one.
};

// Returns the issuers' lists from the certificates' distribution points. They are cached for the
// process, and renewed in the background. The caller waits for half a second at most in all, and
// only for servers that have not failed the last time.
// REQUIRES: a trusted authority has signed each certificate.
RevocationLists download_revocation_lists(const std::vector<IssuedCertificate>& certificates,
                                          std::chrono::milliseconds timeout);

// Returns the problems with downloads since the last call, one for each outage of a URL.
std::vector<std::string> take_download_warnings();

}  // namespace coney
