#pragma once
// The messages between a replicated queue's leader and its proxies, which represent the queue on
// each node. Messages between two nodes keep their order, and none is lost while the link is up.
// Each message carries the leader's term. A receiver in another term ignores the message, because a
// proxy resends all unanswered requests after a change of leader.

#include <optional>
#include <variant>
#include <vector>

#include "broker/base/link_credit.h"
#include "broker/model/message/message.h"
#include "broker/replication/settlement.h"
#include "persistence/groups/queue_operations.h"

namespace coney {

// The proxy's own number for one of its consumers; 0 stands for basic.get.
using ProxyConsumer = std::uint32_t;

struct HeldMessage {
  QueuePosition position = 0;
  ProxyConsumer consumer = 0;
  friend bool operator==(const HeldMessage&, const HeldMessage&) = default;
};

// --- to the leader -------------------------------------------------------------------------------

// The first request in each term and on each new link. The unanswered requests follow at once.
struct AttachRequest {
  Sequence answered = 0;           // All publishes up to this one are answered.
  std::vector<Payload> consumers;  // Encoded by the queue, as calls are.
  // Delivered messages whose settlement is not committed yet.
  std::vector<HeldMessage> held;
  // The highest position that was delivered through this proxy, and the consumer of its last
  // delivery.
  HeldMessage latest;
  bool takes_own = false;      // The proxy understands OwnDeliveryNotice; older nodes do not.
  bool takes_cancels = false;  // The same for CancelNotice.

  // The request may take long to arrive, so an empty CreditRequest announces it.
  bool is_large() const { return held.size() > 1000; }

  // The highest position of each level among `held` and `latest`.
  std::vector<QueuePosition> highest_positions() const;
};
struct PublishRequest {
  Sequence sequence = 0;
  Sequence answered = 0;
  MessageRef message;
  MessageFacts facts;
};
// Settles consecutive positions.
struct SettleRequest {
  Sequence sequence = 0;  // Numbers the settlements, and restarts with each attach.
  QueuePosition first = 0;
  std::uint64_t count = 1;
  Settlement how{};
  bool more = false;      // Further requests follow that are settled together with this one.
  bool may_wait = false;  // No client waits for the commit, so the leader may defer it briefly.
  Payload annotations{};  // See Queue::settle_annotated(). The count is 1 with them.
};
struct CallRequest {
  Sequence number = 0;
  Payload call;
  bool is_repeated = false;  // It has waited for a leader or a link.
};
// This many delivered bytes have reached the consumer.
struct CreditRequest {
  ProxyConsumer consumer = 0;
  std::uint64_t bytes = 0;
  std::uint64_t settled = 0;         // Settled messages of a stream, which uses no SettleRequest.
  std::optional<LinkGrant> grant{};  // Only for a consumer with link credit.
};

struct ProxyMessage {
  ProxyId from;
  RaftTerm term = 0;  // 0 asks who the leader is.
  std::variant<AttachRequest, PublishRequest, SettleRequest, CallRequest, CreditRequest> what;
};

// --- from the leader -----------------------------------------------------------------------------

struct LeadsNotice {};
struct PublishedNotice {
  Sequence sequence = 0;
  bool stored = false;      // False if the publishes were refused.
  std::uint64_t count = 1;  // The number of consecutive publishes.
  bool lacks_disk = false;  // The leader's disk was the reason for the refusal.
};
struct SettleAnswer {
  Sequence sequence = 0;  // All settlements up to this one are committed.
};
struct CallAnswer {
  Sequence number = 0;
  Payload answer;
};
struct DeliveryNotice {
  QueuePosition position = 0;
  bool redelivered = false;
  MessageRef message;
  ProxyConsumer consumer = 0;
  bool kept = true;  // The queue keeps the message until it is settled.
  DeliveryCounts counts;
};
// Delivers a message that this proxy has published, ahead of the answer to the publish. The proxy
// still has the message, so the message is not sent back.
struct OwnDeliveryNotice {
  Sequence publish = 0;
  DeliveryNotice delivery;  // without the message
};
// Another consumer has the message now, so the leader ignores this proxy's settlement of it.
struct LostNotice {
  QueuePosition position = 0;
};
// The queue's statistics, encoded by the queue.
struct StatisticsNotice {
  Payload statistics;
};

// The leader has refused a consumer of an AttachRequest, because an exclusive one has its place.
struct CancelNotice {
  ProxyConsumer consumer = 0;
};
// Only for a consumer with link credit.
struct ConsumerNotice {
  ProxyConsumer consumer = 0;
  LinkNotice notice;
};
struct LeaderMessage {
  RaftTerm term = 0;
  std::variant<LeadsNotice, PublishedNotice, SettleAnswer, CallAnswer, DeliveryNotice, LostNotice,
               StatisticsNotice, OwnDeliveryNotice, CancelNotice, ConsumerNotice>
      what;
};

}  // namespace coney
