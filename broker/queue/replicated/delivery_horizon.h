#pragma once
// Tells a new leader of a quorum queue which messages may have been delivered.
//
// Deliveries are not in the log. Instead the leader commits a horizon for each lane, a little ahead
// of its consumers' credit, and delivers nothing beyond it. The next leader flags only the messages
// before the horizon as redelivered. A leader of version 0.2.0 commits no horizon, and then all
// messages are flagged. Pure; each replica has an instance.

#include <cstdint>
#include <map>
#include <optional>

#include "persistence/groups/queue_operations.h"

namespace coney {

class DeliveryHorizon {
 public:
  // The horizon is this far beyond the consumers' credit, so that they need not wait for a commit
  // after each ack.
  static constexpr std::uint64_t kMargin = 32;

  // ---- on every replica ----
  void enter_term(RaftTerm term);
  void apply(const HorizonOperation& horizon);
  // Adds the committed horizon to a snapshot.
  void describe(OperationWriter& to) const;
  // The previous leader has delivered only messages before this place. Nullopt if that is unknown.
  std::optional<QueuePosition> inherited(QueueLevel level) const;

  // ---- on the leader ----
  bool is_in_use() const { return !lanes_.empty(); }
  bool has(QueueLevel level) const { return lanes_.contains(level); }
  // The lane's next message is at `next`, and the leader wants to deliver up to `end`. The horizon
  // moves forward in steps, and back only with `may_retreat`.
  void plan(QueueLevel level, QueuePosition next, QueuePosition end, bool may_retreat);
  // The operation to log when plan() has changed something.
  std::optional<HorizonOperation> take_change();
  // The leader may deliver the messages before this place. REQUIRES: has(level)
  QueuePosition allowed(QueueLevel level) const { return lanes_.at(level).allowed; }
  void stop_leading();

 private:
  struct Lane {
    QueuePosition planned = 0;
    QueuePosition allowed = 0;
  };

  RaftTerm term_ = 0;  // The term of the last committed entry.
  std::optional<HorizonOperation> committed_, previous_;

  std::map<QueueLevel, Lane> lanes_;
  bool has_changed_ = false;
  std::uint64_t uncommitted_ = 0;  // Operations that were logged and not applied.
  // The last uncommitted operation that retreats, counted from the first uncommitted operation.
  // Earlier operations must not move `allowed` forward.
  std::uint64_t retreats_at_ = 0;
};

}  // namespace coney
