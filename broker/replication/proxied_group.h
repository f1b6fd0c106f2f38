#pragma once
// The group of a queue with clients on several nodes. The leader receives the proxies' requests,
// has the queue decide, and reports the outcomes to the proxies. Pure, like QueueGroup.

#include <deque>
#include <functional>
#include <list>
#include <map>
#include <set>
#include <span>
#include <utility>
#include <vector>

#include "broker/replication/proxy_messages.h"
#include "broker/replication/queue_group.h"

namespace coney {

// A queue that is used through proxies. Called only on the leader.
class LeaderQueue {
 public:
  struct Judgement {
    bool refused = false;
    QueueLevel level = 0;
    MessageFacts facts;
    MessageRef changed{};       // If this is set, it is stored in place of the published message.
    bool is_duplicate = false;  // The publish is confirmed behind its original, and not stored.
  };

  virtual ~LeaderQueue() = default;

  // Leadership is about to be transferred. Operations logged now reach the successor first.
  virtual void prepare_handover() {}
  // The queue has no work until a proxy sends a request, so its group may become quiescent.
  virtual bool is_idle() { return false; }
  // Decides on a publish as if it were the next message of the queue.
  virtual Judgement judge(const PublishRequest& publish) = 0;
  // While this is true, publishes wait unjudged, and so does all that comes behind them.
  virtual bool holds_publishes() { return false; }
  // The last judged publish was accepted, and has this position if it is ever committed.
  virtual void taken(QueuePosition /*position*/) {}
  // attach() requires the messages that the proxy holds to be in memory. The queue reads those in
  // `held`, which ascend, and keeps them until it serves or follows. Returns the
  // number of positions that are still to be read.
  virtual std::uint64_t prepare_to_attach(std::span<const QueuePosition> /*held*/) { return 0; }
  // The proxy has exactly these consumers, which hold exactly these messages. The queue must send a
  // LostNotice for each of the messages that it has given to another consumer.
  virtual void attach(const ProxyId& proxy, const AttachRequest& request) = 0;
  // The proxy's consumers are gone.
  virtual void detach(const ProxyId& proxy) = 0;
  // The queue must ignore messages that the proxy does not hold.
  virtual void settle(const ProxyId& proxy, const SettleRequest& request) = 0;
  // A deposed leader would answer the call wrongly, so it waits until the leader holds its lease.
  virtual bool needs_lease(const CallRequest& /*request*/) { return false; }
  // The queue answers with a CallAnswer.
  virtual void call(const ProxyId& proxy, const CallRequest& request) = 0;
  virtual void credit(const ProxyId& proxy, const CreditRequest& request) = 0;
};

class ProxiedGroup : public QueueGroup {
 public:
  struct Outgoing {
    NodeNumber to{};
    LeaderMessage message;
  };

  ProxiedGroup(GroupedQueue& grouped, LeaderQueue& queue) : QueueGroup(grouped), queue_(queue) {}

  // Report the links to nodes, including this node itself.
  void connected(NodeNumber node);
  void disconnected(NodeNumber node);
  void receive(const ProxyMessage& message);
  // The queue may have work, so a quiescent group wakes at the end of the turn.
  void use() { is_used_ = true; }
  void end_turn(RaftGroup& group, Milliseconds now);
  // The time at which end_turn() has work even without an event; 0 if there is no such time.
  Milliseconds next_turn() const { return waiting_.empty() ? 0 : wait_until_; }
  std::vector<Outgoing> take_messages();
  bool has_messages() const { return !messages_.empty() || !answers_.empty(); }

