#include "broker/replication/group_coding.h"

#include <type_traits>
#include <utility>

#include "broker/model/message/message_parts.h"
#include "broker/model/message/stored_message.h"
#include "broker/replication/link_parts.h"
#include "persistence/fields.h"

namespace coney {
namespace {

// Large payloads and messages are not copied. All messages of a group are persistent.
class GroupWriter : public BasicFieldWriter<GroupWriter> {
 public:
  explicit GroupWriter(ParcelWriter& to) : to_(to) {}

  void number(std::uint64_t value) { to_.number(value); }
  void append(std::string_view bytes) { to_.copy(bytes); }

  using BasicFieldWriter::operator();
  void operator()(const Payload& payload) {
    (*this)(payload != nullptr);
    if (!payload) return;
    to_.number(payload->size());
    to_.share(payload);
  }
  void operator()(const MessageRef& message) { to_.message(message); }

 private:
  ParcelWriter& to_;
};

class GroupReader : public BasicFieldReader<GroupReader> {
 public:
  GroupReader(std::string_view from, const Payload& whole)
      : BasicFieldReader(from), whole_(whole) {}

  using BasicFieldReader::operator();
  void operator()(Payload& payload) {
    bool is_there = false;
    (*this)(is_there);
    if (is_there) payload = whole_.part(take_sized());
  }
  void operator()(MessageRef& message) {
    message = StoredMessage::decode(take_sized(), true);
    if (!message) fail();
  }

