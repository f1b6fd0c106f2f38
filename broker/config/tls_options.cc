#include "broker/config/tls_options.h"

namespace coney {

TlsOptions tls_options(const TlsConfig& config) {
  return {.ca_certificate_file = config.ca_certificate_file,
          .certificate_file = config.certificate_file,
          .key_file = config.key_file,
          .key_password = config.key_password,
          .verify_peer = config.verify == TlsConfig::Verify::kPeer,
          .fail_if_no_peer_certificate = config.fail_if_no_peer_certificate,
          .depth = config.depth,
          .versions = config.versions,
          .ciphers = config.ciphers,
          .peers = config.peers};
}

}  // namespace coney
