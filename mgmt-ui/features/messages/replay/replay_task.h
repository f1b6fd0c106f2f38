#pragma once
// Tells a replay which messages it is about, and what becomes of them. Used by the management's
// thread.

#include "mgmt-ui/features/messages/replay/targets.h"

namespace coney::management {

// Compares by the order of the queue, in which higher priorities come first.
inline bool precedes(MessagePlace one, MessagePlace other) {
  return one.level != other.level ? one.level > other.level : one.position < other.position;
}

class ReplayTask {
 public:
  virtual ~ReplayTask() = default;

  // No selected message precedes front(), and each precedes end() if there is one.
  virtual MessagePlace front() const { return {UINT8_MAX, 0}; }
  virtual std::optional<MessagePlace> end() const { return std::nullopt; }
  // Returns nullopt for a message that is not meant.
  virtual std::optional<WayBack> select(const BrowsedMessage& browsed) = 0;

  // Between these two calls, select() sees each message once, and nothing is moved yet. If
  // accept_count() returns false, the queue is not as the user saw it, and the replay stops.
  virtual void begin_count() {}
  virtual bool accept_count() { return true; }

  // Returns the message as it is to arrive, or null if it cannot be edited.
  virtual MessageRef edited(const MessageRef& message) const { return message; }
  virtual void describe(AuditEvent& /*event*/) const {}
};

}  // namespace coney::management
