#include "broker/shard/peer_mail.h"

#include <boost/mp11/algorithm.hpp>

#include "broker/queue/peer_parts.h"
#include "broker/replication/group_coding.h"

namespace coney {

void visit_parts(auto& fields, Part<ConsumerTurn> auto& one) {
  fields(one.queue);
  fields(one.consumer);
}

// The log has a message where it was published, which is not where it is read.
void visit_parts(auto& fields, Part<PublishMail> auto& one) {
  fields(one.queue);
  fields(one.message);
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
  fields(one.message);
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

// Its length has a fixed size, because it is filled in afterwards.
void visit_parts(PeerReader& fields, GroupMail& one) {
  fields(one.queue);
  const std::string_view length = fields.take(sizeof(std::uint32_t));
  if (fields.ok()) one.message = fields.take(encoding::load<std::uint32_t>(length.data()));
}

template <typename Kind>
constexpr std::uint8_t kPlaceOf = boost::mp11::mp_find<PeerMail, Kind>::value;

void write_peer_mail(PeerWriter& to, StoredQueueId queue, const GroupMessage& message) {
  to(kPlaceOf<GroupMail>);
  to(queue);
  char* const length = to.bytes().skip(sizeof(std::uint32_t));
  const std::size_t before = to.size();
  write_group_message(to.bytes(), message);
  encoding::store(length, static_cast<std::uint32_t>(to.size() - before));
}

[[gnu::flatten]] void write_peer_mail(PeerWriter& to, const PublishMail& mail) {
  to(kPlaceOf<PublishMail>);
  to(mail);
}

[[gnu::flatten]] void write_peer_mail(PeerWriter& to, const DeliverMail& mail) {
  to(kPlaceOf<DeliverMail>);
  to(mail);
}

void write_peer_mail(PeerWriter& to, const PeerMail& mail) {
  assert(!std::holds_alternative<GroupMail>(mail));
  to(static_cast<std::uint8_t>(mail.index()));
  std::visit(
      [&to]<typename Kind>(const Kind& one) {
        if constexpr (!std::is_same_v<Kind, GroupMail>) to(one);
      },
      mail);
}

bool read_peer_mail(PeerReader& from, PeerMail& into) {
  if (from.at_end()) return false;
  const bool known = read_variant(from, into);
  if (!known) from.fail();
  return known;
}

}  // namespace coney
