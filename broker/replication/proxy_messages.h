#pragma once
// What a front, a node's view of a replicated queue, and the queue's leader say to each other.
// Between two nodes messages keep their order, and none is lost while the link stands. Each names
// the term of the leader that it is for or from: whoever is in another one passes it over, because
// after a change of leader all that is not answered is sent again.

#include <variant>
#include <vector>

#include "broker/message/message.h"
#include "broker/replication/settlement.h"
#include "persistence/groups/queue_operations.h"

namespace coney {

// A consumer of a front, by the front's own number; 0: whoever asked for one message.
using ProxyConsumer = std::uint32_t;

struct HeldMessage {
  QueuePosition position = 0;
  ProxyConsumer consumer = 0;
  friend bool operator==(const HeldMessage&, const HeldMessage&) = default;
};

// --- to the leader -------------------------------------------------------------------------------

// The first in each term, and on each new link; what is not answered follows at once.
struct AttachRequest {
  Sequence answered = 0;           // of publishes: all up to here
  std::vector<Payload> consumers;  // in the queue's own coding, as are calls
  // What consumers here have and have not settled for good.
  std::vector<HeldMessage> held;
  HeldMessage latest;      // that was delivered here, settled or not
  bool takes_own = false;  // it knows OwnDeliveryNotice; older nodes do not
};
struct PublishRequest {
  Sequence sequence = 0;
  Sequence answered = 0;
  MessageRef message;
  MessageFacts facts;
};
// Of consecutive positions.
struct SettleRequest {
  Sequence sequence = 0;  // of settlements; begins anew with each attach
  QueuePosition first = 0;
  std::uint64_t count = 1;
  Settlement how{};
  bool more = false;  // others follow that are settled together with these
};
struct CallRequest {
  Sequence number = 0;
  Payload call;
};
// So many bytes of what was delivered to the consumer have reached it.
struct CreditRequest {
  ProxyConsumer consumer = 0;
  std::uint64_t bytes = 0;
  std::uint64_t settled = 0;  // messages of a stream, which are settled in no other way
};

struct ProxyMessage {
  ProxyId from;
  RaftTerm term = 0;  // 0: the front wants to know who leads
  std::variant<AttachRequest, PublishRequest, SettleRequest, CallRequest, CreditRequest> what;
};

// --- from the leader -----------------------------------------------------------------------------

struct LeadsNotice {};
struct PublishedNotice {
  Sequence sequence = 0;
  bool stored = false;      // else it was refused
  std::uint64_t count = 1;  // of consecutive ones
};
struct SettleAnswer {
  Sequence sequence = 0;  // all up to here are committed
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
  bool kept = true;  // until it is settled
  DeliveryCounts counts;
};
// The delivery of what this front has published, ahead of the answer: the front still has the
// message, so it does not travel back.
struct OwnDeliveryNotice {
  Sequence publish = 0;
  DeliveryNotice delivery;  // without the message
};
// Another consumer has the message now: what comes for it from here is passed over.
struct LostNotice {
  QueuePosition position = 0;
};
// What there is to tell of the queue, in its own coding.
struct StatisticsNotice {
  Payload statistics;
};

struct LeaderMessage {
  RaftTerm term = 0;
  std::variant<LeadsNotice, PublishedNotice, SettleAnswer, CallAnswer, DeliveryNotice, LostNotice,
               StatisticsNotice, OwnDeliveryNotice>
      what;
};

}  // namespace coney
