#pragma once
// What a TLS listener is made from: `ssl_options.*` of rabbitmq.conf. All files are PEM.

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace coney {

// What decides about a client's certificate, beside the authorities.
struct PeerRules {
  // kBestEffort checks the chain, and accepts a certificate whose list is missing or invalid.
  enum class Revocation : std::uint8_t { kNone, kChain, kPeer, kBestEffort };

  Revocation revocation = Revocation::kNone;
  std::vector<std::string> crl_directories;
  // If it is set, lists are also downloaded from the distribution points of the certificates.
  std::optional<std::chrono::milliseconds> crl_download_timeout;
  std::string trust_directory;              // Its certificates need no authority.
  std::chrono::seconds trust_interval{30};  // Between two looks at it; 0 is never.

  bool operator==(const PeerRules&) const = default;
};

struct TlsOptions {
  // Trusted for client certificates; also completes our own chain when certificate_file holds the
  // server's certificate alone, as RabbitMQ's TLS does.
  std::string ca_certificate_file;
  std::string certificate_file;  // the server's certificate, then its intermediates
  std::string key_file;          // empty: the key is in certificate_file
  std::string key_password;
  bool verify_peer = false;  // ask for a client certificate and refuse one that is not trusted
  bool fail_if_no_peer_certificate = false;
  int depth = 10;  // intermediates allowed between a client's certificate and a trusted root

  // tlsv1, tlsv1.1, tlsv1.2, tlsv1.3. The first two are broken; listing one lowers OpenSSL's
  // security level for the listener, as they cannot work otherwise.
  std::vector<std::string> versions = {"tlsv1.3", "tlsv1.2"};
  // Best first, OpenSSL's or IANA's names; empty: OpenSSL's defaults. A version for which the list
  // has no suite is switched off.
  std::vector<std::string> ciphers;
  PeerRules peers{};

  bool operator==(const TlsOptions&) const = default;
};

}  // namespace coney
