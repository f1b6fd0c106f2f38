#pragma once
// Keeps the delivery horizon (delivery_horizon.h) of a replicated queue ahead of its consumers, and
// knows which messages an earlier leader may have delivered. Used on the queue's shard.

#include <cstdint>
#include <map>

#include "broker/queue/core/queue_core.h"
#include "broker/queue/replicated/delivery_horizon.h"
#include "broker/queue/replicated/leader_consumers.h"
#include "broker/queue/replicated/replica.h"

namespace coney {

class HorizonKeeper {
 public:
  HorizonKeeper(QueueCore& core, Replica& replica, const LeaderConsumers& consumers)
      : core_(core), replica_(replica), consumers_(consumers) {}

  // ---- on every replica ----
  void enter_term(RaftTerm term) { horizon_.enter_term(term); }
  void apply(const HorizonOperation& horizon);
  void describe(OperationWriter& to) const { horizon_.describe(to); }
  // A snapshot is about to be installed.
  void reset() { horizon_ = {}; }

  // ---- on the leader ----
  void begin_leading();
  void stop_leading();
  // Moves the horizon if the consumers' credit needs that.
  void plan();
  // The horizon of a new lane has to be committed before its first message.
  void plan_for(QueueLevel level) {
    if (!horizon_.has(level)) plan();
  }
  // Moves the horizon back, so that the next leader flags only the messages that were delivered.
  void prepare_handover();
  bool was_seen(QueuePosition position) const;
  const std::map<QueueLevel, QueuePosition>& seen() const { return seen_; }
  bool get_must_wait();

 private:
  bool is_needed() const;
  void plan(std::uint64_t window, bool may_retreat);
  void limit_lanes();

  QueueCore& core_;
  Replica& replica_;
  const LeaderConsumers& consumers_;
  DeliveryHorizon horizon_;
  // By level: earlier leaders may have delivered the messages before this place.
  std::map<QueueLevel, QueuePosition> seen_;
  std::uint64_t credit_ = 0;  // The clients' credit at the last plan().
  std::uint32_t links_ = 0;   // The number of consumers with link credit then.
  bool has_getter_ = false;   // A client has used basic.get in this term.
};

}  // namespace coney
