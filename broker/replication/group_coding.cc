#include "broker/replication/group_coding.h"

#include <concepts>
#include <type_traits>
#include <utility>

#include "broker/message/stored_message.h"
#include "persistence/fields.h"

namespace coney {
namespace {

template <typename T, typename Wanted>
concept Is = std::is_same_v<std::remove_cvref_t<T>, Wanted>;
template <typename T>
concept Number = std::integral<T> && !std::same_as<T, bool>;

class Writer {
 public:
  explicit Writer(ParcelWriter& to) : to_(to) {}
  static bool at_end() { return false; }

  void operator()(Number auto number) { to_.number(static_cast<std::uint64_t>(number)); }
  void operator()(bool value) { to_.number(value ? 1 : 0); }
  template <typename T>
  requires std::is_enum_v<T>
  void operator()(T value) { to_.number(static_cast<std::uint64_t>(value)); }
  void operator()(const Payload& payload) {
    (*this)(payload != nullptr);
    if (!payload) return;
    to_.number(payload->size());
    to_.share(payload);
  }
  void operator()(const MessageRef& message) { to_.message(message); }
  template <typename T>
  void operator()(const std::vector<T>& list) {
    to_.number(list.size());
    for (const T& each : list) (*this)(each);
  }
  template <typename... T>
  void operator()(const std::variant<T...>& one) {
    to_.number(one.index());
    std::visit(*this, one);
  }
  template <typename T>
  requires std::is_class_v<T>
  void operator()(const T& value) { visit_parts(*this, value); }

 private:
  ParcelWriter& to_;
};

class Reader {
 public:
  Reader(std::string_view from, const Payload& whole) : fields_(from), whole_(whole) {}
  bool ok() const { return fields_.ok(); }
  void fail() { fields_.fail(); }
  // An older node has not written the fields that follow.
  bool at_end() const { return fields_.left() == 0; }

  void operator()(Number auto& number) {
    std::uint64_t value = 0;
    fields_(value);
    number = static_cast<std::remove_reference_t<decltype(number)>>(value);
  }
  void operator()(bool& value) { fields_(value); }
  template <typename T>
  requires std::is_enum_v<T>
  void operator()(T& value) { fields_(value); }
  void operator()(Payload& payload) {
    bool is_there = false;
    fields_(is_there);
    if (is_there) payload = whole_.part(bytes());
  }
  void operator()(MessageRef& message) {
    message = StoredMessage::decode(bytes(), true);
    if (!message) fields_.fail();
  }
  template <typename T>
  void operator()(std::vector<T>& list) {
    std::uint64_t count = 0;
    fields_(count);
    if (count > fields_.left()) return fields_.fail();
    list.resize(count);
    for (T& each : list) (*this)(each);
  }
  template <typename... T>
  void operator()(std::variant<T...>& one) {
    std::uint64_t index = 0;
    fields_(index);
    if (index >= sizeof...(T)) return fields_.fail();
    std::uint64_t n = 0;
    ((n++ == index ? (*this)(one.template emplace<T>()) : void()), ...);
  }
  template <typename T>
  requires std::is_class_v<T>
  void operator()(T& value) { visit_parts(*this, value); }

 private:
  std::string_view bytes() {
    std::uint64_t size = 0;
    fields_(size);
    return fields_.take(size);
  }

