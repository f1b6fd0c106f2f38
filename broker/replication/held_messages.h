#pragma once
// The unsettled messages of a proxy's consumers. Consecutive messages of one consumer share an
// entry. Pure.

#include <cstdint>
#include <map>
#include <vector>

#include "broker/replication/proxy_messages.h"

namespace coney {

class HeldMessages {
 public:
  // A message that is already held stays with its consumer.
  void add(QueuePosition position, ProxyConsumer consumer);
  // Returns the removed positions that were held, in order and in as few ranges as possible.
  std::vector<PositionRange> remove(QueuePosition first, std::uint64_t count);
  bool contains(QueuePosition position) const;
  std::vector<HeldMessage> all() const;

 private:
  struct Run {
    QueuePosition end = 0;
    ProxyConsumer consumer = 0;
  };
  void begin_run_at(QueuePosition position);

  std::map<QueuePosition, Run> runs_;  // Keyed by the first position.
};

}  // namespace coney
