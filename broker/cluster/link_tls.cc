#include "broker/cluster/link_tls.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/sha.h>
#include <openssl/ssl.h>

#include <algorithm>
#include <cassert>
#include <new>

#include "broker/base/transport/openssl_error.h"

namespace coney {
namespace {

// These three are part of the protocol between nodes.
constexpr std::string_view kIdentity = "Coney node";
constexpr std::string_view kSalt = "Coney link key 1";
constexpr int kRounds = 200'000;

constexpr std::size_t kRecord = SSL3_RT_MAX_PLAIN_LENGTH;
constexpr std::size_t kRecordsAtOnce = 16;
constexpr std::size_t kRecordOverhead = 32;  // A little more than TLS 1.3 adds to a record.

}  // namespace

// The identity reveals no more than the handshake does: both only allow guesses at the derived key.
SharedKeyContext::Key::Key(std::string_view secret) {
  const int derived =
      PKCS5_PBKDF2_HMAC(secret.data(), static_cast<int>(secret.size()),
                        reinterpret_cast<const unsigned char*>(kSalt.data()), kSalt.size(), kRounds,
                        EVP_sha256(), static_cast<int>(bytes.size()), bytes.data());
  if (derived != 1) throw std::bad_alloc();
  std::array<unsigned char, SHA256_DIGEST_LENGTH> digest{};
  SHA256(bytes.data(), bytes.size(), digest.data());
  identity = fmt::format("{} {:02x}", kIdentity, fmt::join(digest.begin(), digest.begin() + 8, ""));
}

unsigned SharedKeyContext::Key::copy(unsigned char* to, unsigned room) const {
  if (room < bytes.size()) return 0;
  std::ranges::copy(bytes, to);
  return static_cast<unsigned>(bytes.size());
}

SharedKeyContext::SharedKeyContext(std::string_view secret, std::string_view accepted_secret)
    : key_(secret), context_(SSL_CTX_new(TLS_method())) {
  if (context_ == nullptr) throw std::bad_alloc();
  if (!accepted_secret.empty()) accepted_key_.emplace(accepted_secret);
  SSL_CTX_set_app_data(context_, this);
  SSL_CTX_set_min_proto_version(context_, TLS1_3_VERSION);
  SSL_CTX_set_ciphersuites(context_, "TLS_AES_128_GCM_SHA256");
  SSL_CTX_set_num_tickets(context_, 0);
  // A server may answer with a certificate instead. That gains it nothing, because the proofs that
  // follow the handshake are bound to the session.
  SSL_CTX_set_psk_client_callback(context_, [](SSL* session, const char*, char* identity, unsigned,
                                               unsigned char* key, unsigned room) {
    const Key& own = of(session).key_;
    identity[own.identity.copy(identity, own.identity.size())] = '\0';
    return own.copy(key, room);
  });
  // An unknown identity gets this node's own key, so that both sides see a wrong key.
  SSL_CTX_set_psk_server_callback(
      context_, [](SSL* session, const char* identity, unsigned char* key, unsigned room) {
        const std::optional<Key>& accepted = of(session).accepted_key_;
        const bool is_accepted = accepted && accepted->identity == identity;
        return (is_accepted ? *accepted : of(session).key_).copy(key, room);
      });
}

SharedKeyContext::~SharedKeyContext() {
  SSL_CTX_free(context_);
}

const SharedKeyContext& SharedKeyContext::of(SSL* session) {
  return *static_cast<const SharedKeyContext*>(SSL_CTX_get_app_data(SSL_get_SSL_CTX(session)));
}

LinkTls::LinkTls(SSL_CTX* context, bool dials) : session_(SSL_new(context), SSL_free) {
  BIO* const bio = session_ ? wire_->new_bio() : nullptr;
  if (bio == nullptr) throw std::bad_alloc();
  SSL_set_bio(session_.get(), bio, bio);
  dials ? SSL_set_connect_state(session_.get()) : SSL_set_accept_state(session_.get());
}

void LinkTls::receive(std::string_view bytes) {
  assert(!wire_->has_input());
  wire_->set_input(bytes);
}

Payload LinkTls::take_output() {
  return wire_->take_output();
}

// Call it after an OpenSSL call has failed. Records the reason if more input cannot help.
bool LinkTls::needs_input(int result) {
  const int error = SSL_get_error(session_.get(), result);
  if (error == SSL_ERROR_WANT_READ && !wire_->has_input()) return true;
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

// The result is valid until the next call. A large piece is encrypted where it lies.
std::string_view LinkTls::next_record(std::deque<Payload>& pieces) {
  const auto take = [&pieces](std::size_t most) {
    Payload& piece = pieces.front();
    const std::string_view taken = piece->substr(0, most);
    piece = {piece.owner(), piece->substr(taken.size())};
    return taken;
  };
  if (pieces.front()->size() > kRecord) return take(kRecord);
  record_.clear();
  while (!pieces.empty() && record_.size() != kRecord) {
    record_.append(take(kRecord - record_.size()));
    if (pieces.front()->empty()) pieces.pop_front();
  }
  return record_;
}

bool LinkTls::encrypt(std::deque<Payload>& pieces) {
  constexpr std::size_t kMostBytes = kRecordsAtOnce * kRecord;
  std::size_t bytes = 0;
  for (auto piece = pieces.begin(); piece != pieces.end() && bytes < kMostBytes; ++piece)
    bytes = std::min(bytes + (*piece)->size(), kMostBytes);
  if (bytes != 0) wire_->reserve(bytes + (bytes / kRecord + 1) * kRecordOverhead);
  for (std::size_t records = 0; records != kRecordsAtOnce && !pieces.empty(); ++records) {
    const std::string_view record = next_record(pieces);
    const int size = static_cast<int>(record.size());
    if (size != 0 && SSL_write(session_.get(), record.data(), size) != size) {
      failure_ = take_openssl_error();
      return false;
    }
  }
  return true;
}

}  // namespace coney
