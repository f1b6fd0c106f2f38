#include "broker/access/login/ldap/tls_priorities.h"

#include <re2/re2.h>

namespace coney {

std::string tls_priorities(const TlsConfig& tls) {
  std::string priorities = "NORMAL:-VERS-ALL";
  for (const std::string& version : tls.versions)
    priorities += ":+VERS-TLS" + (version == "tlsv1" ? "1.0" : version.substr(4));
  if (tls.ciphers.empty()) return priorities;

  const RE2 parts(
      "(?:(TLS|ECDHE-RSA|ECDHE-ECDSA|DHE-RSA)[-_])?"
      "(?:AES_?(128|256)(?:[-_](GCM|CCM))?|CHACHA20[-_]POLY1305)(?:[-_](SHA|SHA256|SHA384))?");
  std::string exchanges;
  priorities += ":-CIPHER-ALL:-MAC-ALL:+AEAD";
  for (const std::string& suite : tls.ciphers) {
    std::string exchange, bits, mode, mac;
    if (!RE2::FullMatch(suite, parts, &exchange, &bits, &mode, &mac)) continue;
    if (exchange != "TLS") exchanges.append(":+").append(exchange.empty() ? "RSA" : exchange);
    if (mode.empty()) mode = "CBC:+" + (mac == "SHA" ? "SHA1" : mac);
    priorities += bits.empty() ? ":+CHACHA20-POLY1305" : ":+AES-" + bits.append("-").append(mode);
  }
  return exchanges.empty() ? priorities : priorities + ":-KX-ALL" + exchanges;
}

}  // namespace coney
