#pragma once
// A shard's dealings with the shards of one other node. Mail crosses the link as it crosses between
// the shards of a node. This class tracks the calls that wait for an answer and the credit on both
// sides, and ends them all when the link is lost. Used on the shard's thread.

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

#include "broker/base/owed_credit.h"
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
  void connected(const PeerLinkMail& link);
  void lost();
  // Fails the calls that the node has not answered in time. A node that waits for a majority at its
  // start has links, and answers nothing.
  void tick();
  // The other node has a memory or disk alarm, or none if `reason` is empty. Clients that publish
  // to its queues are told.
  void set_alarm(std::string reason);

  void post(ShardId to, Mail&& mail);
  void post(ShardId to, PublishMail&& mail);
  void post(ShardId to, DeliverMail&& mail);
  void post(StoredQueueId queue, const GroupMessage& message);
  // Sends the mail that was posted in this turn.
  void end_turn();
  // Handles a batch of mail from one of the other node's shards.
  void receive(const PeerBatchMail& received);

 private:
  struct Posting;    // One function for each kind of outgoing mail.
  struct Receiving;  // One function for each kind of incoming mail.

  // The detail of a call is the consumer that it adds.
  using Calls = PendingCalls<std::optional<ConsumerKey>>;
  struct DeadLetter {
    QueueId source;
    QueuePosition position = 0;
    QueueId to;
    friend auto operator<=>(const DeadLetter&, const DeadLetter&) = default;
  };
  // A client of the other node that consumes from queues of this shard.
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
  // A channel's global prefetch limit, and the value that each remote shard last heard.
  struct Prefetch {
    std::shared_ptr<ChannelLimit> limit;
    std::map<ShardId, std::int32_t> told{};
  };
  // A client of this shard that consumes from queues of the other node.
  struct Reader {
    std::shared_ptr<DeliveryWindow> window;
    std::map<ChannelNumber, Prefetch> prefetches{};
  };

  using Batches = std::map<std::uint8_t, PeerWriter>;  // The key is the index of the remote shard.
  // A connection, and the remote shard that gets the credit.
  using Account = std::pair<ConnectionId, ShardId>;

  std::uint64_t add_call(QueueId queue, Requester requester,
                         std::optional<ConsumerKey> subscribes = {});
  bool reaches(ShardId to) const;
  PeerWriter& batch_for(Batches& batches, ShardId to);
  template <typename... What>
  void write(ShardId to, What&&... what);
  template <typename Kind>
  void write_batch(ShardId to, const Kind& mail);
  void write_publish(ShardId to, const PublishMail& mail);
  void finish(PeerWriter& batch);
  ShardId shard_for(StoredQueueId queue) const;
  void mark_if_due();
  bool withholds_credit() const;
  bool admits_without_credit(ShardId to, std::uint64_t bytes);
  void block(ConnectionId connection);
  bool must_await_alarm(const PublishMail& mail);
  void limit(const DeliverMail& mail);
  void give_back_room();
  void subscribe(ShardId to, const SubscribeCall& call);
  void tell_prefetches(ConnectionId connection, Reader& reader);
  void settled(const SettleMail& mail);
  void resume(const Client& client);
  void ask(ShardId from, PeerCall call);
  void discard(QueueId queue, const QueueAnswer& answer);
  void refuse(const PublishMail& mail);
  void lose_part(TxId id);
  void end_publishes();
  void end_calls();
  void end_clients();

  Shard& shard_;
  PeerLinks& links_;
  const NodeNumber self_, node_;
  bool connected_ = false;
  bool reads_batches_ = false, reads_pieces_ = false, reads_links_ = false,
       reads_transfers_ = false, reads_whole_calls_ = false, reads_deletions_ = false;
  unsigned shards_ = 1;
  std::uint64_t session_ = 0;  // Increases when the link is lost.
  Batches outgoing_, overtaking_;
  std::vector<Parcel> full_;  // The finished batches of this turn.
  SharedMessagesWriter shared_{full_};
  MessageRef last_published_;  // The first message of this turn's latest PublishMail.
  ReplicationLane lane_;
  ShardId lane_shard_{};  // The recipient of the lane's latest bytes.
  GroupPieces pieces_;
  LinkWindow without_credit_;
  bool drops_mail_ = false;

  // ---- for clients of this shard ----
  OpenPublishes publishes_;
  std::map<ConnectionId, std::uint64_t> publish_credit_;  // Bytes that the other node owes.
  std::string alarm_;
  std::set<ConnectionId> blocked_;  // Blocked by the other node's alarm.
  std::vector<PublishMail> held_;   // See GroupLinks::lets_pass_alarm().
  std::map<ConnectionId, Reader> readers_;
  OwedCredit<Account, std::uint64_t> owed_to_queues_;
  std::uint64_t last_number_ = 0;
  Calls calls_;
  std::multiset<TxId> parts_;  // One element for each remote shard that has a part.
  std::set<DeadLetter> dead_letters_;

  // ---- for queues of this shard ----
  std::map<ConnectionId, Client> clients_;
  std::set<QueueId> used_;  // The other node's clients may hold messages of these queues.
  std::set<std::pair<QueueId, QueuePosition>> gets_;
  // Deliveries that count against a channel's global prefetch.
  std::map<std::pair<QueueId, QueuePosition>, Limited> limited_;
  TxId part_{};         // The part of a transaction that is being received.
  int open_parts_ = 0;  // Parts that are being sent; each stays in one batch.
  // Held back while this node has an alarm, or while its disk cannot keep up.
  OwedCredit<Account, PublishCreditMail> owed_to_publishers_;
};

}  // namespace coney
