#include "broker/access/login/oauth/signing_key.h"

#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/hmac.h>
#include <openssl/param_build.h>
#include <openssl/pem.h>
#include <openssl/rsa.h>

#include <algorithm>
#include <array>

namespace coney {
namespace {

template <auto release>
struct Release {
  void operator()(auto* object) const { release(object); }
};
template <typename T, auto release>
using Owned = std::unique_ptr<T, Release<release>>;
using Number = Owned<BIGNUM, BN_free>;
using Parameters = Owned<OSSL_PARAM_BLD, OSSL_PARAM_BLD_free>;

struct Algorithm {
  std::string_view name;
  const char* key_type;  // OpenSSL's name; null for a secret.
  const EVP_MD* (*digest)();
  const char* curve = nullptr;
};

constexpr Algorithm kAlgorithms[] = {
    {"RS256", "RSA", EVP_sha256},
    {"RS384", "RSA", EVP_sha384},
    {"RS512", "RSA", EVP_sha512},
    {"PS256", "RSA", EVP_sha256},
    {"PS384", "RSA", EVP_sha384},
    {"PS512", "RSA", EVP_sha512},
    {"ES256", "EC", EVP_sha256, "prime256v1"},
    {"ES384", "EC", EVP_sha384, "secp384r1"},
    {"ES512", "EC", EVP_sha512, "secp521r1"},
    {"HS256", nullptr, EVP_sha256},
    {"HS384", nullptr, EVP_sha384},
    {"HS512", nullptr, EVP_sha512},
    {"EdDSA", "ED25519", nullptr},
    {"EdDSA", "ED448", nullptr},
    {"Ed25519", "ED25519", nullptr},
    {"Ed448", "ED448", nullptr},
};

const unsigned char* bytes_of(std::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}

Number number_of(std::string_view bytes) {
  return Number(BN_bin2bn(bytes_of(bytes), static_cast<int>(bytes.size()), nullptr));
}

std::string binary_field(const boost::json::object& jwk, std::string_view name) {
  return decode_base64url(text_field(jwk, name).value_or("")).value_or("");
}

EVP_PKEY* public_key_of(const char* type, OSSL_PARAM_BLD* builder) {
  const Owned<OSSL_PARAM, OSSL_PARAM_free> parameters(OSSL_PARAM_BLD_to_param(builder));
  const Owned<EVP_PKEY_CTX, EVP_PKEY_CTX_free> context(
      EVP_PKEY_CTX_new_from_name(nullptr, type, nullptr));
  EVP_PKEY* key = nullptr;
  if (parameters && context && EVP_PKEY_fromdata_init(context.get()) == 1)
    EVP_PKEY_fromdata(context.get(), &key, EVP_PKEY_PUBLIC_KEY, parameters.get());
  return key;
}

EVP_PKEY* rsa_key_of(const boost::json::object& jwk) {
  const Number modulus = number_of(binary_field(jwk, "n"));
  const Number exponent = number_of(binary_field(jwk, "e"));
  const Parameters builder(OSSL_PARAM_BLD_new());
  if (!builder || !modulus || !exponent || BN_is_zero(modulus.get()) ||
      BN_num_bits(exponent.get()) < 2 ||
      !OSSL_PARAM_BLD_push_BN(builder.get(), OSSL_PKEY_PARAM_RSA_N, modulus.get()) ||
      !OSSL_PARAM_BLD_push_BN(builder.get(), OSSL_PKEY_PARAM_RSA_E, exponent.get()))
    return nullptr;
  return public_key_of("RSA", builder.get());
}

EVP_PKEY* elliptic_key_of(const boost::json::object& jwk) {
  const std::string curve = text_field(jwk, "crv").value_or("");
  const std::size_t size = curve == "P-256"   ? 32
                           : curve == "P-384" ? 48
                           : curve == "P-521" ? 66
                                              : 0;
  std::string point = "\x04";  // Uncompressed.
  for (const char* name : {"x", "y"}) {
    const std::string coordinate = binary_field(jwk, name);
    if (coordinate.empty() || coordinate.size() > size) return nullptr;
    point.append(size - coordinate.size(), '\0').append(coordinate);
  }
  const Parameters builder(OSSL_PARAM_BLD_new());
  if (!builder ||
      !OSSL_PARAM_BLD_push_utf8_string(builder.get(), OSSL_PKEY_PARAM_GROUP_NAME, curve.c_str(),
                                       0) ||
      !OSSL_PARAM_BLD_push_octet_string(builder.get(), OSSL_PKEY_PARAM_PUB_KEY, point.data(),
                                        point.size()))
    return nullptr;
  return public_key_of("EC", builder.get());
}

EVP_PKEY* edwards_key_of(const boost::json::object& jwk) {
  const std::string curve = text_field(jwk, "crv").value_or(""), point = binary_field(jwk, "x");
  if (curve != "Ed25519" && curve != "Ed448") return nullptr;
  return EVP_PKEY_new_raw_public_key(curve == "Ed448" ? EVP_PKEY_ED448 : EVP_PKEY_ED25519, nullptr,
                                     bytes_of(point), point.size());
}

const Algorithm* find_algorithm(std::string_view name, EVP_PKEY* key) {
  const auto* found = std::ranges::find_if(kAlgorithms, [&](const Algorithm& each) {
    if (each.name != name) return false;
    if (!key || !each.key_type) return !key && !each.key_type;
    std::array<char, 64> curve{};
    return EVP_PKEY_is_a(key, each.key_type) == 1 &&
           (!each.curve ||
            (EVP_PKEY_get_group_name(key, curve.data(), curve.size(), nullptr) == 1 &&
             std::string_view(curve.data()) == each.curve));
  });
  return found == std::end(kAlgorithms) ? nullptr : found;
}

// A token has the two numbers of an ECDSA signature side by side, and OpenSSL wants them in DER.
std::string ecdsa_in_der(std::string_view signature, EVP_PKEY* key) {
  const auto half = static_cast<std::size_t>((EVP_PKEY_get_bits(key) + 7) / 8);
  const Owned<ECDSA_SIG, ECDSA_SIG_free> pair(ECDSA_SIG_new());
  if (!pair || signature.size() != 2 * half) return {};
  Number r = number_of(signature.substr(0, half)), s = number_of(signature.substr(half));
  if (!r || !s) return {};
  ECDSA_SIG_set0(pair.get(), r.release(), s.release());
  std::string der(static_cast<std::size_t>(std::max(0, i2d_ECDSA_SIG(pair.get(), nullptr))), '\0');
  auto* out = reinterpret_cast<unsigned char*>(der.data());
  if (!der.empty()) i2d_ECDSA_SIG(pair.get(), &out);
  return der;
}

bool verifies_publicly(EVP_PKEY* key, const Algorithm& algorithm, const Token& token) {
  const std::string signature =
      algorithm.curve ? ecdsa_in_der(token.signature, key) : token.signature;
  const Owned<EVP_MD_CTX, EVP_MD_CTX_free> context(EVP_MD_CTX_new());
  EVP_PKEY_CTX* settings = nullptr;
  const EVP_MD* digest = algorithm.digest ? algorithm.digest() : nullptr;
  if (!context || EVP_DigestVerifyInit(context.get(), &settings, digest, nullptr, key) != 1)
    return false;
  if (algorithm.name.starts_with("PS") &&
      EVP_PKEY_CTX_set_rsa_padding(settings, RSA_PKCS1_PSS_PADDING) != 1)
    return false;
  return EVP_DigestVerify(context.get(), bytes_of(signature), signature.size(),
                          bytes_of(token.signed_part), token.signed_part.size()) == 1;
}

bool verifies_by_secret(const std::string& secret, const Algorithm& algorithm, const Token& token) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> expected{};
  unsigned size = 0;
  return HMAC(algorithm.digest(), secret.data(), static_cast<int>(secret.size()),
              bytes_of(token.signed_part), token.signed_part.size(), expected.data(), &size) &&
         size == token.signature.size() &&
         CRYPTO_memcmp(expected.data(), token.signature.data(), size) == 0;
}

}  // namespace

