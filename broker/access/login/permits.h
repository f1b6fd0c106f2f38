#pragma once
// The answers of a backend's server about one user. Code that checks permissions stays synchronous:
// a check without an answer fails and is noted, the owner has the noted questions asked, and then
// runs the code again. So all checks must precede the code's first effect. Used by one thread.

#include <functional>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include "broker/access/login/logins.h"

namespace coney {

class Permits {
 public:
  using Questions = std::vector<std::string>;  // Their keys.

  // Returns null if the question has no answer yet.
  const Verdict* find(const Question& question) const;
  // Asks a few questions at a time, so that one client cannot fill the backend's queue. `then` runs
  // on the caller's thread. This object has to live for as long as the client can be woken.
  void ask(Logins& logins, const Principal& principal, Questions questions, const Suspend& suspend,
           std::function<void()> then);

  // Keeps only grants, and only a bounded number of them.
  void trim();
  void clear() { answers_.clear(); }
  bool has_failure() const;

 private:
  std::unordered_map<std::string, Verdict> answers_;
};

}  // namespace coney
