#pragma once
// Every message that crosses from one shard (or the topology thread) to another; those that queues
// and the disk have a part in are in queue_client.h, queue_host.h and storage_mail.h. Mail of one
// sender to one receiver arrives in order.

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "broker/base/ids.h"
#include "broker/model/message/direct_reply.h"
#include "broker/model/message/message.h"
#include "broker/model/stats/unacked_list.h"
#include "broker/queue/interfaces/browsing.h"
#include "broker/queue/interfaces/queue_client.h"
#include "broker/queue/interfaces/queue_host.h"
#include "broker/queue/storage/storage_mail.h"
#include "broker/topology/catalog.h"
#include "broker/topology/topology.h"
#include "persistence/groups/payload.h"

namespace coney {

// ---- connection's shard -> queue's shard ----

// Id and body are those of the first message.
struct PublishMail {
  QueueId queue;
  MessageBatch messages;
  PublishId id;   // answered by ConfirmMail when it has a sequence
  BodyId body{};  // in the log already, when not 0

  PublishMail one(std::uint32_t n) const {
    return {queue, messages.all()[n], id.after(n), body_after(body, n)};
  }
};
struct SettleMail {
  QueueId queue;
  QueuePosition first = 0;
  std::uint64_t count = 0;  // consecutive positions
  Settlement settlement{};
  bool more = false;  // see Queue::settle()
};

// See Queue::settle_annotated().
struct AnnotatedSettleMail {
  QueueId queue;
  QueuePosition position = 0;
  Settlement settlement{};
  std::string annotations;
};
// Like a settlement, it does not wait for a queue that does not serve.
struct LinkGrantMail {
  QueueId queue;
  ConsumerKey consumer;
  LinkGrant grant;
};

// Of messages that have not reached their consumer.
inline SettleMail unseen(const DeliverMail& mail) {
  return {mail.queue, mail.position, mail.messages.size(), Settlement::kReturnUnseen};
}
struct DeadLetterArrivedMail {
  QueueId source;
  QueuePosition position = 0;
  QueueId by;
  bool accepted = false;
};
// A queue that refused a dead letter of `source` has room.
struct DeadLetterRoomMail {
  QueueId source;
};
// So many deliveries of a stream have been settled.
struct StreamCreditMail {
  QueueId queue;
  ConsumerKey consumer;
  std::uint64_t count = 0;
};
struct ConsumerTurn {
  QueueId queue;
  ConsumerKey consumer;
};
// Consumers that have room again, the last one first. Each shard resumes those of its queues that
// come next and sends on the others.
struct ResumeMail {
  std::vector<ConsumerTurn> turns;
};
// Answered by QueueAnswerMail, or by the caller's function. What a get gives is to be settled by
// mail.
struct QueueCallMail {
  QueueId queue;
  QueueCaller caller;
  QueueCall call;
};
// Marks a request as a transfer; see transfer.h.
struct Transfer {
  std::uint64_t redelivered = 0;  // So many of the first messages may have arrived before.
};
// Messages for one queue, in order, from a sender that is no connection. A queue without replicas
// gets nothing behind the first message that it refuses. `then` is called on the queue's shard and
// must not wait there, once what the queue took is as safe as a confirm would say.
struct PublishRequestMail {
  QueueId queue;
  std::vector<MessageRef> messages;
  std::function<void(PublishAnswer)> then;
  std::optional<Transfer> transfer{};
};
// A slice of its messages, without taking them. `then` as above.
struct BrowseMail {
  QueueId queue;
  BrowseCall call;
  BrowseThen then;
};
// What a channel has not settled. `then` as above, on the connection's shard; of what is gone it is
// nothing.
struct UnackedMail {
  ConnectionId connection;
  ChannelNumber channel = 0;
  UnackedCall call;
  std::function<void(UnackedList)> then;
};
// Statistics are not to be older than this: `then` as above, once all that has changed until now
// has been told.
struct TellStatsMail {
  std::function<void()> then;
};
// What the sender's mail asks for between begin and end of a transaction is logged as part of it.
// It is sent in one turn, so no other mail comes in between. The end is answered by
// TransactionPartMail.
struct TransactionMail {
  TxId id{};
  bool begin = false;
  ShardId sender{};
};

// ---- queue's shard -> connection's shard ----

struct TransactionPartMail {
  TxId id{};
  bool logged = false;  // there is something of it in the log
  bool lost = false;    // of another node: it may not be there
};
struct TransactionEndedMail {
  TxId id{};
};
struct ConsumerCancelledMail {
  ConsumerKey consumer;
};

// ---- connection's shard -> another connection's shard ----

struct DirectReplyMail {
  ConnectionId requester;
  ChannelNumber channel = 0;
  std::uint64_t key = 0;  // secret of the requester's channel
  MessageRef message;
};

// Is this requester still there? Answered by a QueueAnswerMail whose queue has the shard alone.
struct DirectReplyQueryMail {
  DirectReplyAddress address;
  ConnectionId caller;
};

// ---- topology thread -> every shard ----

struct ChangesMail {
  CatalogUpdatePtr update;
  // Otherwise the shard only takes the new version, and may have skipped other such versions.
  bool concerns_shard = true;
};
struct TopologyAnswerMail {
  ConnectionId to;
  TopologyAnswer answer;
};
struct QueueRetiredMail {
  QueueId queue;
};

// ---- acceptor and server -> a shard ----

struct AcceptedMail {
  int socket = -1;             // owned by the mail
  std::uint32_t listener = 0;  // index into the server's listeners
};
// Closes the connection with 320 CONNECTION_FORCED and this reason. Another node is sent this mail
// only for kTakenOver, and only if it has the version of the client's protocol.
struct CloseConnectionMail {
  ConnectionId connection;
  std::string reason;
  ErrorKind kind = ErrorKind::kOther;
};
// What the server has to do on the shard's thread, such as closing what listens there.
struct TaskMail {
  std::function<void()> task;
};
struct ShutDownMail {};  // close every connection with 320 CONNECTION_FORCED

// ---- a shard that shuts down -> every shard ----

// In front of it lies all that the sender did before its round began.
struct FarewellMail {
  std::uint32_t round = 0;
};

// ---- the links to other nodes -> a shard ----

struct PeerLinkMail {
  NodeNumber node{};
  bool connected = false;
  unsigned shards = 0;  // of that node
};
struct PeerBatchMail {
  NodeNumber node{};
  Payload batch;
  std::shared_ptr<const std::vector<MessageRef>> shared{};  // See shared_messages.h.
};
// Of a replicated queue that lives on another shard than other nodes think.
struct GroupForwardMail {
  NodeNumber from{};
  StoredQueueId queue{};
  Payload message;
};

// From who is no shard, for one of another node.
struct AnyMail;
struct ForwardMail {
  ShardId to{};
  std::shared_ptr<AnyMail> mail;
};

// ---- server -> a shard ----

// Memory or disk alarm: publishing connections are blocked with this reason; empty: unblocked.
struct AlarmMail {
  std::string reason;
  NodeNumber node{};  // 0: this one; another's concern those who publish to its queues
};

using Mail =
    std::variant<PublishMail, DeadLetterMail, DeadLetterArrivedMail, DeadLetterRoomMail, SettleMail,
                 PublishRequestMail, StreamCreditMail, ResumeMail, QueueCallMail, BrowseMail,
                 UnackedMail, TellStatsMail, TransactionMail, DeliverMail, ConfirmMail,
                 TransactionPartMail, TransactionEndedMail, PublishCreditMail, QueueAnswerMail,
                 ConsumerCancelledMail, DirectReplyMail, DirectReplyQueryMail, ChangesMail,
                 TopologyAnswerMail, QueueRetiredMail, LogNewsMail, ChunkWrittenMail, ChunkReadMail,
                 SegmentsSyncedMail, CompactMail, RestoreQueueMail, AcceptedMail,
                 CloseConnectionMail, TaskMail, ShutDownMail, FarewellMail, AlarmMail, PeerLinkMail,
                 PeerBatchMail, GroupForwardMail, ForwardMail, AnnotatedSettleMail, LinkGrantMail,
                 LinkNoticeMail>;
struct AnyMail {
  Mail mail;
};

}  // namespace coney
