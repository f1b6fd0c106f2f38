#include "broker/shard/peer_mail.h"

#include <boost/mp11/algorithm.hpp>

#include "broker/queue/wire/peer_parts.h"
#include "broker/replication/group_coding.h"

namespace coney {

void visit_parts(auto& fields, Part<ConsumerTurn> auto& one) {
  fields(one.queue);
  fields(one.consumer);
}

// Writes only the first message. The other messages follow at the end of a PeerBatch.
void visit_parts(PeerWriter& fields, const MessageBatch& batch) {
  fields(batch.front());
}
void visit_parts(PeerReader& fields, MessageBatch& batch) {
  MessageRef first;
  fields(first);
  if (first) batch = std::move(first);
}

namespace {

bool has_twins(const Message& message) {
  constexpr std::size_t kLargest = 4096;  // Larger messages are sent without being copied.
  return message.size() <= kLargest && !message.has_died() && message.trailer().empty();
}

// A twin differs from the previous message only in the bytes of its body, so only those are sent.
void write_others(PeerWriter& fields, std::span<const MessageRef> batch) {
  fields(batch.size() - 1);
  for (std::size_t n = 1; n != batch.size(); ++n) {
    const Message &before = *batch[n - 1], &next = *batch[n];
    const bool is_twin = has_twins(before) && has_twins(next) && !fields.shares(next) &&
                         before.persistent() == next.persistent() &&
                         before.envelope() == next.envelope();
    fields(is_twin);
    is_twin ? fields.bytes().copy(next.body()) : fields(batch[n]);
  }
}

void read_others(PeerReader& fields, MessageBatch& batch) {
  std::uint16_t count = 0;
  fields(count);
  if (count == 0) return fields.fail();
  batch.reserve(count + 1u);
  for (; count != 0 && fields.ok(); --count) {
    const Message& before = *batch.all().back();
    bool is_twin = false;
    fields(is_twin);
    MessageRef next;
    if (!is_twin) {
      fields(next);
    } else if (const auto body = fields.take(before.body().size());
               fields.ok() && has_twins(before)) {
      next = MessageBuilder::like(before, body);
    }
    next ? batch.add(std::move(next)) : fields.fail();
  }
}

}  // namespace

// The body id is not sent, because it refers to the log of the publisher's node.
void visit_parts(auto& fields, Part<PublishMail> auto& one) {
  fields(one.queue);
  fields(one.messages);
  fields(one.id);
}
void visit_parts(auto& fields, Part<SettleMail> auto& one) {
  fields(one.queue);
  fields(one.first);
  fields(one.count);
  fields(one.settlement);
  fields(one.more);
}
void visit_parts(auto& fields, Part<StreamCreditMail> auto& one) {
  fields(one.queue);
  fields(one.consumer);
  fields(one.count);
}
void visit_parts(auto& fields, Part<ResumeMail> auto& one) {
  fields(one.turns);
}
void visit_parts(auto& fields, Part<PeerCall> auto& one) {
  fields(one.number);
  fields(one.queue);
  fields(one.call);
}
void visit_parts(auto& fields, Part<PeerWholeCall> auto& one) {
  fields(one.call);
  visit_additions(fields, one.call.call);
}
void visit_parts(auto& fields, Part<PeerAnswer> auto& one) {
  fields(one.number);
  fields(one.answer);
}
void visit_parts(auto& fields, Part<DeliverMail> auto& one) {
  fields(one.consumer);
  fields(one.queue);
  fields(one.position);
  fields(one.redelivered);
  fields(one.counts);
  fields(one.messages);
}
void visit_parts(auto& fields, Part<ConfirmMail> auto& one) {
  fields(one.first);
  fields(one.count);
  fields(one.accepted);
}
void visit_parts(auto& fields, Part<PublishCreditMail> auto& one) {
  fields(one.publisher);
  fields(one.bytes);
  fields(one.pace);
}
void visit_parts(auto& fields, Part<ConsumerCancelledMail> auto& one) {
  fields(one.consumer);
}
void visit_parts(auto& fields, Part<DeliveryCredit> auto& one) {
  fields(one.connection);
  fields(one.bytes);
}
void visit_parts(auto& fields, Part<PeerPrefetch> auto& one) {
  fields(one.connection);
  fields(one.channel);
  fields(one.limit);
  fields(one.subscribes);
}
void visit_parts(auto& fields, Part<DeadLetterMail> auto& one) {
  fields(one.queue);
  fields(one.message);
  fields(one.facts);
  fields(one.source);
  fields(one.position);
  fields(one.must_arrive);
}
void visit_parts(auto& fields, Part<DeadLetterArrivedMail> auto& one) {
  fields(one.source);
  fields(one.position);
  fields(one.by);
  fields(one.accepted);
}
void visit_parts(auto& fields, Part<DeadLetterRoomMail> auto& one) {
  fields(one.source);
}
void visit_parts(auto& fields, Part<DirectReplyMail> auto& one) {
  fields(one.requester);
  fields(one.channel);
  fields(one.key);
  fields(one.message);
}
void visit_parts(auto& fields, Part<PeerReplyQuery> auto& one) {
  fields(one.number);
  fields(one.address);
}
void visit_parts(auto& fields, Part<TransactionMail> auto& one) {
  fields(one.id);
  fields(one.begin);
  fields(one.sender);
}
void visit_parts(auto& fields, Part<PeerPartEnded> auto& one) {
  fields(one.id);
  fields(one.durable);
}
void visit_parts(auto& fields, Part<PeerRequest> auto& one) {
  fields(one.number);
  fields(one.queue);
  fields(one.messages);
}
void visit_parts(auto& fields, Part<PeerTransfer> auto& one) {
  fields(one.request);
  fields(one.transfer.redelivered);
}
void visit_parts(auto& fields, Part<PeerRequestAnswer> auto& one) {
  fields(one.number);
  fields(one.answer.gone);
  fields(one.answer.taken);
}

void visit_parts(auto& fields, Part<PeerBrowse> auto& one) {
  fields(one.number);
  fields(one.queue);
  fields(one.call);
}
void visit_parts(auto& fields, Part<PeerSlice> auto& one) {
  fields(one.number);
  fields(one.slice);
}

template <typename Kind>
[[gnu::flatten]] void visit_parts(PeerReader& fields, PeerBatch<Kind>& batch) {
  fields(batch.mail);
  read_others(fields, batch.mail.messages);
}

void visit_parts(auto& fields, Part<CloseConnectionMail> auto& one) {
  fields(one.connection);
  fields(one.reason);
  // No other kind crosses a link, so the kind is not encoded.
  if constexpr (!std::is_const_v<std::remove_reference_t<decltype(one)>>)
    one.kind = ErrorKind::kTakenOver;
}

void visit_parts(auto& fields, Part<AnnotatedSettleMail> auto& one) {
  fields(one.queue);
  fields(one.position);
  fields(one.settlement);
  fields(one.annotations);
}
void visit_parts(auto& fields, Part<LinkGrantMail> auto& one) {
  fields(one.queue);
  fields(one.consumer);
  fields(one.grant);
}
void visit_parts(auto& fields, Part<LinkNoticeMail> auto& one) {
  fields(one.consumer);
  fields(one.notice);
}
void visit_parts(auto& fields, Part<PeerRefusal> auto& one) {
  fields(one.confirm);
  fields(one.confirm.refusal);
  fields(one.confirm.refused_by);
}

void visit_parts(auto& fields, Part<PeerMark> auto& one) {
  fields(one.mark);
  fields(one.is_of_replication);
  fields(one.is_echo);
}

void visit_parts(PeerReader& fields, GroupPiece<std::string_view>& one) {
  fields(one.queue);
  fields(one.number);
  fields(one.rest);
  one.bytes = fields.take_sized();
}

// The length field has a fixed size, because the writer fills it in afterwards.
void visit_parts(PeerReader& fields, GroupMail& one) {
  fields(one.queue);
  const std::string_view length = fields.take(sizeof(std::uint32_t));
  if (fields.ok()) one.message = fields.take(encoding::load<std::uint32_t>(length.data()));
}

template <typename Kind>
constexpr std::uint8_t kPlaceOf = boost::mp11::mp_find<PeerMail, Kind>::value;

void write_peer_mail(PeerWriter& to, const GroupPiece<Parcel>& piece) {
  std::uint64_t size = 0;
  for (const Payload& bytes : piece.bytes) size += bytes->size();
  to(kPlaceOf<GroupPiece<std::string_view>>);
  to(piece.queue);
  to(piece.number);
  to(piece.rest);
  to(size);
  for (const Payload& bytes : piece.bytes) to.bytes().share(bytes);
}

void write_peer_mail(PeerWriter& to, StoredQueueId queue, const GroupMessage& message) {
  to(kPlaceOf<GroupMail>);
  to(queue);
  char* const length = to.bytes().skip(sizeof(std::uint32_t));
  const std::size_t before = to.size();
  write_group_message(to.bytes(), message);
  encoding::store(length, static_cast<std::uint32_t>(to.size() - before));
}

template <typename Kind>
void write_with_messages(PeerWriter& to, const Kind& mail) {
  assert(mail.messages.size() <= UINT16_MAX);
  const bool is_batch = mail.messages.size() > 1;
  to(is_batch ? kPlaceOf<PeerBatch<Kind>> : kPlaceOf<Kind>);
  to(mail);
  if (is_batch) write_others(to, mail.messages.all());
}

[[gnu::flatten]] void write_peer_mail(PeerWriter& to, const PublishMail& mail) {
  write_with_messages(to, mail);
}

[[gnu::flatten]] void write_peer_mail(PeerWriter& to, const DeliverMail& mail) {
  write_with_messages(to, mail);
}

void write_peer_mail(PeerWriter& to, const PeerMail& mail) {
  std::visit(
      [&to]<typename Kind>(const Kind& one) {
        if constexpr (std::is_same_v<Kind, PublishMail> || std::is_same_v<Kind, DeliverMail>) {
          write_peer_mail(to, one);
        } else if constexpr (std::is_same_v<Kind, GroupMail> ||
                             std::is_same_v<Kind, GroupPiece<std::string_view>> ||
                             requires { one.mail; }) {
          assert(!"it is only read as that");
        } else {
          to(kPlaceOf<Kind>);
          to(one);
        }
      },
      mail);
}

bool read_peer_mail(PeerReader& from, PeerMail& into) {
  if (from.at_end()) return false;
  from(into);
  return from.ok();
}

}  // namespace coney
