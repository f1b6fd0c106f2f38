#include "broker/config/advanced/cipher_suite.h"

#include <openssl/ssl.h>

#include <array>
#include <boost/algorithm/string/case_conv.hpp>

#include "broker/config/advanced/term_values.h"

namespace coney::advanced {

std::optional<std::string> cipher_suite_name(const Term& suite) {
  if (is_text(suite)) return suite.text;
  constexpr std::array kParts{"key_exchange", "cipher", "mac", "prf"};
  std::array<std::string, kParts.size()> parts;
  for (std::size_t n = 0; n != std::min(parts.size(), suite.elements.size()); ++n) {
    const Term* part = is_list(suite) ? find_property(suite, kParts.at(n)) : &suite.elements[n];
    if (part) parts.at(n) = boost::to_upper_copy(part->text);
  }
  const auto& [exchange, cipher, mac, prf] = parts;
  const bool is_known = exchange == "ANY" || exchange.ends_with("SA") || exchange.ends_with("DSS");
  if (!is_known || mac.empty()) return std::nullopt;
  const std::string standard =
      fmt::format("TLS_{}{}_{}", exchange == "ANY" ? "" : exchange + "_WITH_", cipher,
                  mac == "AEAD" || mac == "NULL" ? prf : mac);
  // The loader warns of a suite that OpenSSL lacks.
  const std::string own = OPENSSL_cipher_name(standard.c_str());
  return own == "(NONE)" ? standard : own;
}

}  // namespace coney::advanced
