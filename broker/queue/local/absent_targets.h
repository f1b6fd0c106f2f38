// The targets of a queue's at-most-once dead letters whose nodes are away. Letters wait for such a
// target until its absence is too long for a pause. Used on the queue's shard.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "broker/queue/interfaces/queue_host.h"

namespace coney {

class AbsentTargets {
 public:
  bool empty() const { return by_name_.empty(); }
  // Whether the letter that the host's catalog has routed last has to wait for a target.
  bool must_wait(QueueHost& host, const QueueRecord& source);
  // Forgets the targets that are back or deleted. `vhost` may be null.
  void update(const Vhost* vhost);

 private:
  struct Absence {
    std::uint64_t since = 0;  // By QueueHost::uptime().
    bool is_given_up = false;
  };

  std::map<std::string, Absence> by_name_;
};

}  // namespace coney
