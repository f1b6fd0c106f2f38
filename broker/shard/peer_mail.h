#pragma once
// Mail for a shard of another node: the kinds that cross nodes, as bytes. What only makes sense
// where it is, such as functions and counters that are shared, stays; a number stands for it.

#include <cstdint>
#include <string>
#include <variant>

#include "broker/ids.h"
#include "broker/queue/wire/peer_fields.h"
#include "broker/replication/group_message.h"
#include "broker/shard/mail.h"

namespace coney {

// A question and its answer have the same number; 0: nobody waits for the answer.
struct PeerCall {
  std::uint64_t number = 0;
  QueueId queue;
  QueueCall call;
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
struct PeerRequestAnswer {
  std::uint64_t number = 0;
  PublishAnswer answer;
};
struct PeerBrowse {
  std::uint64_t number = 0;
  QueueId queue;
  BrowseCall call;
};
// Messages that wait on disk have been read.
struct PeerSlice {
  std::uint64_t number = 0;
  BrowseSlice slice;
};
// So many bytes of deliveries have left for the client, or will do so at once.
struct DeliveryCredit {
  ConnectionId connection;
  std::uint64_t bytes = 0;
};
// What a channel there may have of queues here, see ChannelLimit.
struct PeerPrefetch {
  ConnectionId connection;
  ChannelNumber channel = 0;
  std::uint64_t limit = 0;
  bool subscribes = false;  // a consumer of it comes next
};
// The other node's part of a transaction is on its disk, or lost.
struct PeerPartEnded {
  TxId id{};
  bool durable = false;
};

// About a replicated queue, whose parts have different ids on each node.
struct GroupMail {
  StoredQueueId queue{};
  std::string_view message;  // of group_coding.h, in the batch that it was read from
};

// How mail with more than one message is read.
template <typename Kind>
struct PeerRun {
  Kind mail;
};

// The place in this list says on the way what it is: new ones come last.
using PeerMail =
    std::variant<PublishMail, SettleMail, StreamCreditMail, ResumeMail, PeerCall, PeerAnswer,
                 DeliverMail, ConfirmMail, PublishCreditMail, ConsumerCancelledMail, DeliveryCredit,
                 DeadLetterMail, DeadLetterArrivedMail, DeadLetterRoomMail, DirectReplyMail,
                 PeerReplyQuery, TransactionMail, PeerPartEnded, PeerRequest, PeerRequestAnswer,
                 PeerBrowse, PeerSlice, PeerPrefetch, GroupMail, PeerRun<PublishMail>,
                 PeerRun<DeliverMail>>;

void write_peer_mail(PeerWriter& to, const PeerMail& mail);
// The same for what there is most of, without making a PeerMail of it first.
void write_peer_mail(PeerWriter& to, const PublishMail& mail);
void write_peer_mail(PeerWriter& to, const DeliverMail& mail);
// Is read as a GroupMail.
void write_peer_mail(PeerWriter& to, StoredQueueId queue, const GroupMessage& message);
// The next one. False: there is none, or it cannot be read; then the rest cannot either.
bool read_peer_mail(PeerReader& from, PeerMail& into);

}  // namespace coney
