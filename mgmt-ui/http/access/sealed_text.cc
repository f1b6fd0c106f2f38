#include "mgmt-ui/http/access/sealed_text.h"

#include <openssl/evp.h>
#include <openssl/sha.h>

#include <array>
#include <memory>
#include <stdexcept>

namespace coney::management {
namespace {

constexpr std::size_t kTagSize = 16;
using Tag = std::array<char, kTagSize>;

// Each key is used once, so the nonce can be constant.
bool apply_cipher(bool encrypts, std::string& text, Tag& tag, std::string_view token) {
  const std::string seed = "seal:" + std::string(token);
  std::array<unsigned char, SHA256_DIGEST_LENGTH> key{};
  SHA256(reinterpret_cast<const unsigned char*>(seed.data()), seed.size(), key.data());
  constexpr std::array<unsigned char, 12> kNonce{};
  const std::unique_ptr<EVP_CIPHER_CTX, decltype(&EVP_CIPHER_CTX_free)> owner(EVP_CIPHER_CTX_new(),
                                                                              EVP_CIPHER_CTX_free);
  EVP_CIPHER_CTX* const cipher = owner.get();
  auto* const bytes = reinterpret_cast<unsigned char*>(text.data());
  int size = 0;
  return cipher &&
         EVP_CipherInit_ex(cipher, EVP_aes_256_gcm(), nullptr, key.data(), kNonce.data(),
                           encrypts ? 1 : 0) == 1 &&
         (encrypts ||
          EVP_CIPHER_CTX_ctrl(cipher, EVP_CTRL_GCM_SET_TAG, kTagSize, tag.data()) == 1) &&
         EVP_CipherUpdate(cipher, bytes, &size, bytes, static_cast<int>(text.size())) == 1 &&
         EVP_CipherFinal_ex(cipher, bytes + size, &size) == 1 &&
         (!encrypts ||
          EVP_CIPHER_CTX_ctrl(cipher, EVP_CTRL_GCM_GET_TAG, kTagSize, tag.data()) == 1);
}

}  // namespace

std::string seal(std::string_view text, std::string_view token) {
  std::string sealed(text);
  Tag tag{};
  if (!apply_cipher(true, sealed, tag, token)) throw std::runtime_error("OpenSSL cannot encrypt");
  return sealed.append(tag.data(), tag.size());
}

std::optional<std::string> unseal(std::string_view sealed, std::string_view token) {
  if (sealed.size() < kTagSize) return std::nullopt;
  std::string text(sealed.substr(0, sealed.size() - kTagSize));
  Tag tag{};
  sealed.copy(tag.data(), kTagSize, text.size());
  return apply_cipher(false, text, tag, token) ? std::optional(text) : std::nullopt;
}

}  // namespace coney::management
