#pragma once
// Logins by cookie: a random token stands for a user until it expires or is closed. The sessions
// are kept in memory, and the nodes of a cluster merge theirs. A closed session is remembered until
// it would have expired, so that a merge cannot bring it back. Bounded; used by one thread.

#include <chrono>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

namespace coney::management {

class LoginSessions {
 public:
  using Clock = std::chrono::steady_clock;
  // Beyond this, closed sessions go first, and then the session that expires first.
  static constexpr std::size_t kMaxSessions = 10'000;
  // A user who opens more at one node closes their own oldest session.
  static constexpr std::size_t kMaxPerOwner = 1'000;

  // For an internal user. The session ends when the user's `password_hash` is another.
  std::string open(const std::string& user, std::string password_hash, Clock::time_point until);
  // For a user of another backend, which every node has to be able to ask again. `user` is the name
  // that the client has sent, and `owner` is the name that the backend has given.
  std::string open_with_password(std::string owner, std::string user, std::string_view password,
                                 Clock::time_point until);
  struct Session {
    std::string user;
    std::string password_hash;  // Or the password, sealed with the token.
    Clock::time_point until;
    bool is_closed = false;
    std::string owner{};  // Only the node that has opened the session knows it.

    // Returns nullopt unless the session is from open_with_password().
    std::optional<std::string> password(const std::string& token) const;
  };
  // Null: there is none, or not any more.
  const Session* find(const std::string& token, Clock::time_point now) const;
  // A digest names a session to other nodes.
  static std::string digest_of(const std::string& token);
  const Session* find_by_digest(const std::string& digest, Clock::time_point now) const;
  void close(const std::string& token);

  // These encode all sessions, and those that were opened or closed here since the last call. The
  // bytes hold digests of the tokens, with which nobody can log in.
  std::string encode_all(Clock::time_point now) const;
  std::string take_news(Clock::time_point now);
  // Takes what another node has encoded. Ignores everything from the first malformed session on.
  void merge(std::string_view bytes, Clock::time_point now);

 private:
  using ByExpiry = std::set<std::pair<Clock::time_point, std::string>>;

  void add_own(const std::string& token, const Session& session);
  void add(const std::string& digest, Session session);
  void mark_closed(const std::string& digest);
  void disown(const ByExpiry::value_type& key);
  void forget_first(const ByExpiry& sessions);
  void expire(Clock::time_point now);

  std::map<std::string, Session> sessions_;  // By the digest of the token.
  ByExpiry by_expiry_, closed_;
  std::map<std::string, ByExpiry> open_by_owner_;
  std::set<std::string> changed_;
};

}  // namespace coney::management
