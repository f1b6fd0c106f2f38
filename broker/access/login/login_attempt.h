#pragma once
// One login on its way along a chain of backends. It runs on the client's thread.

#include <memory>
#include <optional>
#include <vector>

#include "broker/access/login/logins.h"

namespace coney {

class Logins::Attempt : public std::enable_shared_from_this<Attempt> {
 public:
  Attempt(Logins& logins, Request request, Then then)
      : logins_(logins), request_(std::move(request)), then_(std::move(then)) {}

  // Returns nullopt while a server is being asked.
  std::optional<LoginOutcome> go_on();

 private:
  using Role = LoginOutcome::Step::Role;

  // One backend's part in an entry of the chain.
  struct Turn {
    BackendKind backend = BackendKind::kInternal;
    Role role = Role::kBoth;
    bool is_cached = false;
  };

  void begin(const ChainEntry& entry);
  Credentials credentials() const;
  std::string cache_key(bool is_cached) const;
  std::optional<LoginAnswer> ask();
  void take(LoginAnswer answer);
  void authorize(LoginAnswer answer);

  Logins& logins_;
  const Request request_;
  const Then then_;
  std::size_t next_entry_ = 0;
  std::vector<Turn> turns_;  // Those that remain of the current entry. The first one is due.
  Principal principal_;      // What the backends of the current entry have said so far.
  LoginOutcome outcome_;
};

}  // namespace coney
