#include "broker/protocols/mqtt/state/session_record.h"

#include "persistence/fields.h"

namespace coney {

template <typename Value, typename Type>
concept SessionPart = std::is_same_v<std::remove_const_t<Value>, Type>;

void visit_parts(auto& fields, SessionPart<SharedSubscription> auto& share) {
  fields(share.filter);
  fields(share.options.qos);
  fields(share.options.retain_as_published);
  fields(share.options.id);
}

void visit_parts(auto& fields, SessionPart<IncomingQos2> auto& message) {
  fields(message.id);
  fields(message.seed);
  fields(message.is_routed);
}

void visit_parts(auto& fields, SessionPart<DueRetained> auto& due) {
  fields(due.filter);
  fields(due.from);
}

void visit_parts(auto& fields, SessionPart<SessionRecord> auto& record) {
  fields(record.node);
  fields(record.connection.shard);
  fields(record.connection.slot);
  fields(record.connection.generation);
  fields(record.is_connected);
  fields(record.expiry);
  fields(record.will);
  fields(record.will_topic);
  fields(record.will_delay);
  fields(record.has_queues);
  fields(record.shares);
  fields(record.incoming);
  fields(record.released);
  fields(record.received);
  fields(record.follows_mosquitto);
  fields(record.has_held_will);
  fields(record.is_imported);
  fields(record.due_retained);
  fields(record.repeated);
  fields(record.lost_ids.history);
  fields(record.lost_ids.may_exist);
  fields(record.lost_ids.released);
  for (auto& message : record.incoming) {
    fields(message.is_doubtful);
    fields(message.token);
  }
  fields(record.came_by);
}

void visit_parts(auto& fields, SessionPart<OwedWill> auto& will) {
  fields(will.node);
  fields(will.message);
  fields(will.queues);
}

namespace {

std::string bytes_of_record(const auto& record) {
  std::string bytes;
  FieldWriter writer(bytes);
  writer(record);
  return bytes;
}

template <typename Record>
std::optional<Record> record_in(std::string_view bytes) {
  Record record;
  FieldReader reader(bytes);
  reader(record);
  return reader.ok() ? std::optional(std::move(record)) : std::nullopt;
}

}  // namespace

std::string SessionRecord::encode() const {
  return bytes_of_record(*this);
}

std::optional<SessionRecord> SessionRecord::decode(std::string_view bytes) {
  return record_in<SessionRecord>(bytes);
}

std::string OwedWill::encode() const {
  return bytes_of_record(*this);
}

std::optional<OwedWill> OwedWill::decode(std::string_view bytes) {
  return record_in<OwedWill>(bytes);
}

// From the top: 36 bits of time in steps of 16 ms, 8 for the node, 18 of the count, a 1 and a 0.
std::uint64_t nonce_of_claim(std::uint64_t wall_time, NodeNumber node, std::uint32_t count) {
  constexpr std::uint64_t kCounts = std::uint64_t{1} << 18;
  return (wall_time / 16) << 28 | static_cast<std::uint64_t>(node) << 20 | (count % kCounts) << 2 |
         2;
}

}  // namespace coney
