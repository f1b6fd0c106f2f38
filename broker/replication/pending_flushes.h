#pragma once
// Transactions that wait until a replicated queue has committed their settlements. Pure; each
// LeaderSession has one.

#include <cstdint>
#include <map>
#include <span>
#include <vector>

#include "broker/replication/settlement.h"
#include "persistence/groups/queue_operations.h"

namespace coney {

class PendingFlushes {
 public:
  struct Outcome {
    Sequence call = 0;
    bool is_whole = true;
  };

  bool empty() const { return flushes_.empty(); }
  // The settlements of these messages are to follow. REQUIRES: there is at least one.
  void add(Sequence call, std::span<const QueuePosition> positions);
  // These messages are in the proxy's settlement with this number. A flush fails if one of its
  // messages is requeued first, which a client can do with the tag of an earlier delivery.
  void settled(PositionRange run, Settlement how, std::uint64_t settlement);
  // The queue has given the message to another client.
  void lost(QueuePosition position);
  // Removes and returns the flushes that have failed, and those whose settlements all have a number
  // of at most `committed`.
  std::vector<Outcome> take_finished(std::uint64_t committed);

 private:
  struct Flush {
    Outcome outcome;
    std::map<QueuePosition, bool> is_settled;
    std::size_t unsettled = 0;
    std::uint64_t last_settlement = 0;
  };
  std::vector<Flush> flushes_;
};

}  // namespace coney
