#pragma once
// What a shard and the shards of one other node have to do with each other. Mail crosses as between
// the shards of a node; here is what that needs beside the bytes: who waits for which answer, how
// much is on its way to a client there, and that all of it comes to an end when the node is lost.
// Used on the shard's thread.

#include <algorithm>
#include <compare>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "broker/queue/interfaces/consumer_gate.h"
#include "broker/queue/interfaces/pending_calls.h"
#include "broker/shard/mail.h"
#include "broker/shard/open_publishes.h"
#include "broker/shard/peer_links.h"
#include "broker/shard/peer_mail.h"

namespace coney {

class Shard;

class Peer {
 public:
  Peer(Shard& shard, PeerLinks& links, NodeNumber self, NodeNumber node);

  bool is_connected() const { return connected_; }
  // `shards`: so many the other node has.
  void connected(unsigned shards, bool reads_batches) {
    reads_batches_ = reads_batches;
    connected_ = true;
    shards_ = std::max(shards, 1u);
  }
  void lost();
  // Fails the calls that the node has not answered in time. A node that waits for a majority at its
  // start has links, and answers nothing.
  void tick();
  // There, of memory or disk; empty: it is over. Who publishes to its queues is told.
  void set_alarm(std::string reason);
  bool has_alarm() const { return !alarm_.empty(); }
  void block(ConnectionId connection);

  void post(ShardId to, Mail&& mail);
  void post(ShardId to, PublishMail&& mail);
  void post(ShardId to, DeliverMail&& mail);
  void post(StoredQueueId queue, const GroupMessage& message);
  // The end of a turn: what was posted leaves.
  void end_turn();
  // What one of its shards has sent at once.
  void receive(const Payload& batch);

 private:
  struct Posting;    // one function per kind of mail that leaves
  struct Receiving;  // and that comes

  // The detail of a call is the consumer that it adds.
  using Calls = PendingCalls<std::optional<ConsumerKey>>;
  struct Letter {
    QueueId source;
    QueuePosition position = 0;
    QueueId to;
    friend auto operator<=>(const Letter&, const Letter&) = default;
  };
  // A client there that consumes from queues here.
  struct Client {
    std::shared_ptr<DeliveryWindow> window = std::make_shared<DeliveryWindow>();
    std::map<ChannelNumber, std::shared_ptr<ConsumerGate>> gates;
    std::set<std::pair<QueueId, ConsumerKey>> consumers;
    const std::shared_ptr<ConsumerGate>& gate(ChannelNumber channel);
  };
  struct Limited {
    ConnectionId connection;
    std::shared_ptr<ChannelLimit> limit;
  };
  // Of a channel here, and what the shards there know of it.
  struct Prefetch {
    std::shared_ptr<ChannelLimit> limit;
    std::map<ShardId, std::int32_t> told{};
  };
  // A client here that consumes from queues there.
  struct Reader {
    std::shared_ptr<DeliveryWindow> window;
    std::map<ShardId, std::uint64_t> received{};  // bytes that were not given back
    std::map<ChannelNumber, Prefetch> prefetches{};
  };

  using Batches = std::map<std::uint8_t, PeerWriter>;  // by its shard

  std::uint64_t add_call(QueueId queue, Requester requester,
                         std::optional<ConsumerKey> subscribes = {});
  PeerWriter& batch_for(Batches& batches, ShardId to);
  template <typename... What>
  void write(ShardId to, What&&... what);
  template <typename Kind>
  void write_batch(ShardId to, const Kind& mail);
  void limit(const DeliverMail& mail);
  void give_back_room();
  void subscribe(ShardId to, const SubscribeCall& call);
  void tell_prefetches(ConnectionId connection, Reader& reader);
  void settled(const SettleMail& mail);
  void resume(const Client& client);
  void ask(ShardId from, PeerCall call);
  void discard(QueueId queue, const QueueAnswer& answer);
  void end_publishes();
  void end_questions();
  void end_clients();

  Shard& shard_;
  PeerLinks& links_;
  const NodeNumber self_, node_;
  bool connected_ = false;
  bool reads_batches_ = false;
  unsigned shards_ = 1;
  std::uint64_t session_ = 0;  // grows when the node is lost
  Batches outgoing_, overtaking_;
  std::vector<Parcel> full_;  // batches of this turn

  // ---- of clients here ----
  OpenPublishes publishes_;
  std::map<ConnectionId, std::uint64_t> publish_credit_;  // bytes to be taken
  std::string alarm_;
  std::set<ConnectionId> blocked_;  // by it
  std::map<ConnectionId, Reader> readers_;
  std::uint64_t last_number_ = 0;
  Calls calls_;
  std::multiset<TxId> parts_;  // once for each shard there that has a part
  std::set<Letter> letters_;

  // ---- of queues here ----
  std::map<ConnectionId, Client> clients_;
  std::set<QueueId> used_;  // somebody there may have messages of them
  std::set<std::pair<QueueId, QueuePosition>> gets_;
  // Deliveries that count against a channel's global prefetch.
  std::map<std::pair<QueueId, QueuePosition>, Limited> limited_;
  TxId part_{};         // that is being received
  int open_parts_ = 0;  // that are being sent, each in one batch
  // Of publishers there, until there is memory or disk for more.
  std::vector<std::pair<ShardId, PublishCreditMail>> held_credit_;
};

}  // namespace coney
