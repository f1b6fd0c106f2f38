#pragma once
// Decides whether a waiting message has failed for good, where it first failed, and why.
// docs/dead-letters.md states the rules. Pure.

#include "mgmt-ui/features/messages/replay/targets.h"

namespace coney::management::inbox {

// What the decision needs to know of the message's vhost.
class Surroundings {
 public:
  virtual ~Surroundings() = default;
  // Returns null if the queue does not exist.
  virtual const QueueSettings* settings_of(std::string_view queue) const = 0;
  virtual bool has_consumers(std::string_view queue) const = 0;
  // The queues that would get the message. An empty name stands for queues that cannot be named.
  virtual std::vector<std::string> route(std::string_view exchange, std::string_view key,
                                         const Message& message) = 0;
};

struct Failure {
  WayBack way{};                 // Its queue is empty if the origin is unknown.
  std::string_view framework{};  // That of an ErrorReport, "celery", or empty.
  std::string cause{};  // The exception or the task, and otherwise the error without its ids.
  std::string error{};  // The beginning of the exception's message.
  bool cause_quotes_error = false;

  // Is equal for the failures of one group, on all nodes.
  std::uint64_t group() const;
};

// `holder` is the queue in which the message waits.
std::optional<Failure> failure_of(const Message& message, std::string_view holder,
                                  Surroundings& vhost);

}  // namespace coney::management::inbox
