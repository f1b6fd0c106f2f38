#pragma once
// The keys that every TLS listener has. For the files of this folder.

#include "broker/config/keys/repeated_rows.h"

namespace coney::setting {

inline constexpr std::size_t kTlsFileOptions = 4;  // the first of them
inline constexpr PartOption<TlsDraft> kTlsOptions[] = {
    {.name = "cacertfile",
     .help = "PEM file with the CA certificates that are used to verify client certificates.",
     .set = [](TlsDraft& d, const Name&,
               const Value& v) { d.config.ca_certificate_file = v.text; }},
    {.name = "certfile",
     .help = "PEM file with the broker's certificate, followed by the rest of its chain. Required "
             "for a TLS listener.",
     .set = [](TlsDraft& d, const Name&, const Value& v) { d.config.certificate_file = v.text; }},
    {.name = "keyfile",
     .help = "PEM file with the certificate's private key. If not set, the key is read from the "
             "certificate file.",
     .set = [](TlsDraft& d, const Name&, const Value& v) { d.config.key_file = v.text; }},
    {.name = "password",
     .help = "Password of the private key.",
     .secret = true,
     .set = [](TlsDraft& d, const Name&, const Value& v) { d.config.key_password = v.text; }},
    {.name = "verify",
     .value = {.type = Type::kChoice, .choices = "verify_none|verify_peer"},
     .fallback = "verify_none",
     .help = "Whether the broker requests a client certificate and verifies it.",
     .set = [](TlsDraft& d, const Name&,
               const Value& v) { d.config.verify = static_cast<TlsConfig::Verify>(v.choice); }},
    {.name = "fail_if_no_peer_cert",
     .value = {.type = Type::kBoolean},
     .fallback = "false",
     .help = "With verify_peer, refuse clients that present no certificate.",
     .set = [](TlsDraft& d, const Name&,
               const Value& v) { d.config.fail_if_no_peer_certificate = v.boolean; }},
    {.name = "depth",
     .value = {.type = Type::kInteger, .minimum = 0, .maximum = 255},
     .fallback = "10",
     .help = "Maximum number of intermediate certificates between a client certificate and a "
             "trusted CA.",
     .set = [](TlsDraft& d, const Name&,
               const Value& v) { d.config.depth = static_cast<int>(v.integer); }},
    {.name = "versions.$n",
     .value = {.type = Type::kChoice, .choices = "tlsv1.3|tlsv1.2|tlsv1.1|tlsv1"},
     .fallback = "tlsv1.3, tlsv1.2",
     .help = "TLS versions to accept, one per key.",
     .set = [](TlsDraft& d, const Name& n, const Value& v) { d.versions[n] = v.text; }},
    {.name = "ciphers.$n",
     .help = "Cipher suites to accept, by their OpenSSL names, one per key, in order of "
             "preference. Suites that OpenSSL does not support are ignored with a warning.",
     .set = [](TlsDraft& d, const Name& n, const Value& v) { d.ciphers[n] = v.text; }},
    {.name = "crl_check",
     .value = {.type = Type::kChoice, .choices = "false|true|peer|best_effort"},
     .fallback = "false",
     .help =
         "Refuses [revoked client certificates](security.md#revoking-certificates). `peer` leaves "
         "out their authorities, and `best_effort` accepts a certificate without a valid list.",
     .set =
         [](TlsDraft& d, const Name&, const Value& v) {
           d.config.peers.revocation = static_cast<PeerRules::Revocation>(v.choice);
         }},
    {.name = "crl_sources.$n",
     .value = {.type = Type::kChoice, .choices = "dir|http"},
     .help = "Where revocation lists come from: a directory, or the URLs in the certificates.",
     .set = [](TlsDraft& d, const Name& n, const Value& v) { d.crl_sources[n].kind = v.text; }},
    {.name = "crl_sources.$n.path",
     .help = "The directory of a source `dir`, with lists in PEM or DER.",
     .set = [](TlsDraft& d, const Name& n, const Value& v) { d.crl_sources[n].path = v.text; }},
    {.name = "crl_sources.$n.timeout",
     .value = {.type = Type::kInteger, .minimum = 1, .maximum = kInt32Max},
     .fallback = "5000",
     .help = "Milliseconds that a download of a source `http` may take.",
     .set = [](TlsDraft& d, const Name& n,
               const Value& v) { d.crl_sources[n].timeout = milliseconds(v.integer); }},
};

// The rows for a connection in which the broker is the client, and verifies the server by default.
template <auto part>
void add_client_tls_rows(std::vector<ConfigKey>& rows, const RepeatedAt& at) {
  std::vector<ConfigKey> all;
  add_rows<part, kTlsOptions>(all, at);
  for (ConfigKey& row : all) {
    if (row.key.ends_with(".verify")) row.fallback = "verify_peer";
    if (!row.key.ends_with("_peer_cert") && row.key.find(".crl_") == row.key.npos)
      rows.push_back(row);
  }
}

}  // namespace coney::setting