 private:
  const Payload& whole_;
};

// ---- the fields of each type, for both reading and writing; new fields come last ----

// A last field that is written only if it is set, so that other messages stay as they were.
template <typename Field>
void visit_if_set(auto& fields, Field& field) {
  if (std::is_const_v<Field> ? static_cast<bool>(field) : !fields.at_end()) fields(field);
}

void visit_parts(auto& fields, Part<RaftEntry> auto& one) {
  fields(one.term);
  fields(one.kind);
  fields(one.payload);
}
void visit_parts(auto& fields, Part<Member> auto& one) {
  fields(one.id);
  fields(one.votes);
}
void visit_parts(auto& fields, Part<RaftMessage> auto& one) {
  fields(one.kind);
  fields(one.version);
  fields(one.pre_vote);
  fields(one.disrupt);
  fields(one.granted);
  fields(one.term);
  fields(one.index);
  fields(one.index_term);
  fields(one.commit);
  fields(one.rejected);
  fields(one.members_index);
  fields(one.from);
  fields(one.to);
  fields(one.leader_time);
  fields(one.list);
  fields(one.members);
  fields(one.state);
  fields(one.shared);
  fields(one.quiescent);
  fields(one.overtakes);
  if constexpr (!std::is_const_v<std::remove_reference_t<decltype(one)>>) {
    one.entries = static_cast<unsigned>(one.list.size());
    if (one.kind < kEngineAppend || one.kind > kEngineElectNow) fields.fail();
  }
}
void visit_parts(auto& fields, Part<ProxyId> auto& one) {
  fields(one.node);
  fields(one.incarnation);
}
void visit_parts(auto& fields, Part<HeldMessage> auto& one) {
  fields(one.position);
  fields(one.consumer);
}
void visit_parts(auto& fields, Part<AttachRequest> auto& one) {
  fields(one.answered);
  fields(one.consumers);
  fields(one.held);
  fields(one.latest);
  fields(one.takes_own);
  if (!fields.at_end()) fields(one.takes_cancels);
}
void visit_parts(auto& fields, Part<PublishRequest> auto& one) {
  fields(one.sequence);
  fields(one.answered);
  fields(one.message);
  fields(one.facts);
  visit_if_set(fields, one.facts.is_transferred);
}
void visit_parts(auto& fields, Part<SettleRequest> auto& one) {
  fields(one.sequence);
  fields(one.first);
  fields(one.count);
  fields(one.how);
  fields(one.more);
  if (!fields.at_end()) fields(one.may_wait);
  visit_if_set(fields, one.annotations);
}
void visit_parts(auto& fields, Part<CallRequest> auto& one) {
  fields(one.number);
  fields(one.call);
  fields(one.is_repeated);
}
void visit_parts(auto& fields, Part<CreditRequest> auto& one) {
  fields(one.consumer);
  fields(one.bytes);
  fields(one.settled);
  visit_if_set(fields, one.grant);
}
void visit_parts(auto&, Part<LeadsNotice> auto&) {}
void visit_parts(auto& fields, Part<PublishedNotice> auto& one) {
  fields(one.sequence);
  fields(one.stored);
  fields(one.count);
  visit_if_set(fields, one.lacks_disk);
}
void visit_parts(auto& fields, Part<SettleAnswer> auto& one) {
  fields(one.sequence);
}
void visit_parts(auto& fields, Part<CallAnswer> auto& one) {
  fields(one.number);
  fields(one.answer);
}
void visit_parts(auto& fields, Part<DeliveryNotice> auto& one) {
  fields(one.position);
  fields(one.redelivered);
  fields(one.message);
  fields(one.consumer);
  fields(one.kept);
  fields(one.counts);
}
void visit_parts(auto& fields, Part<OwnDeliveryNotice> auto& one) {
  fields(one.publish);
  fields(one.delivery.position);
  fields(one.delivery.redelivered);
  fields(one.delivery.consumer);
  fields(one.delivery.kept);
  fields(one.delivery.counts);
}
void visit_parts(auto& fields, Part<CancelNotice> auto& one) {
  fields(one.consumer);
}
void visit_parts(auto& fields, Part<ConsumerNotice> auto& one) {
  fields(one.consumer);
  fields(one.notice);
}
void visit_parts(auto& fields, Part<LostNotice> auto& one) {
  fields(one.position);
}
void visit_parts(auto& fields, Part<StatisticsNotice> auto& one) {
  fields(one.statistics);
}
void visit_parts(auto& fields, Part<ProxyMessage> auto& one) {
  fields(one.from);
  fields(one.term);
  fields(one.what);
}
void visit_parts(auto& fields, Part<LeaderMessage> auto& one) {
  fields(one.term);
  fields(one.what);
}
void visit_parts(auto& fields, Part<CopyRequest> auto& one) {
  fields(one.copy);
  fields(one.from);
  fields(one.state);
  if (!fields.at_end()) fields(one.dead_letters_first);
}
void visit_parts(auto& fields, Part<CopyPart> auto& one) {
  fields(one.copy);
  fields(one.messages);
  fields(one.is_last);
  fields(one.next);
}

void visit_parts(auto&, Part<DroppedNotice> auto&) {}
void visit_parts(auto& fields, Part<RepairRequest> auto& one) {
  fields(one.first);
  fields(one.last);
}
void visit_parts(auto& fields, Part<RepairPart> auto& one) {
  fields(one.request);
  fields(one.messages);
  fields(one.next);
  fields(one.is_whole);
}
void visit_parts(auto& fields, Part<ReplicaReport> auto& one) {
  fields(one.state);
  fields(one.votes);
  fields(one.term);
  fields(one.last_term);
  fields(one.last);
  fields(one.members);
  fields(one.is_wanted);
  fields(one.cluster);
  fields(one.delivered);
}
void visit_parts(auto& fields, Part<SurveyMessage> auto& one) {
  fields(one.from);
  fields(one.round);
  fields(one.is_answer);
  fields(one.report);
}

template <typename Message>
std::optional<Message> decode(std::string_view bytes, const Payload& whole) {
  GroupReader reader(bytes, whole);
  std::optional<Message> message(std::in_place);
  reader(*message);
  if (!reader.ok()) message.reset();
  return message;
}

}  // namespace

std::string encode_raft_message(const RaftMessage& message) {
  ParcelWriter bytes;
  GroupWriter{bytes}(message);
  return bytes.take_joined();
}
std::optional<RaftMessage> decode_raft_message(std::string_view bytes) {
  const Payload whole = Payload::of(std::string(bytes));
  return decode<RaftMessage>(*whole, whole);
}
void write_group_message(ParcelWriter& to, const GroupMessage& message) {
  GroupWriter{to}(message);
}
std::optional<GroupMessage> decode_group_message(std::string_view bytes, const Payload& whole) {
  return decode<GroupMessage>(bytes, whole);
}

}  // namespace coney