  FieldReader fields_;
  const Payload& whole_;
};

// ---- the fields of each type, for both reading and writing; new fields come last ----

void visit_parts(auto& fields, Is<RaftEntry> auto& one) {
  fields(one.term);
  fields(one.kind);
  fields(one.payload);
}
void visit_parts(auto& fields, Is<Member> auto& one) {
  fields(one.id);
  fields(one.votes);
}
void visit_parts(auto& fields, Is<RaftMessage> auto& one) {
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
void visit_parts(auto& fields, Is<DeliveryCounts> auto& one) {
  fields(one.returned);
  fields(one.acquired);
}
void visit_parts(auto& fields, Is<MessageFacts> auto& one) {
  fields(one.time);
  fields(one.counts);
  fields(one.redelivered);
}
void visit_parts(auto& fields, Is<ProxyId> auto& one) {
  fields(one.node);
  fields(one.incarnation);
}
void visit_parts(auto& fields, Is<HeldMessage> auto& one) {
  fields(one.position);
  fields(one.consumer);
}
void visit_parts(auto& fields, Is<AttachRequest> auto& one) {
  fields(one.answered);
  fields(one.consumers);
  fields(one.held);
  fields(one.latest);
  fields(one.takes_own);
  if (!fields.at_end()) fields(one.takes_cancels);
}
void visit_parts(auto& fields, Is<PublishRequest> auto& one) {
  fields(one.sequence);
  fields(one.answered);
  fields(one.message);
  fields(one.facts);
}
void visit_parts(auto& fields, Is<SettleRequest> auto& one) {
  fields(one.sequence);
  fields(one.first);
  fields(one.count);
  fields(one.how);
  fields(one.more);
  if (!fields.at_end()) fields(one.may_wait);
}
void visit_parts(auto& fields, Is<CallRequest> auto& one) {
  fields(one.number);
  fields(one.call);
}
void visit_parts(auto& fields, Is<CreditRequest> auto& one) {
  fields(one.consumer);
  fields(one.bytes);
  fields(one.settled);
}
void visit_parts(auto&, Is<LeadsNotice> auto&) {}
void visit_parts(auto& fields, Is<PublishedNotice> auto& one) {
  fields(one.sequence);
  fields(one.stored);
  fields(one.count);
}
void visit_parts(auto& fields, Is<SettleAnswer> auto& one) {
  fields(one.sequence);
}
void visit_parts(auto& fields, Is<CallAnswer> auto& one) {
  fields(one.number);
  fields(one.answer);
}
void visit_parts(auto& fields, Is<DeliveryNotice> auto& one) {
  fields(one.position);
  fields(one.redelivered);
  fields(one.message);
  fields(one.consumer);
  fields(one.kept);
  fields(one.counts);
}
void visit_parts(auto& fields, Is<OwnDeliveryNotice> auto& one) {
  fields(one.publish);
  fields(one.delivery.position);
  fields(one.delivery.redelivered);
  fields(one.delivery.consumer);
  fields(one.delivery.kept);
  fields(one.delivery.counts);
}
void visit_parts(auto& fields, Is<CancelNotice> auto& one) {
  fields(one.consumer);
}
void visit_parts(auto& fields, Is<LostNotice> auto& one) {
  fields(one.position);
}
void visit_parts(auto& fields, Is<StatisticsNotice> auto& one) {
  fields(one.statistics);
}
void visit_parts(auto& fields, Is<ProxyMessage> auto& one) {
  fields(one.from);
  fields(one.term);
  fields(one.what);
}
void visit_parts(auto& fields, Is<LeaderMessage> auto& one) {
  fields(one.term);
  fields(one.what);
}
void visit_parts(auto& fields, Is<CopyRequest> auto& one) {
  fields(one.copy);
  fields(one.from);
  fields(one.state);
  if (!fields.at_end()) fields(one.dead_letters_first);
}
void visit_parts(auto& fields, Is<CopyPart> auto& one) {
  fields(one.copy);
  fields(one.messages);
  fields(one.is_last);
  fields(one.next);
}

void visit_parts(auto&, Is<DroppedNotice> auto&) {}
void visit_parts(auto& fields, Is<RepairRequest> auto& one) {
  fields(one.first);
  fields(one.last);
}
void visit_parts(auto& fields, Is<RepairPart> auto& one) {
  fields(one.request);
  fields(one.messages);
  fields(one.next);
  fields(one.is_whole);
}
void visit_parts(auto& fields, Is<ReplicaReport> auto& one) {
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
void visit_parts(auto& fields, Is<SurveyMessage> auto& one) {
  fields(one.from);
  fields(one.round);
  fields(one.is_answer);
  fields(one.report);
}

template <typename Message>
std::optional<Message> decode(std::string_view bytes, const Payload& whole) {
  Reader reader(bytes, whole);
  std::optional<Message> message(std::in_place);
  reader(*message);
  if (!reader.ok()) message.reset();
  return message;
}

}  // namespace

std::string encode_raft_message(const RaftMessage& message) {
  ParcelWriter bytes;
  Writer{bytes}(message);
  return bytes.take_joined();
}
std::optional<RaftMessage> decode_raft_message(std::string_view bytes) {
  const Payload whole = Payload::of(std::string(bytes));
  return decode<RaftMessage>(*whole, whole);
}
void write_group_message(ParcelWriter& to, const GroupMessage& message) {
  Writer{to}(message);
}
std::optional<GroupMessage> decode_group_message(std::string_view bytes, const Payload& whole) {
  return decode<GroupMessage>(bytes, whole);
}

}  // namespace coney