  // Called by the queue.
  void send(const ProxyId& proxy, decltype(LeaderMessage::what) what);
  // Calls `then` at the end of a turn, once all of the queue's decisions of this turn are
  // committed. It is never called if leadership is lost before that.
  void when_committed(std::function<void()> then);
  // Runs all pending callbacks. For a deleted queue, whose decisions can no longer be undone.
  void stop_waiting_for_commits();
  // Sends a delivery to the proxy on `node`.
  void deliver(NodeNumber node, DeliveryNotice delivery);
  // The publish that is being applied differs from what consumers get at its position, so its
  // proxy cannot deliver its own copy.
  void deliver_in_full() { last_stored_ = {}; }
  void notify(NodeNumber node, const ConsumerNotice& notice);
  bool is_attached(const ProxyId& proxy) const;
  void tell_all(const StatisticsNotice& statistics);
  // Whether the queue's consumers may have changed since this was last asked.
  bool take_was_called() { return std::exchange(was_called_, false); }
  // Whether a proxy has attached since this was last asked. Its request may have waited for long.
  bool take_has_attached() { return std::exchange(has_attached_, false); }

 protected:
  void prepare_handover() { queue_.prepare_handover(); }
  // Whether there is memory for an entry with this large message. If there is not, the proxies'
  // messages wait, and each end_turn() asks again.
  virtual bool admits(const Message& /*message*/) { return true; }
  // A message for which the disk has no room is refused.
  virtual bool fits_on_disk(const Message& /*message*/) { return true; }
  // Whether the node's proxy wants to know that this was the reason.
  virtual bool takes_reasons(NodeNumber /*node*/) const { return true; }
  bool has_postponed() const { return !postponed_.empty(); }

 private:
  struct Attached {
    ProxyId proxy;
    bool here = false;     // False after the proxy's link has ended.
    Sequence taken = 0;    // Publishes up to this one are answered or in progress.
    Sequence settled = 0;  // The last settlement that is in no entry yet; 0 if there is none.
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
  // An AttachRequest for which the queue reads from disk, and the later messages of its node.
  struct Preparing {
    std::vector<ProxyMessage> messages;
    std::vector<QueuePosition> held;
    std::uint64_t unread = 0;
  };
  struct Deferred {
    RaftIndex index = 0;  // 0: the decisions are in no entry yet.
    std::function<void()> then;
  };

  void began_to_lead(Milliseconds now) override;
  void stopped_leading() override;
  bool knows_consumers(Milliseconds now) override;
  void noted(const PublishOrigin& origin, bool is_accepted,
             std::optional<QueuePosition> stored) override;

  bool must_postpone(const ProxyMessage& message);
  void dispatch(const ProxyMessage& message);
  bool waits_for_reading(const ProxyMessage& message);
  void attach_prepared(Milliseconds now);
  void answer_committed();
  void announce(NodeNumber node) { messages_.push_back({node, {term(), LeadsNotice{}}}); }

  void handle(const ProxyId& from, const AttachRequest& request);
  void handle(const ProxyId& from, const PublishRequest& request);
  void handle(const ProxyId& from, const SettleRequest& request);
  void handle(const ProxyId& from, const CallRequest& request);
  void handle(const ProxyId& from, const CreditRequest& request) { queue_.credit(from, request); }
  void take(const ProxyId& from, const PublishRequest& request);

  LeaderQueue& queue_;
  std::set<NodeNumber> links_;

  // The remaining fields are used only by the leader.
  std::set<NodeNumber> waiting_;  // Nodes that have yet to attach, until wait_until_.
  Milliseconds wait_until_ = 0, advance_until_ = 0;
  bool attaching_advances_ = false;  // Reset in each turn.
  bool has_attached_ = false;
  bool was_called_ = false;
  std::map<NodeNumber, Preparing> preparing_;
  std::map<NodeNumber, Attached> attached_;
  std::deque<Settled> settled_;
  // The publishes that were refused for lack of disk, until the refusals are committed.
  std::set<std::pair<NodeNumber, Sequence>> without_disk_;
  Fifo<Deferred> deferred_;
  std::vector<Outgoing> messages_;
  std::vector<Outgoing> answers_;  // Answers to publishes, which are sent after messages_.
  Stored last_stored_;    // The last stored publish in answers_; its node is 0 if there is none.
  bool is_used_ = false;  // Reset in each turn.
  // After quiescence, the leader confirms its leadership, and proxies' messages wait for that.
  bool was_quiescent_ = false;
  std::list<ProxyMessage> postponed_;  // See also admits().
};

}  // namespace coney
