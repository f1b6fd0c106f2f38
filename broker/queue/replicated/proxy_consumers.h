#pragma once
// The consumers that a replicated queue has on this node. They stay subscribed when the leader
// changes. For a stream's consumers, the proxy tracks the next offset and applies the prefetch
// limit. It counts the deliveries to a consumer with link credit, so that a new leader neither
// repeats nor loses credit. Used on the queue's shard.

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "broker/base/owed_credit.h"
#include "broker/queue/replicated/replica_queue.h"
#include "broker/replication/leader_session.h"

namespace coney {

class ProxyConsumers {
 public:
  ProxyConsumers(Queue& proxy, LeaderSession& session) : proxy_(proxy), session_(session) {}

  // Adopts the clients of a queue that was unreplicated. The leader treats them like clients of an
  // earlier leader.
  void take_over(const QueueClients& clients);

  // ---- subscribing and cancelling ----
  ProxyConsumer add(const SubscribeCall& call);
  // Whether there is a consumer whose cancellation has not begun.
  bool has_subscribed() const { return !numbers_.empty(); }
  // The call by which a leader learns of the consumer.
  Payload subscription(ProxyConsumer number) const;
  // The subscriptions of all consumers that a leader has accepted, for the next leader.
  std::vector<Payload> subscriptions() const;
  void subscribed(ProxyConsumer number, const QueueAnswer& answer);
  // Returns the consumer's number, or 0 if the consumer is unknown. remove() follows with the
  // leader's answer; until then the consumer still receives the deliveries that it would keep.
  ProxyConsumer begin_cancel(const ConsumerKey& key, Outstanding held);
  std::optional<ConsumerKey> key_of(ProxyConsumer number) const;
  void remove(ProxyConsumer number);
  // Sends basic.cancel to the consumers with x-cancel-on-ha-failover.
  void cancel_on_failover();
  // The same for one consumer, unless its client is cancelling it already.
  void cancel(ProxyConsumer number);
  void cancel_all();
  // Cancels the consumers with link credit, here and at the leader.
  void cancel_links();
  // Clients of another node may have subscribed here before the queue was replicated.
  void node_lost(NodeNumber node);

  // ---- deliveries ----
  // Deliveries to one consumer are gathered into a batch, until send_gathered().
  void deliver(const DeliveryNotice& delivery);
  // Must be called before anything else is sent to a client, so that batching preserves the order.
  void send_gathered();
  void resume(const ConsumerKey& key);
  void credit(const ConsumerKey& key, std::uint64_t count);
  // Tells the leader how many bytes have reached the consumers in this turn.
  void give_credit();

  // ---- link credit ----
  void grant(const ConsumerKey& key, const LinkGrant& grant);
  void notified(const ConsumerNotice& notice);

 private:
  struct Consumer {
    ConsumerKey key;
    ConsumerOptions options;
    bool is_known = false;               // A leader has accepted it.
    bool has_begun = false;              // Its channel has sent consume-ok.
    bool keeps_rest = false;             // It is cancelled, and its channel still takes deliveries.
    std::deque<DeliveryNotice> waiting;  // Deliveries that wait until the consumer has room.
    std::optional<StreamReading> reading;  // Streams only: where the consumer continues.
    std::uint64_t unsettled = 0;           // Streams only.
    LinkCredit link{};                     // Its count includes the waiting deliveries.
    // Each notice waits until the consumer has been sent so many deliveries.
    std::vector<std::pair<std::uint64_t, LinkNotice>> notices{};

    bool has_room() const {
      return !reading || options.prefetch == 0 || unsettled < options.prefetch;
    }
    // The queue has already removed every message that it has delivered to this consumer, or
    // gives the later ones to its successor.
    bool is_owed_all() const { return (options.no_ack || keeps_rest) && has_begun; }
    // Returns false if the consumer has already had this message.
    bool takes(QueuePosition position);
  };

  void note_node(ProxyConsumer number, const ConsumerKey& key);
  void serve(ProxyConsumer number, Consumer& consumer);
  void send_notices(Consumer& consumer);
  static DeliverMail next_mail(Consumer& consumer, std::uint64_t room);
  CreditRequest& credit_of(ProxyConsumer number);

  Queue& proxy_;
  LeaderSession& session_;
  std::map<ProxyConsumer, Consumer> consumers_;
  std::map<ConsumerKey, ProxyConsumer> numbers_;
  // Consumers whose connections are on other nodes. Cancelled ones may still hold messages.
  std::multimap<NodeNumber, ProxyConsumer> of_other_nodes_;
  ProxyConsumer last_consumer_ = 0;
  ProxyConsumer gathers_ = 0;  // The consumer whose deliveries are being batched in this turn.
  OwedCredit<ProxyConsumer, CreditRequest> owed_;
};

}  // namespace coney
