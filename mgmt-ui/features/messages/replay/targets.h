#pragma once
// Whether dead letters can go back to the queue that they came from. Used by the management's
// thread.

#include "broker/model/dead_letter/death.h"
#include "mgmt-ui/http/routing/call.h"

namespace coney::management {

// By the name of the origin, which is empty for messages without an x-death header. An obstacle is
// "no_origin", "missing", "same_queue", "exclusive", "access_refused", "unavailable" or "rejected".
// It is empty if the messages can go back.
using Obstacles = std::map<std::string, std::string_view>;

// Where a message returns to, and with which exchange and routing key.
struct WayBack {
  LastDeath death{};
  bool is_proven = false;  // The broker itself has recorded that this very message came that way.
};
// Leads to the queue of the newest entry in x-death.
WayBack way_to_last_death(const Message& message);

// For the dead letter queue `source`. It does not check permissions.
std::string_view obstacle_of(const Vhost* vhost, std::string_view source,
                             const std::string& origin);

// Any client can write an x-death header. So the caller needs the rights to publish the message
// with the exchange and the routing key that it gets back, and to write to its queue.
bool may_replay(const Call& call, const Message& message, const WayBack& way);

// Answers may_replay() for many messages without keeping them, so a backend can be asked in
// between.
class ReplayClaims {
 public:
  void add(const Call& call, const Message& message, const WayBack& way);
  // The number of messages that may not go back. It is final once Call::decide() has run it.
  std::uint64_t refused(const Call& call) const;

 private:
  std::map<std::optional<Permits::Questions>, std::uint64_t> messages_;
};

}  // namespace coney::management
