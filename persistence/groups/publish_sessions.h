#pragma once
// The outcome of each publish whose answer may not have reached its proxy. The outcomes are
// replicated, because proxies resend unanswered publishes to a new leader, which has to store each
// message only once and give the same answer as its predecessor. Pure.

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>

#include "persistence/groups/queue_operations.h"

namespace coney {

class PublishSessions {
 public:
  enum class Outcome : std::uint8_t { kUnknown, kStored, kRefused };

  // Records the outcome of a committed operation. A different incarnation of a node replaces the
  // previous one: a node has one link at a time, so the publishes of two incarnations never mix.
  void note(const PublishOrigin& origin, Outcome outcome);
  // Returns nullopt if the proxy already has the answer.
  std::optional<Outcome> find(const ProxyId& proxy, Sequence sequence) const;

  void append_to(std::string& bytes) const;
  // Reads the output of append_to() from the start of `bytes`.
  static PublishSessions read(encoding::Cursor& bytes);

 private:
  struct Session {
    std::uint64_t incarnation = 0;
    Sequence answered = 0;
    std::deque<Outcome> outcomes;  // For the publishes after `answered`.
  };
  const Session* session(const ProxyId& proxy) const;

  std::map<NodeNumber, Session> sessions_;
};

}  // namespace coney
