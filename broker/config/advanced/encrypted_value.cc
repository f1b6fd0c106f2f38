#include "broker/config/advanced/encrypted_value.h"

#include <openssl/err.h>
#include <openssl/evp.h>

#include <array>
#include <boost/beast/core/detail/base64.hpp>
#include <memory>

#include "broker/config/advanced/term_values.h"
#include "broker/config/text_file.h"

namespace coney::advanced {
namespace {

struct Decoder {
  std::string passphrase;
  const EVP_CIPHER* cipher = nullptr;
  const EVP_MD* hash = nullptr;
  int iterations = 1;
};

FileText passphrase_of(const Term* given) {
  if (given && is_property(*given) && given->elements[0].text == "file") {
    const std::string& path = given->elements[1].text;
    const FileText read = read_value_file(path);
    if (!read.error.empty()) return {{}, path + ": " + read.error};
    return {read.text.substr(0, read.text.find_first_of("\r\n")), {}};
  }
  if (given && is_text(*given) && given->kind != Term::Kind::kAtom) return {given->text, {}};
  return {{}, "config_entry_decoder needs a passphrase, as a text or as {file, Path}"};
}

// Turns one of Erlang's names, of today or of older versions, into OpenSSL's.
std::string algorithm_name(const Term* given, const char* otherwise) {
  std::string name = given ? given->text : otherwise;
  if (name == "sha") return "sha1";
  if (name == "blake2b" || name == "blake2s") return name + (name == "blake2b" ? "512" : "256");
  if (name == "aes_cbc128" || name == "aes_cbc256") return "aes-" + name.substr(7) + "-cbc";
  if (name.ends_with("cfb128")) name.resize(name.size() - 3);
  std::ranges::replace(name, '_', '-');
  return name;
}

SetupResult<Decoder> decoder_of(const Term& settings) {
  constexpr int kMostIterations = 10'000'000;
  const FileText passphrase = passphrase_of(find_property(settings, "passphrase"));
  if (!passphrase.error.empty()) return SetupError{passphrase.error};
  const std::string cipher = algorithm_name(find_property(settings, "cipher"), "aes_128_cbc");
  const std::string hash = algorithm_name(find_property(settings, "hash"), "sha256");
  Decoder decoder{passphrase.text, EVP_get_cipherbyname(cipher.c_str()),
                  EVP_get_digestbyname(hash.c_str())};
  if (!decoder.cipher || !decoder.hash)
    return SetupError{fmt::format("OpenSSL has no algorithm '{}'", decoder.cipher ? hash : cipher)};
  if (const Term* count = find_property(settings, "iterations")) {
    if (count->integer < 1 || count->integer > kMostIterations)
      return SetupError{fmt::format("the iterations must be from 1 to {}", kMostIterations)};
    decoder.iterations = static_cast<int>(count->integer);
  }
  return decoder;
}

// Returns an empty text if that fails. RabbitMQ also pads for stream ciphers, which OpenSSL does
// not.
std::string decrypted(std::string_view text, const Decoder& decoder) {
  namespace base64 = boost::beast::detail::base64;
  constexpr int kSalt = 16;
  std::vector<unsigned char> bytes(text.size() + 3);
  const int head = kSalt + EVP_CIPHER_get_iv_length(decoder.cipher);
  int size = static_cast<int>(base64::decode(bytes.data(), text.data(), text.size()).first) - head;
  std::string plain(bytes.size() + EVP_MAX_BLOCK_LENGTH, '\0');
  std::array<unsigned char, EVP_MAX_KEY_LENGTH> key{};
  const std::unique_ptr<EVP_CIPHER_CTX, decltype(&EVP_CIPHER_CTX_free)> context(
      EVP_CIPHER_CTX_new(), EVP_CIPHER_CTX_free);
  const bool is_done =
      context && size > 0 &&
      PKCS5_PBKDF2_HMAC(decoder.passphrase.data(), static_cast<int>(decoder.passphrase.size()),
                        bytes.data(), kSalt, decoder.iterations, decoder.hash,
                        EVP_CIPHER_get_key_length(decoder.cipher), key.data()) == 1 &&
      EVP_DecryptInit(context.get(), decoder.cipher, key.data(), bytes.data() + kSalt) == 1 &&
      EVP_CIPHER_CTX_set_padding(context.get(), 0) == 1 &&
      EVP_DecryptUpdate(context.get(), reinterpret_cast<unsigned char*>(plain.data()), &size,
                        bytes.data() + head, size) == 1;
  ERR_clear_error();
  if (!is_done || size == 0) return {};
  plain.resize(static_cast<std::size_t>(size));
  const auto padding = static_cast<unsigned char>(plain.back());
  return padding > plain.size() ? "" : plain.substr(0, plain.size() - padding);
}

}  // namespace

SetupResult<Term> decrypt_value(std::string_view base64, const Term& decoder) {
  const std::string failure = "the value cannot be decrypted: ";
  const auto parsed = decoder_of(decoder);
  if (!parsed) return SetupError{failure + parsed.error().reason};
  if (auto term = erlang::decode_external(decrypted(base64, *parsed))) return std::move(*term);
  return SetupError{failure +
                    "check the passphrase, cipher, hash and iterations in config_entry_decoder"};
}

}  // namespace coney::advanced
