#pragma once
// The consumers that a replicated queue has on this node. They stay subscribed when the leader
// changes. Of a stream's consumers the proxy knows the next offset, and applies their prefetch
// limits. Used on the queue's shard.

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <vector>

#include "broker/queue/replicated/replica_queue.h"
#include "broker/replication/leader_session.h"

namespace coney {

class ProxyConsumers {
 public:
  ProxyConsumers(Queue& proxy, LeaderSession& session) : proxy_(proxy), session_(session) {}

  // To the leader they are the clients of this proxy, as if they had come from an earlier leader.
  void take_over(const QueueClients& clients);

  // ---- subscribing and cancelling ----
  ProxyConsumer add(const SubscribeCall& call);
  // The call by which a leader learns of the consumer.
  Payload subscription(ProxyConsumer number) const;
  // Those of all consumers that a leader has accepted, for the next leader.
  std::vector<Payload> subscriptions() const;
  void subscribed(ProxyConsumer number, const QueueAnswer& answer);
  // Returns the consumer's number, or 0 if it is not known. remove() follows with the leader's
  // answer; a consumer without acks gets what is delivered until then.
  ProxyConsumer begin_cancel(const ConsumerKey& key);
  std::optional<ConsumerKey> key_of(ProxyConsumer number) const;
  void remove(ProxyConsumer number);
  // Sends basic.cancel to the consumers with x-cancel-on-ha-failover.
  void cancel_on_failover();
  void cancel_all();
  // Clients of another node may have used the queue here since before it was replicated.
  void node_lost(NodeNumber node);

  // ---- deliveries ----
  // Deliveries to one consumer are gathered into a batch, until send_gathered().
  void deliver(const DeliveryNotice& delivery);
  // Has to come before anything else is sent to a client, so that gathering changes no order.
  void send_gathered();
  void resume(const ConsumerKey& key);
  void credit(const ConsumerKey& key, std::uint64_t count);
  // Tells the leader how much has reached the consumers in this turn.
  void give_credit();

 private:
  struct Consumer {
    ConsumerKey key;
    ConsumerOptions options;
    bool is_known = false;                 // A leader has accepted it.
    bool has_begun = false;                // Its channel has sent consume-ok.
    std::deque<DeliveryNotice> waiting;    // Until the consumer has room.
    CreditRequest credit;                  // For the leader; there is none if `consumer` is 0.
    std::optional<StreamReading> reading;  // Of a stream: where the consumer reads on.
    std::uint64_t unsettled = 0;           // Of a stream.

    bool has_room() const {
      return !reading || options.prefetch == 0 || unsettled < options.prefetch;
    }
    // The queue has let go of all that it has delivered to the consumer.
    bool is_owed_all() const { return options.no_ack && has_begun; }
    // False: the consumer has had this message.
    bool takes(QueuePosition position);
  };

  void note_node(ProxyConsumer number, const ConsumerKey& key);
  void serve(ProxyConsumer number, Consumer& consumer);
  static DeliverMail next_mail(Consumer& consumer, std::uint64_t room);
  CreditRequest& credit_of(ProxyConsumer number, Consumer& consumer);

  Queue& proxy_;
  LeaderSession& session_;
  std::map<ProxyConsumer, Consumer> consumers_;
  std::map<ConsumerKey, ProxyConsumer> numbers_;
  // Consumers whose connections are on other nodes. Cancelled ones may still hold messages.
  std::multimap<NodeNumber, ProxyConsumer> of_other_nodes_;
  ProxyConsumer last_consumer_ = 0;
  ProxyConsumer gathers_ = 0;  // Its deliveries wait for more of the same turn.
  std::vector<ProxyConsumer> to_credit_;
};

}  // namespace coney
