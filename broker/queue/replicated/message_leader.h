#pragma once
// The leader of a replicated message queue serves the proxies of all nodes: it accepts or refuses
// their publishes, serves their consumers and answers their calls. Used on the queue's shard.

#include <cstdint>
#include <map>
#include <vector>

#include "broker/queue/interfaces/lifetime.h"
#include "broker/queue/local/message_queue.h"
#include "broker/queue/replicated/horizon_keeper.h"
#include "broker/queue/replicated/leader_consumers.h"
#include "broker/queue/replicated/replica.h"
#include "broker/queue/replicated/uncommitted_messages.h"

namespace coney {

class MessageLeader final : public LeaderQueue {
 public:
  MessageLeader(MessageQueue& queue, Replica& replica, HorizonKeeper& horizon,
                UncommittedMessages& uncommitted, LeaderConsumers& consumers)
      : queue_(queue),
        replica_(replica),
        horizon_(horizon),
        uncommitted_(uncommitted),
        consumers_(consumers) {}

  // ---- LeaderQueue ----
  void prepare_handover() override { horizon_.prepare_handover(); }
  bool is_idle() override { return queue_.is_idle() && browses_.empty(); }
  bool holds_publishes() override;
  Judgement judge(const PublishRequest& publish) override;
  void taken(QueuePosition position) override;
  std::uint64_t prepare_to_attach(std::span<const QueuePosition> held) override;
  void attach(const ProxyId& proxy, const AttachRequest& request) override;
  void detach(const ProxyId& proxy) override;
  void settle(const ProxyId& proxy, const SettleRequest& request) override;
  void call(const ProxyId& proxy, const CallRequest& request) override;
  void credit(const ProxyId& proxy, const CreditRequest& request) override;

  // The queue begins to deliver, now that it knows which messages the proxies hold.
  void begin_to_serve();
  // A message with this expiry has been committed. If the leader may not deliver now, a consumer
  // that has room gets the message later, even with a TTL of 0.
  void note_committed(std::uint64_t expiry);
  void deliver(const ConsumerKey& key, const ConsumerOptions& consumer, QueuePosition position,
               const MessageFacts& facts, const MessageRef& message);
  // A client of `node` holds the message without a consumer.
  void note_held(QueuePosition position, NodeNumber node) { got_.emplace(position, node); }
  // Call this right after the lease was checked. A leader that was paused may have a successor, and
  // a deletion that relied on its outdated messages would leave some behind.
  void answer_browses();
  void stop_leading();

 private:
  struct Browse {
    ProxyId proxy;
    Sequence number = 0;
    BrowseCall call;
  };
  // How a consumer has been served. Positions alone mislead, because messages are delivered again.
  struct Service {
    bool holds_messages = false;
    QueuePosition highest = 0;
    auto operator<=>(const Service&) const = default;
  };

  void find_active_consumer(NodeNumber node, const AttachRequest& request);
  bool has_left(QueuePosition position);
  bool holds(NodeNumber node, QueuePosition position);
  void give_back(NodeNumber node, Settlement how);
  void subscribe(const ProxyId& proxy, SubscribeCall& call, QueueAnswer& answer);
  void answer_proxy(const ProxyId& proxy, Sequence number, bool keeps, const QueueAnswer& answer);

  MessageQueue& queue_;
  Replica& replica_;
  HorizonKeeper& horizon_;
  UncommittedMessages& uncommitted_;
  LeaderConsumers& consumers_;
  UncommittedMessages::Entry judged_;  // The last publish, which has no position yet.
  // The earliest expiry of the messages that were committed while the leader was waiting for its
  // lease, or for the other nodes' consumers.
  std::uint64_t unserved_expiry_ = UINT64_MAX;
  std::map<QueuePosition, NodeNumber> got_;  // Messages that are held without a consumer.
  Service latest_;  // The best evidence so far of who the single active consumer is.
  // The wall time at uptime 0, as the clock had it when this object was made.
  const std::uint64_t clock_origin_ = queue_.host().wall_time() - queue_.host().uptime();
  std::vector<Browse> browses_;
  Lifetime lifetime_;
};

}  // namespace coney
