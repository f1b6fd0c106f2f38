#pragma once
// What the consumers of a front have and have not settled. Consecutive messages of one consumer
// take one entry. Pure.

#include <cstdint>
#include <map>
#include <vector>

#include "broker/replication/proxy_messages.h"

namespace coney {

class HeldMessages {
 public:
  // One that is held already stays with its consumer.
  void add(QueuePosition position, ProxyConsumer consumer);
  // Those among them that were held, in order and in as few ranges as can be.
  std::vector<PositionRange> remove(QueuePosition first, std::uint64_t count);
  bool contains(QueuePosition position) const;
  std::vector<HeldMessage> all() const;

 private:
  struct Run {
    QueuePosition end = 0;
    ProxyConsumer consumer = 0;
  };
  void begin_run_at(QueuePosition position);

  std::map<QueuePosition, Run> runs_;  // by their first
};

}  // namespace coney
