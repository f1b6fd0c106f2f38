#include "broker/cluster/link_proof.h"

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/rand.h>

#include <array>
#include <stdexcept>

#include "persistence/fields.h"

namespace coney {
namespace {

constexpr std::string_view kMagic = "Coney node";
constexpr std::size_t kRandomPart = 32;

void visit_greeting(auto& fields, auto& greeting) {
  fields(greeting.version);
  fields(greeting.lane);
  fields(greeting.member);
  fields(greeting.incarnation);
  fields(greeting.session);
  fields(greeting.shards);
}

}  // namespace

std::string encode_greeting(const LinkGreeting& greeting) {
  std::string random(kRandomPart, '\0');
  // With a nonce that can be guessed, a recorded proof could be used again.
  if (RAND_bytes(reinterpret_cast<unsigned char*>(random.data()),
                 static_cast<int>(random.size())) != 1) {
    throw std::runtime_error("OpenSSL has no random bytes for a link between nodes");
  }
  std::string bytes(kMagic);
  FieldWriter fields(bytes);
  fields(random);
  visit_greeting(fields, greeting);
  return bytes;
}

std::optional<LinkGreeting> decode_greeting(std::string_view bytes) {
  if (!bytes.starts_with(kMagic)) return std::nullopt;
  FieldReader fields(bytes.substr(kMagic.size()));
  std::string random;
  LinkGreeting greeting;
  fields(random);
  visit_greeting(fields, greeting);
  if (!fields.ok() || random.size() != kRandomPart) return std::nullopt;
  return greeting;
}

std::string link_proof(std::string_view secret, LinkSide side, std::string_view dials,
                       std::string_view accepts) {
  std::string text(1, static_cast<char>(side));
  FieldWriter fields(text);
  fields(std::string(dials));
  fields(std::string(accepts));
  std::array<unsigned char, EVP_MAX_MD_SIZE> proof{};
  unsigned size = 0;
  HMAC(EVP_sha256(), secret.data(), static_cast<int>(secret.size()),
       reinterpret_cast<const unsigned char*>(text.data()), text.size(), proof.data(), &size);
  return {reinterpret_cast<const char*>(proof.data()), size};
}

bool is_link_proof(std::string_view given, std::string_view secret, LinkSide side,
                   std::string_view dials, std::string_view accepts) {
  const std::string wanted = link_proof(secret, side, dials, accepts);
  return given.size() == wanted.size() &&
         CRYPTO_memcmp(given.data(), wanted.data(), wanted.size()) == 0;
}

}  // namespace coney
