#pragma once
// The TLS settings of a listener or of a client. Plain values; see config.h.

#include <cstdint>
#include <string>
#include <vector>

#include "broker/base/transport/tls_options.h"

namespace coney {

// `ssl_options.*`, files in PEM.
struct TlsConfig {
  enum class Verify : uint8_t { kNone, kPeer };

  std::string ca_certificate_file;
  std::string certificate_file;
  std::string key_file;  // empty: the key is in the certificate file
  std::string key_password;
  Verify verify = Verify::kNone;
  bool fail_if_no_peer_certificate = false;
  int depth = 10;                                              // length of the chain under a CA
  std::vector<std::string> versions = {"tlsv1.3", "tlsv1.2"};  // tlsv1, tlsv1.1, tlsv1.2, tlsv1.3
  std::vector<std::string> ciphers;                            // OpenSSL names; empty: its defaults

  PeerRules peers{};

  bool operator==(const TlsConfig&) const = default;
};

}  // namespace coney
