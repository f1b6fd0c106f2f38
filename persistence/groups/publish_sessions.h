#pragma once
// What became of each publish that its front may not know the answer of. Part of what is
// replicated: a new leader is sent again what was not answered, and has to store it once and to
// answer as the one before. Pure.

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

  // Of a committed operation. Another run of a node replaces the one before: a node has one link at
  // a time, so nothing of a run comes after something of the next.
  void note(const PublishOrigin& origin, Outcome outcome);
  // nullopt: the front had the answer.
  std::optional<Outcome> find(const ProxyId& front, Sequence sequence) const;

  void append_to(std::string& bytes) const;
  // What append_to() wrote, at the front of `bytes`.
  static PublishSessions read(encoding::Cursor& bytes);

 private:
  struct Session {
    std::uint64_t run = 0;
    Sequence answered = 0;
    std::deque<Outcome> outcomes;  // of those behind `answered`
  };
  const Session* session(const ProxyId& front) const;

  std::map<NodeNumber, Session> sessions_;
};

}  // namespace coney
