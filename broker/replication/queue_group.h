#pragma once
// What a member does for its replicated queue: the leader's queue decides, and it is written down
// what came of it; what is committed happens to the queue in the same way on every member. Pure;
// called by the shard that the queue lives on.

#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "broker/replication/raft_group.h"
#include "persistence/groups/publish_sessions.h"
#include "persistence/groups/queue_operations.h"

namespace coney {

// The queue of a member. Called by its group: may call log() and publish(), and nothing else.
class GroupedQueue {
 public:
  virtual ~GroupedQueue() = default;

  // On every member: it is committed. May come again, and of a time that the queue is beyond.
  virtual void apply(const QueueOperation& operation) = 0;
  // Before the operations of each committed entry.
  virtual void enter_term(RaftTerm /*term*/) {}
  virtual std::string snapshot() const = 0;
  virtual void restore(std::string_view image) = 0;  // empty: the queue is what it was

  // The position that the next message of this level gets. Leaders only, as all that follows.
  virtual QueuePosition end(QueueLevel level) = 0;
  // From now on it decides. It delivers nothing yet.
  virtual void lead() = 0;
  // May it deliver? Not while another could lead as well.
  virtual void serve(bool may) = 0;
  // Another leads: consumers are gone, and nothing is decided any more.
  virtual void follow() = 0;
};

class QueueGroup : public GroupMachine {
 public:
  explicit QueueGroup(GroupedQueue& queue) : queue_(queue) {}

  // Before anything else in a turn of the shard.
  void begin_turn(const RaftGroup& group, Milliseconds now);
  // After it: takes or leaves the lead, and writes down what was decided.
  void end_turn(RaftGroup& group, Milliseconds now);
  bool leads() const { return term_ != 0; }
  bool serves() const { return serves_; }

  // For the queue, while it leads.
  bool has_decided() const { return !decided_.empty(); }  // in this turn
  void log(const QueueOperation& operation) { decided_.add(operation); }
  // The message has this position if it is ever committed. Its operation gets one.
  QueuePosition publish(QueueLevel level, PublishOperation publish);

  // GroupMachine
  void apply(RaftIndex index, const RaftEntry& entry) override;
  Payload state() const override;
  void restore(const Payload& state) override;

 protected:
  // For who has more to do than the queue.
  virtual void began_to_lead(Milliseconds /*now*/) {}
  virtual void stopped_leading() {}
  // Does the queue know what consumers have? Else it would give that to others.
  virtual bool knows_consumers(Milliseconds /*now*/) { return true; }
  // Before it happens to the queue. Without a position it was refused.
  virtual void noted(const PublishOrigin& /*origin*/, std::optional<QueuePosition> /*stored*/) {}

  RaftTerm term() const { return term_; }  // 0: it does not lead
  RaftIndex applied() const { return applied_; }
  // All that was decided is in this entry, or in one before it; 0: some is in none yet.
  RaftIndex written_in() const { return entry_ || !decided_.empty() ? 0 : last_entry_; }
  PublishSessions& sessions() { return sessions_; }
  // Submits what was decided.
  void write_down(RaftGroup& group, Milliseconds now);

 private:
  void begin_to_lead(RaftTerm term, Milliseconds now);
  void stop_leading();
  void serve(bool may);
  void note(const PublishOrigin& origin, std::optional<QueuePosition> stored);

  GroupedQueue& queue_;
  PublishSessions sessions_;
  RaftIndex applied_ = 0;

  // While it leads.
  RaftTerm term_ = 0;
  bool serves_ = false;
  std::map<QueueLevel, QueuePosition> next_;  // beyond what is under way
  OperationWriter decided_;                   // and not in an entry yet
  Payload entry_;                             // that the group did not take yet
  RaftIndex last_entry_ = 0;
};

}  // namespace coney
