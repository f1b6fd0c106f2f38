#pragma once
// Connects a replica's queue to its Raft group. The leader's queue decides, and the outcomes are
// logged. Every replica applies the committed operations to its queue in the same way. Pure; called
// by the queue's shard.

#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "broker/replication/pending_decisions.h"
#include "broker/replication/raft_group.h"
#include "persistence/groups/publish_sessions.h"
#include "persistence/groups/queue_operations.h"

namespace coney {

// The queue of a replica. Its group calls it, and it may call back only log() and publish().
class GroupedQueue {
 public:
  virtual ~GroupedQueue() = default;

  // Applies a committed operation, on every replica. An operation may be repeated, and may be older
  // than the queue's state.
  virtual void apply(const QueueOperation& operation) = 0;
  // Called before the operations of each committed entry.
  virtual void enter_term(RaftTerm /*term*/) {}
  virtual std::string snapshot() const = 0;
  // An empty snapshot leaves the queue unchanged.
  virtual void restore(std::string_view snapshot) = 0;

  // Returns the position for the next message of this level. This method and the following ones are
  // called only on the leader.
  virtual QueuePosition end(QueueLevel level) = 0;
  // The queue makes the decisions from now on, but does not deliver yet.
  virtual void lead() = 0;
  // Sets whether the queue may deliver. It may not while another replica could also be leader.
  virtual void serve(bool may) = 0;
  // Leadership is lost. The consumers are gone, and the queue stops making decisions.
  virtual void follow() = 0;
};

class QueueGroup : public GroupMachine {
 public:
  explicit QueueGroup(GroupedQueue& queue) : queue_(queue) {}

  // Call it before anything else in a turn of the shard.
  void begin_turn(const RaftGroup& group, Milliseconds now);
  // Call it at the end of the turn. Takes up or gives up leadership, and submits the decisions.
  void end_turn(RaftGroup& group, Milliseconds now);
  bool leads() const { return term_ != 0; }
  bool serves() const { return serves_; }
  // The queue could not apply an operation, and is given no further operations.
  bool has_stopped() const { return has_stopped_; }

  // The leader's queue calls the next three methods.
  bool has_decided() const { return !decided_.empty(); }  // Since the last entry.
  void log(const QueueOperation& operation) { decided_.add(operation); }
  // Assigns a position and logs the operation. The message has that position if it is committed.
  QueuePosition publish(QueueLevel level, PublishOperation publish);
  // The first position that publish() would assign. The leader may raise it.
  QueuePosition& next_position(QueueLevel level);

  // GroupMachine
  void apply(RaftIndex index, const RaftEntry& entry) override;
  Payload state() const override;
  void restore(const Payload& state) override;

 protected:
  // Hooks for derived classes.
  virtual void began_to_lead(Milliseconds /*now*/) {}
  virtual void stopped_leading() {}
  // Whether the queue knows which messages the consumers hold. Otherwise it would redeliver them.
  virtual bool knows_consumers(Milliseconds /*now*/) { return true; }
  // Called before a committed publish is applied. A refused publish or a duplicate has no position.
  virtual void noted(const PublishOrigin& /*origin*/, bool /*is_accepted*/,
                     std::optional<QueuePosition> /*stored*/) {}

  // May be called from GroupedQueue::apply(). The next begin_turn() gives up the leadership.
  void stop_applying() { has_stopped_ = true; }
  bool holds_lease() const { return holds_lease_; }  // As of the last begin_turn().
  RaftTerm term() const { return term_; }            // 0 if this replica does not lead.
  RaftIndex applied() const { return applied_; }
  // Returns the last entry with decisions; 0 if some decisions are in no entry yet.
  RaftIndex written_in() const { return entry_ || !decided_.empty() ? 0 : last_entry_; }
  // A consumer has got a message with this position, so no new message may have it or a lower one
  // of its level. That matters only if the message was lost together with a majority of the
  // replicas.
  void skip_past(QueuePosition delivered);
  PublishSessions& sessions() { return sessions_; }
  PendingDecisions& decided() { return decided_; }
  // Submits the pending decisions to the group, even those that could wait.
  void propose_pending(RaftGroup& group, Milliseconds now);

 private:
  void begin_to_lead(RaftTerm term, Milliseconds now);
  void stop_leading();
  void serve(bool may);
  void note(const PublishOrigin& origin, bool is_accepted, std::optional<QueuePosition> stored);

  GroupedQueue& queue_;
  PublishSessions sessions_;
  RaftIndex applied_ = 0;
  bool has_stopped_ = false;
  std::map<QueueLevel, QueuePosition> lowest_free_;  // see skip_past()

  // The remaining fields are used only by the leader.
  RaftTerm term_ = 0;
  bool serves_ = false, holds_lease_ = false;
  std::map<QueueLevel, QueuePosition> next_;  // The next positions, counting uncommitted publishes.
  PendingDecisions decided_;
  Payload entry_;  // An entry that the group has not accepted yet.
  RaftIndex last_entry_ = 0;
};

}  // namespace coney
