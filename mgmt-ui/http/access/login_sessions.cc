#include "mgmt-ui/http/access/login_sessions.h"

#include <openssl/rand.h>
#include <openssl/sha.h>

#include <array>
#include <stdexcept>
#include <utility>

#include "mgmt-ui/http/access/sealed_text.h"
#include "persistence/fields.h"

namespace coney::management {
namespace {

// 256 random bits in hexadecimal digits.
std::string random_token() {
  std::array<unsigned char, 32> bytes;
  if (RAND_bytes(bytes.data(), static_cast<int>(bytes.size())) != 1) {
    throw std::runtime_error("OpenSSL gives no random bytes");
  }
  constexpr std::string_view kDigits = "0123456789abcdef";
  std::string token;
  for (unsigned char byte : bytes) token += {kDigits[byte >> 4], kDigits[byte & 15]};
  return token;
}

// The nodes' clocks differ, so a session travels with the time that it has left.
void write_session(std::string& bytes, const std::string& digest,
                   const LoginSessions::Session& session, LoginSessions::Clock::time_point now) {
  if (session.until <= now) return;
  FieldWriter fields(bytes);
  fields(digest);
  fields(session.user);
  fields(session.password_hash);
  fields(static_cast<std::uint64_t>((session.until - now) / std::chrono::milliseconds(1)));
  fields(session.is_closed);
}

}  // namespace

std::string LoginSessions::digest_of(const std::string& token) {
  std::string digest(SHA256_DIGEST_LENGTH, '\0');
  SHA256(reinterpret_cast<const unsigned char*>(token.data()), token.size(),
         reinterpret_cast<unsigned char*>(digest.data()));
  return digest;
}

std::string LoginSessions::open(const std::string& user, std::string password_hash,
                                Clock::time_point until) {
  std::string token = random_token();
  add_own(token, {user, std::move(password_hash), until, false, user});
  return token;
}

std::string LoginSessions::open_with_password(std::string owner, std::string user,
                                              std::string_view password, Clock::time_point until) {
  std::string token = random_token();
  add_own(token, {std::move(user), seal(password, token), until, false, std::move(owner)});
  return token;
}

std::optional<std::string> LoginSessions::Session::password(const std::string& token) const {
  return unseal(password_hash, token);
}

void LoginSessions::add_own(const std::string& token, const Session& session) {
  const std::string& digest = *changed_.insert(digest_of(token)).first;
  open_by_owner_[session.owner].emplace(session.until, digest);
  add(digest, session);
  const auto own = open_by_owner_.find(session.owner);
  if (own != open_by_owner_.end() && own->second.size() > kMaxPerOwner)
    mark_closed(*changed_.insert(own->second.begin()->second).first);
}

void LoginSessions::add(const std::string& digest, Session session) {
  const bool is_closed = session.is_closed;
  const auto [known, is_new] = sessions_.try_emplace(digest, std::move(session));
  if (is_new) by_expiry_.emplace(known->second.until, digest);
  if (is_closed) mark_closed(digest);
  if (sessions_.size() > kMaxSessions) forget_first(closed_.empty() ? by_expiry_ : closed_);
}

void LoginSessions::mark_closed(const std::string& digest) {
  Session& session = sessions_.at(digest);
  session.is_closed = true;
  disown(*closed_.emplace(session.until, digest).first);
}

void LoginSessions::disown(const ByExpiry::value_type& key) {
  const auto own = open_by_owner_.find(sessions_.at(key.second).owner);
  if (own == open_by_owner_.end()) return;
  own->second.erase(key);
  if (own->second.empty()) open_by_owner_.erase(own);
}

void LoginSessions::forget_first(const ByExpiry& sessions) {
  const auto first = by_expiry_.extract(*sessions.begin());
  disown(first.value());
  closed_.erase(first.value());
  sessions_.erase(first.value().second);
}

void LoginSessions::expire(Clock::time_point now) {
  while (!by_expiry_.empty() && by_expiry_.begin()->first <= now) forget_first(by_expiry_);
}

const LoginSessions::Session* LoginSessions::find(const std::string& token,
                                                  Clock::time_point now) const {
  return find_by_digest(digest_of(token), now);
}

const LoginSessions::Session* LoginSessions::find_by_digest(const std::string& digest,
                                                            Clock::time_point now) const {
  const auto found = sessions_.find(digest);
  const bool is_open = found != sessions_.end() && !found->second.is_closed;
  return is_open && now < found->second.until ? &found->second : nullptr;
}

void LoginSessions::close(const std::string& token) {
  const auto found = sessions_.find(digest_of(token));
  if (found == sessions_.end() || found->second.is_closed) return;
  mark_closed(*changed_.insert(found->first).first);
}

std::string LoginSessions::encode_all(Clock::time_point now) const {
  std::string bytes;
  for (const auto& [digest, session] : sessions_) write_session(bytes, digest, session, now);
  return bytes;
}

std::string LoginSessions::take_news(Clock::time_point now) {
  expire(now);
  std::string bytes;
  for (const std::string& digest : std::exchange(changed_, {})) {
    const auto found = sessions_.find(digest);
    if (found != sessions_.end()) write_session(bytes, digest, found->second, now);
  }
  return bytes;
}

void LoginSessions::merge(std::string_view bytes, Clock::time_point now) {
  constexpr std::uint64_t kLongest = std::uint64_t{1} << 40;  // The clock must not overflow.
  expire(now);
  for (FieldReader fields(bytes); fields.left() != 0;) {
    std::string digest;
    Session session;
    std::uint64_t left = 0;
    fields(digest);
    fields(session.user);
    fields(session.password_hash);
    fields(left);
    fields(session.is_closed);
    if (!fields.ok()) return;
    session.until = now + std::chrono::milliseconds(std::min(left, kLongest));
    add(digest, std::move(session));
  }
}

}  // namespace coney::management
