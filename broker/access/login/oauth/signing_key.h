#pragma once
// A key that verifies the signatures of tokens, by OpenSSL: RS, PS, ES and HS with 256, 384 and 512
// bits, and EdDSA. A key verifies only the algorithms of its own type, and no key verifies `none`.
// Immutable; any thread.

#include <boost/json/object.hpp>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "broker/access/login/oauth/token.h"

struct evp_pkey_st;

namespace coney {

class SigningKey {
 public:
  // A public key or a certificate in PEM, or a JSON Web Key.
  static std::optional<SigningKey> from_text(std::string_view text);
  // RFC 7517. Returns nullopt also for a key that is not meant for signatures.
  static std::optional<SigningKey> from_jwk(const boost::json::object& jwk);

  // Anybody who can verify with such a key can also sign with it.
  bool is_secret() const { return key_ == nullptr; }
  bool fits(std::string_view algorithm) const;
  bool verifies(const Token& token) const;

 private:
  static std::optional<SigningKey> from_pem(std::string_view text);

  std::shared_ptr<evp_pkey_st> key_;
  std::string secret_;
  std::string only_algorithm_;  // Empty: all algorithms of the key's type.
};

}  // namespace coney
