#include "broker/config/keys/keys.h"
#include "broker/config/keys/tls_options.h"

namespace coney {
namespace {

using namespace setting;

constexpr ConfigKey kClientKeys[] = {
    {.key = "ssl_handshake_timeout",
     .section = Section::kTls,
     .value = {.type = Type::kInteger, .minimum = 1, .maximum = kInt32Max, .infinity = true},
     .fallback = "5000",
     .help = "Milliseconds that a TLS handshake may take.",
     .set = [](Draft& d, const Name&,
               const Value& v) { d.config.tls_handshake_timeout = timeout(v); }},
    {.key = "trust_store.directory",
     .section = Section::kTls,
     .help = "Directory of [client certificates that need no authority](security.md#the-trust-"
             "store). With it, the listeners that use `ssl_options` demand a certificate.",
     .set = [](Draft& d, const Name&,
               const Value& v) { d.tls.config.peers.trust_directory = v.text; }},
    {.key = "trust_store.refresh_interval",
     .section = Section::kTls,
     .value = {.type = Type::kInteger, .maximum = kInt32Max},
     .fallback = "30",
     .help = "Seconds between two looks at that directory; 0 switches them off.",
     .set = [](Draft& d, const Name&,
               const Value& v) { d.tls.config.peers.trust_interval = seconds(v.integer); }},
    {.key = "ssl_cert_login_from",
     .section = Section::kTls,
     .value = {.type = Type::kChoice,
               .choices = "distinguished_name|common_name|subject_alternative_name|"
                          "subject_alt_name"},
     .fallback = "distinguished_name",
     .help = "Which part of a client's certificate is the user name for the EXTERNAL mechanism.",
     .set =
         [](Draft& d, const Name&, const Value& v) {
           const auto last = static_cast<std::size_t>(CertificateName::kAlternativeName);
           d.config.certificate_name = static_cast<CertificateName>(std::min(v.choice, last));
         }},
    {.key = "ssl_cert_login_san_type",
     .section = Section::kTls,
     .value = {.type = Type::kChoice, .choices = "dns|ip|email|uri|other_name"},
     .fallback = "dns",
     .help = "With `subject_alternative_name`: the type of name to use.",
     .set = [](Draft& d, const Name&, const Value& v) { d.config.alternative_name_type = v.text; }},
    {.key = "ssl_cert_login_san_index",
     .section = Section::kTls,
     .value = {.type = Type::kInteger, .minimum = 0, .maximum = kInt32Max},
     .fallback = "0",
     .help = "With `subject_alternative_name`: the index, from 0, among the names of that type.",
     .set =
         [](Draft& d, const Name&, const Value& v) {
           d.config.alternative_name_index = static_cast<unsigned>(v.integer);
         }},
};

}  // namespace

std::span<const ConfigKey> tls_keys() {
  static const std::vector<ConfigKey> kRows = [] {
    std::vector<ConfigKey> rows;
    add_rows<&Draft::tls, kTlsOptions>(rows, {.prefix = "ssl_options.", .section = Section::kTls});
    rows.insert(rows.end(), std::begin(kClientKeys), std::end(kClientKeys));
    return rows;
  }();
  return kRows;
}

}  // namespace coney
