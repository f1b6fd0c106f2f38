#include "broker/config/loader/tls_faults.h"

#include <fmt/format.h>

namespace coney {

std::vector<KeyFault> tls_faults(const TlsConfig& tls, std::string_view listener,
                                 std::string_view prefix) {
  std::vector<KeyFault> faults;
  if (tls.certificate_file.empty()) {
    faults.push_back({std::string(listener), fmt::format("TLS needs {}certfile", prefix)});
  }
  const std::string verify = fmt::format("{}verify", prefix);
  const std::string demand = fmt::format("{}fail_if_no_peer_cert", prefix);
  const bool asks = tls.verify == TlsConfig::Verify::kPeer;
  if (asks && tls.ca_certificate_file.empty() && tls.peers.trust_directory.empty()) {
    faults.push_back({verify, fmt::format("{} = verify_peer needs {}cacertfile", verify, prefix)});
  }
  if (!asks && tls.fail_if_no_peer_certificate) {
    faults.push_back({demand, fmt::format("{} = true needs {} = verify_peer", demand, verify)});
  }
  if (const PeerRules& peers = tls.peers; peers.revocation != PeerRules::Revocation::kNone) {
    const std::string check = fmt::format("{}crl_check", prefix);
    if (!asks) faults.push_back({check, fmt::format("{} needs {} = verify_peer", check, verify)});
    if (peers.crl_directories.empty() && !peers.crl_download_timeout)
      faults.push_back({check, fmt::format("{} needs {}crl_sources", check, prefix)});
  }
  return faults;
}

}  // namespace coney