std::optional<SigningKey> SigningKey::from_text(std::string_view text) {
  const auto jwk = parse_json_object(text);
  return jwk ? from_jwk(*jwk) : from_pem(text);
}

std::optional<SigningKey> SigningKey::from_pem(std::string_view text) {
  const auto no_password = [](char*, int, int, void*) { return -1; };
  const auto input = [text] {
    return Owned<BIO, BIO_free>(BIO_new_mem_buf(text.data(), static_cast<int>(text.size())));
  };
  if (text.empty()) return std::nullopt;
  const Owned<X509, X509_free> certificate(
      PEM_read_bio_X509(input().get(), nullptr, no_password, nullptr));
  EVP_PKEY* key = certificate ? X509_get_pubkey(certificate.get())
                              : PEM_read_bio_PUBKEY(input().get(), nullptr, no_password, nullptr);
  ERR_clear_error();
  if (!key) return std::nullopt;
  SigningKey made;
  made.key_.reset(key, EVP_PKEY_free);
  return made;
}

std::optional<SigningKey> SigningKey::from_jwk(const boost::json::object& jwk) {
  if (text_field(jwk, "use").value_or("sig") != "sig") return std::nullopt;
  const std::string type = text_field(jwk, "kty").value_or("");
  // UAA has the type MAC, and keeps a secret or a PEM text in `value`.
  const std::string value = text_field(jwk, "value").value_or("");
  if (type == "RSA" && !jwk.contains("n")) return from_pem(value);
  SigningKey made;
  made.only_algorithm_ = text_field(jwk, "alg").value_or("");
  if (type == "oct" || type == "MAC") {
    made.secret_ = type == "MAC" ? value : binary_field(jwk, "k");
    return made.secret_.empty() ? std::nullopt : std::optional(made);
  }
  EVP_PKEY* key = type == "RSA"   ? rsa_key_of(jwk)
                  : type == "EC"  ? elliptic_key_of(jwk)
                  : type == "OKP" ? edwards_key_of(jwk)
                                  : nullptr;
  ERR_clear_error();
  if (!key) return std::nullopt;
  made.key_.reset(key, EVP_PKEY_free);
  return made;
}

bool SigningKey::fits(std::string_view algorithm) const {
  // Some providers put a name of their own there, such as SHA256withRSA.
  const bool is_bound = std::ranges::count(kAlgorithms, only_algorithm_, &Algorithm::name) != 0;
  return (!is_bound || only_algorithm_ == algorithm) && find_algorithm(algorithm, key_.get());
}

bool SigningKey::verifies(const Token& token) const {
  if (!fits(token.algorithm)) return false;
  const Algorithm& algorithm = *find_algorithm(token.algorithm, key_.get());
  const bool is_valid = key_ ? verifies_publicly(key_.get(), algorithm, token)
                             : verifies_by_secret(secret_, algorithm, token);
  ERR_clear_error();
  return is_valid;
}

}  // namespace coney
