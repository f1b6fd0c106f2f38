#include "broker/cluster/link_tls.h"

#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/ssl.h>

#include <algorithm>
#include <new>

#include "broker/transport/openssl_error.h"

namespace coney {
namespace {

// These three are part of the protocol between nodes.
constexpr std::string_view kIdentity = "Coney node";
constexpr std::string_view kSalt = "Coney link key 1";
constexpr int kRounds = 200'000;

constexpr std::size_t kRecord = SSL3_RT_MAX_PLAIN_LENGTH;
constexpr int kRecordsAtOnce = 16;

}  // namespace

SharedKeyContext::SharedKeyContext(std::string_view secret) : context_(SSL_CTX_new(TLS_method())) {
  const int derived =
      PKCS5_PBKDF2_HMAC(secret.data(), static_cast<int>(secret.size()),
                        reinterpret_cast<const unsigned char*>(kSalt.data()), kSalt.size(), kRounds,
                        EVP_sha256(), static_cast<int>(key_.size()), key_.data());
  if (context_ == nullptr || derived != 1) throw std::bad_alloc();
  SSL_CTX_set_app_data(context_, this);
  SSL_CTX_set_min_proto_version(context_, TLS1_3_VERSION);
  SSL_CTX_set_ciphersuites(context_, "TLS_AES_128_GCM_SHA256");
  SSL_CTX_set_num_tickets(context_, 0);
  // A server may answer with a certificate instead. That gains it nothing, because the proofs that
  // follow the handshake are bound to the session.
  SSL_CTX_set_psk_client_callback(context_, [](SSL* session, const char*, char* identity, unsigned,
                                               unsigned char* key, unsigned room) {
    identity[kIdentity.copy(identity, kIdentity.size())] = '\0';
    return copy_key(session, key, room);
  });
  SSL_CTX_set_psk_server_callback(
      context_, [](SSL* session, const char* identity, unsigned char* key, unsigned room) {
        return identity == kIdentity ? copy_key(session, key, room) : 0U;
      });
}

SharedKeyContext::~SharedKeyContext() {
  SSL_CTX_free(context_);
}

unsigned SharedKeyContext::copy_key(SSL* session, unsigned char* to, unsigned room) {
  const auto& key =
      static_cast<const SharedKeyContext*>(SSL_CTX_get_app_data(SSL_get_SSL_CTX(session)))->key_;
  if (room < key.size()) return 0;
  std::ranges::copy(key, to);
  return static_cast<unsigned>(key.size());
}

LinkTls::LinkTls(SSL_CTX* context, bool dials) : session_(SSL_new(context), SSL_free) {
  if (!session_) throw std::bad_alloc();
  SSL_set_bio(session_.get(), BIO_new(BIO_s_mem()), BIO_new(BIO_s_mem()));
  dials ? SSL_set_connect_state(session_.get()) : SSL_set_accept_state(session_.get());
}

void LinkTls::receive(std::string_view bytes) {
  BIO_write(SSL_get_rbio(session_.get()), bytes.data(), static_cast<int>(bytes.size()));
}

Payload LinkTls::take_output() {
  BIO* const output = SSL_get_wbio(session_.get());
  const std::size_t size = BIO_ctrl_pending(output);
  if (size == 0) return nullptr;
  std::shared_ptr<char[]> memory = std::make_unique_for_overwrite<char[]>(size);
  BIO_read(output, memory.get(), static_cast<int>(size));
  const std::string_view bytes(memory.get(), size);
  return {std::move(memory), bytes};
}

// Call it after an OpenSSL call has failed. Records the reason if more input cannot help.
bool LinkTls::needs_input(int result) {
  const int error = SSL_get_error(session_.get(), result);
  if (error == SSL_ERROR_WANT_READ) return true;
  failure_ = error == SSL_ERROR_ZERO_RETURN ? "it has given up the link" : take_openssl_error();
  return false;
}

LinkTls::Handshake LinkTls::shake_hands() {
  ERR_clear_error();
  const int result = SSL_do_handshake(session_.get());
  if (result == 1) return Handshake::kDone;
  const int reason = ERR_GET_REASON(ERR_peek_error());
  if (needs_input(result)) return Handshake::kUnderWay;
  // Different versions of OpenSSL report a wrong key with different alerts.
  const bool is_wrong_key = reason == SSL_R_BINDER_DOES_NOT_VERIFY ||
                            reason == SSL_R_SSLV3_ALERT_ILLEGAL_PARAMETER ||
                            reason == SSL_R_TLSV1_ALERT_DECRYPT_ERROR;
  return is_wrong_key ? Handshake::kWrongKey : Handshake::kFailed;
}

std::optional<std::string> LinkTls::session_key() {
  constexpr std::string_view kLabel = "EXPERIMENTAL Coney node";
  std::string key(32, '\0');
  const int made =
      SSL_export_keying_material(session_.get(), reinterpret_cast<unsigned char*>(key.data()),
                                 key.size(), kLabel.data(), kLabel.size(), nullptr, 0, 0);
  return made == 1 ? std::optional(key) : std::nullopt;
}

std::optional<std::size_t> LinkTls::decrypt(std::span<char> room) {
  ERR_clear_error();
  std::size_t count = 0;
  const int result = SSL_read_ex(session_.get(), room.data(), room.size(), &count);
  if (result == 1) return count;
  return needs_input(result) ? std::optional<std::size_t>(0) : std::nullopt;
}

Payload LinkTls::close() {
  if (!failure_.empty()) return nullptr;
  SSL_shutdown(session_.get());
  return take_output();
}

bool LinkTls::encrypt(std::deque<Payload>& pieces) {
  for (int records = 0; records != kRecordsAtOnce && !pieces.empty(); ++records) {
    record_.clear();
    while (!pieces.empty() && record_.size() != kRecord) {
      Payload& piece = pieces.front();
      const std::size_t taken = std::min(piece->size(), kRecord - record_.size());
      record_.append(piece->substr(0, taken));
      if (taken == piece->size()) {
        pieces.pop_front();
      } else {
        piece = {piece.owner(), piece->substr(taken)};
      }
    }
    const int size = static_cast<int>(record_.size());
    if (size != 0 && SSL_write(session_.get(), record_.data(), size) != size) {
      failure_ = take_openssl_error();
      return false;
    }
  }
  return true;
}

}  // namespace coney
