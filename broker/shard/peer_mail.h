#pragma once
// The wire format of the mail that crosses nodes. Objects that are meaningful only locally, such as
// callbacks and shared counters, stay on their node, and a number stands for them.

#include <cstdint>
#include <string>
#include <variant>

#include "broker/base/ids.h"
#include "broker/queue/wire/peer_fields.h"
#include "broker/replication/group_message.h"
#include "broker/shard/mail.h"
#include "broker/shard/replication_lane.h"

namespace coney {

// A request and its answer have the same number. The number is 0 if nobody waits for the answer.
struct PeerCall {
  std::uint64_t number = 0;
  QueueId queue;
  QueueCall call;
};
// A call with the fields of visit_additions(). It needs link_version::kWholeCalls.
struct PeerWholeCall {
  PeerCall call;
};
struct PeerAnswer {
  std::uint64_t number = 0;
  QueueAnswer answer;
};
struct PeerReplyQuery {
  std::uint64_t number = 0;
  DirectReplyAddress address;
};
struct PeerRequest {
  std::uint64_t number = 0;
  QueueId queue;
  std::vector<MessageRef> messages;
};
// It needs link_version::kTransfers.
struct PeerTransfer {
  PeerRequest request;
  Transfer transfer;
};
struct PeerRequestAnswer {
  std::uint64_t number = 0;
  PublishAnswer answer;
};
struct PeerBrowse {
  std::uint64_t number = 0;
  QueueId queue;
  BrowseCall call;
};
// The slice holds no chunk: paged-out messages have already been read and decoded.
struct PeerSlice {
  std::uint64_t number = 0;
  BrowseSlice slice;
};
// This many bytes of deliveries have been sent to the client, or are about to be.
struct DeliveryCredit {
  ConnectionId connection;
  std::uint64_t bytes = 0;
};
// The global prefetch limit of a channel, for the queues of the receiving node. See ChannelLimit.
struct PeerPrefetch {
  ConnectionId connection;
  ChannelNumber channel = 0;
  std::uint64_t limit = 0;
  bool subscribes = false;  // A subscription on this channel follows.
};
// The other node's part of a transaction is on its disk, or was lost.
struct PeerPartEnded {
  TxId id{};
  bool durable = false;
};

// Mail for a replicated queue. It uses the stored id, because the QueueId differs on each node.
struct GroupMail {
  StoredQueueId queue{};
  std::string_view message;  // Encoded as in group_coding.h. A view into the received batch.
};

// See LinkWindow.
struct PeerMark {
  std::uint64_t mark = 0;
  bool is_of_replication = true;  // Otherwise it counts the mail that has no credit.
  bool is_echo = false;
};

// A ConfirmMail with the reason for its refusal.
struct PeerRefusal {
  ConfirmMail confirm;
};

// The decoded form of mail that carries a batch of several messages.
template <typename Kind>
struct PeerBatch {
  Kind mail;
};

// The index in this variant identifies the kind of mail on the wire, so new kinds come last.
// Those from AnnotatedSettleMail on need link_version::kAmqp10.
using PeerMail =
    std::variant<PublishMail, SettleMail, StreamCreditMail, ResumeMail, PeerCall, PeerAnswer,
                 DeliverMail, ConfirmMail, PublishCreditMail, ConsumerCancelledMail, DeliveryCredit,
                 DeadLetterMail, DeadLetterArrivedMail, DeadLetterRoomMail, DirectReplyMail,
                 PeerReplyQuery, TransactionMail, PeerPartEnded, PeerRequest, PeerRequestAnswer,
                 PeerBrowse, PeerSlice, PeerPrefetch, GroupMail, PeerBatch<PublishMail>,
                 PeerBatch<DeliverMail>, GroupPiece<std::string_view>, PeerMark,
                 CloseConnectionMail, AnnotatedSettleMail, LinkGrantMail, LinkNoticeMail,
                 PeerRefusal, PeerTransfer, PeerWholeCall>;

void write_peer_mail(PeerWriter& to, const PeerMail& mail);
// Overloads for the most frequent mail, which avoid constructing a PeerMail.
void write_peer_mail(PeerWriter& to, const PublishMail& mail);
void write_peer_mail(PeerWriter& to, const DeliverMail& mail);
void write_peer_mail(PeerWriter& to, const GroupPiece<Parcel>& piece);
// The receiver reads this as a GroupMail.
void write_peer_mail(PeerWriter& to, StoredQueueId queue, const GroupMessage& message);
// Reads the next mail. Returns false at the end of the batch, or if the mail cannot be decoded,
// which makes the rest of the batch unreadable too.
bool read_peer_mail(PeerReader& from, PeerMail& into);

}  // namespace coney
