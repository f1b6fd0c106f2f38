#pragma once
// A queue's group with clients on several nodes: the leader takes what their fronts send, has the
// queue decide, and tells them what became of it. Pure, as the group is.

#include <deque>
#include <functional>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "broker/replication/proxy_messages.h"
#include "broker/replication/queue_group.h"

namespace coney {

// A queue that is used through fronts. Leaders only.
class LeaderQueue {
 public:
  struct Judgement {
    bool refused = false;
    QueueLevel level = 0;
    MessageFacts facts;
  };

  virtual ~LeaderQueue() = default;

  // The lead is about to be handed over: what the queue logs now reaches the successor first.
  virtual void prepare_handover() {}
  // It has nothing to do until a front asks for something: its group may rest.
  virtual bool is_idle() { return false; }
  // Of a publish that would be the next one.
  virtual Judgement judge(const PublishRequest& publish) = 0;
  // The one that was judged last, and not refused, has this position if it is ever committed.
  virtual void taken(QueuePosition /*position*/) {}
  // Whether the messages that the front holds are in memory, as attach() needs them. If they are
  // not, the queue reads them, and keeps them until it serves or follows.
  virtual bool prepare_to_attach(const AttachRequest& /*request*/) { return true; }
  // The front has these consumers, which have these messages, and no others. What was given to
  // another is to be told to the front with a LostNotice.
  virtual void attach(const ProxyId& front, const AttachRequest& request) = 0;
  // Its consumers are gone.
  virtual void detach(const ProxyId& front) = 0;
  // REQUIRES of the queue: passes over what the front does not have.
  virtual void settle(const ProxyId& front, const SettleRequest& request) = 0;
  // Answered by a CallAnswer.
  virtual void call(const ProxyId& front, const CallRequest& request) = 0;
  virtual void credit(const ProxyId& front, const CreditRequest& request) = 0;
};

class ProxiedGroup : public QueueGroup {
 public:
  struct Outgoing {
    NodeNumber to{};
    LeaderMessage message;
  };

  ProxiedGroup(GroupedQueue& grouped, LeaderQueue& queue) : QueueGroup(grouped), queue_(queue) {}

  // Links to nodes, this one's own included.
  void connected(NodeNumber node);
  void disconnected(NodeNumber node);
  void receive(const ProxyMessage& message);
  // The queue may have something to do: a group that rests wakes at the end of the turn.
  void use() { is_used_ = true; }
  void end_turn(RaftGroup& group, Milliseconds now);
  // When end_turn() has something to do without an event; 0: not by itself.
  Milliseconds next_turn() const { return waiting_.empty() ? 0 : wait_until_; }
  std::vector<Outgoing> take_messages();
  bool has_messages() const { return !messages_.empty() || !answers_.empty(); }

  // For the queue.
  void send(const ProxyId& front, decltype(LeaderMessage::what) what);
  // Calls `then` at the end of a turn, once all that the queue decides in this turn is committed.
  // It is never called if the lead is lost before.
  void when_committed(std::function<void()> then);
  // The queue is deleted, so nothing that it has decided can be taken back: calls them all.
  void stop_waiting_for_commits();
  // To the front of this node.
  void deliver(NodeNumber node, DeliveryNotice delivery);
  bool is_attached(const ProxyId& front) const;
  void tell_all(const StatisticsNotice& statistics);

 protected:
  void prepare_handover() { queue_.prepare_handover(); }

 private:
  struct Attached {
    ProxyId front;
    bool here = false;     // false: its link broke
    Sequence taken = 0;    // publishes up to here are answered or under way
    Sequence settled = 0;  // the last settlement that is in no entry yet; 0: none
    bool takes_own = false;
  };
  struct Stored {
    NodeNumber node{};
    Sequence publish = 0;
    QueuePosition position = 0;
  };
  struct Settled {
    RaftIndex index = 0;
    NodeNumber node{};
    Sequence sequence = 0;
  };
  struct Deferred {
    RaftIndex index = 0;  // 0: the decisions are in no entry yet.
    std::function<void()> then;
  };

  void began_to_lead(Milliseconds now) override;
  void stopped_leading() override;
  bool knows_consumers(Milliseconds now) override;
  void noted(const PublishOrigin& origin, std::optional<QueuePosition> stored) override;

  bool must_wait(const ProxyMessage& message);
  void attach_prepared(Milliseconds now);
  void answer_committed();
  void announce(NodeNumber node) { messages_.push_back({node, {term(), LeadsNotice{}}}); }

  void handle(const ProxyId& from, const AttachRequest& request);
  void handle(const ProxyId& from, const PublishRequest& request);
  void handle(const ProxyId& from, const SettleRequest& request);
  void handle(const ProxyId& from, const CallRequest& request) { queue_.call(from, request); }
  void handle(const ProxyId& from, const CreditRequest& request) { queue_.credit(from, request); }
  void take(const ProxyId& from, const PublishRequest& request);

  LeaderQueue& queue_;
  std::set<NodeNumber> links_;

  // While it leads.
  std::set<NodeNumber> waiting_;  // for these to attach, but not longer than...
  Milliseconds wait_until_ = 0;
  // An attachment for which the queue reads from disk, and what its node has sent since.
  std::map<NodeNumber, std::vector<ProxyMessage>> preparing_;
  std::map<NodeNumber, Attached> attached_;
  std::deque<Settled> settled_;
  Fifo<Deferred> deferred_;
  std::vector<Outgoing> messages_;
  std::vector<Outgoing> answers_;  // to publishes; they leave behind the messages
  Stored last_stored_;             // that one of them is about; of no node: none
  bool is_used_ = false;           // in this turn
  // After a rest the leader makes sure that it still is one; fronts wait for that.
  bool was_quiescent_ = false;
  std::vector<ProxyMessage> while_waking_;
};

}  // namespace coney
