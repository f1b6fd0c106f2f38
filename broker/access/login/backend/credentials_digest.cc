#include "broker/access/login/backend/credentials_digest.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <openssl/hmac.h>
#include <openssl/rand.h>
#include <openssl/sha.h>

#include <array>
#include <stdexcept>

namespace coney {
namespace {

using Salt = std::array<unsigned char, 32>;

Salt draw_salt() {
  Salt salt{};
  if (RAND_bytes(salt.data(), salt.size()) != 1)
    throw std::runtime_error("OpenSSL gives no random bytes");
  return salt;
}

}  // namespace

std::string digest_of(const Credentials& credentials) {
  static const Salt kSalt = draw_salt();
  std::string text = credentials.is_vouched_for ? "+" : "-";
  for (const auto& part : {std::optional(credentials.user), credentials.password, credentials.vhost,
                           credentials.client_id}) {
    text += part ? fmt::format("{}:{}", part->size(), *part) : "-";
  }
  if (credentials.tags) text += fmt::format("+{}", fmt::join(*credentials.tags, " "));
  std::string digest(SHA256_DIGEST_LENGTH, '\0');
  if (!HMAC(EVP_sha256(), kSalt.data(), kSalt.size(),
            reinterpret_cast<const unsigned char*>(text.data()), text.size(),
            reinterpret_cast<unsigned char*>(digest.data()), nullptr)) {
    throw std::runtime_error("OpenSSL cannot compute a digest");
  }
  return digest;
}

}  // namespace coney
