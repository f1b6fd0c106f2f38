#include "broker/topology/stored_changes.h"

#include <tuple>
#include <type_traits>

#include "broker/base/slot_fields.h"
#include "broker/topology/overloaded.h"

namespace coney {
namespace {

// The number of a kind is never reused.
constexpr std::uint8_t kFirstNeeded = 128;  // see stored_changes.h

enum class ChangeKind : std::uint8_t {
  kVhostPut = 1,
  kVhostRemoved,
  kUserPut,
  kUserRemoved,
  kPermissionPut,
  kPermissionRemoved,
  kTopicPermissionPut,
  kTopicPermissionRemoved,
  kPolicyPut,
  kPolicyRemoved,
  kParameterPut,
  kParameterRemoved,
  kGlobalParameterPut,
  kGlobalParameterRemoved,
  kExchangePut,
  kExchangeRemoved,
  kQueuePut,
  kQueueRemoved,
  kBindingPut,
  kBindingRemoved,
  kTracingPut,
  kNodePut,
  kNodeRemoved,
  kQueueMembersPut,
};

// ---- the fields of each record; new fields come last ----

template <typename Record, typename Wanted>
concept Is = std::is_same_v<std::remove_const_t<Record>, Wanted>;

template <Is<VhostRecord> Record>
auto fields_of(Record& one) {
  return std::tie(one.name, one.description, one.tags, one.default_queue_type, one.max_connections,
                  one.max_queues, one.protected_from_deletion);
}
template <Is<UserRecord> Record>
auto fields_of(Record& one) {
  return std::tie(one.name, one.password_hash, one.hashing, one.tags, one.max_connections,
                  one.max_channels);
}
template <Is<PermissionRecord> Record>
auto fields_of(Record& one) {
  return std::tie(one.user, one.vhost, one.configure, one.write, one.read);
}
template <Is<TopicPermissionRecord> Record>
auto fields_of(Record& one) {
  return std::tie(one.user, one.vhost, one.exchange, one.write, one.read);
}
template <Is<ExchangeRecord> Record>
auto fields_of(Record& one) {
  return std::tie(one.vhost, one.name, one.type, one.durable, one.auto_delete, one.internal,
                  one.arguments);
}
template <Is<QueueRecord> Record>
auto fields_of(Record& one) {
  return std::tie(one.vhost, one.name, one.type, one.durable, one.auto_delete, one.exclusive,
                  one.arguments);
}
template <Is<BindingRecord> Record>
auto fields_of(Record& one) {
  return std::tie(one.vhost, one.source, one.destination_kind, one.destination, one.routing_key,
                  one.arguments);
}
template <Is<PolicyRecord> Record>
auto fields_of(Record& one) {
  return std::tie(one.vhost, one.is_operator, one.name, one.pattern, one.apply_to, one.priority,
                  one.definition);
}
template <Is<ParameterRecord> Record>
auto fields_of(Record& one) {
  return std::tie(one.vhost, one.component, one.name, one.value);
}
template <Is<GlobalParameterRecord> Record>
auto fields_of(Record& one) {
  return std::tie(one.name, one.value);
}
template <Is<NodeRecord> Record>
auto fields_of(Record& one) {
  return std::tie(one.number, one.name, one.member, one.drained);
}

void visit(auto& fields, auto& record) {
  std::apply([&fields](auto&... field) { (fields(field), ...); }, fields_of(record));
}

// ---- writing ----

void append(std::string& to, ChangeKind kind, auto&& write) {
  std::string bytes;
  FieldWriter fields(bytes);
  write(fields);
  to.push_back(static_cast<char>(kind));
  FieldWriter whole(to);
  whole(bytes);
}

template <typename Put>
void append_record(std::string& to, ChangeKind kind, const Put& put) {
  append(to, kind, [&put](FieldWriter& fields) { visit(fields, *put.record); });
}

template <typename... Names>
void append_names(std::string& to, ChangeKind kind, const Names&... names) {
  append(to, kind, [&](FieldWriter& fields) { (fields(names), ...); });
}

void write_members(FieldWriter& fields, const std::vector<MemberId>& members) {
  fields(std::uint64_t{members.size()});
  for (const MemberId member : members) fields(member);
}

void append_change(std::string& to, const Change& change) {
  using enum ChangeKind;
  std::visit(
      Overloaded{
          [&](const VhostPut& put) { append_record(to, kVhostPut, put); },
          [&](const VhostRemoved& gone) { append_names(to, kVhostRemoved, gone.name); },
          [&](const UserPut& put) { append_record(to, kUserPut, put); },
          [&](const UserRemoved& gone) { append_names(to, kUserRemoved, gone.name); },
          [&](const PermissionPut& put) { append_record(to, kPermissionPut, put); },
          [&](const PermissionRemoved& gone) {
            append_names(to, kPermissionRemoved, gone.user, gone.vhost);
          },
          [&](const TopicPermissionPut& put) { append_record(to, kTopicPermissionPut, put); },
          [&](const TopicPermissionRemoved& gone) {
            append_names(to, kTopicPermissionRemoved, gone.user, gone.vhost, gone.exchange);
          },
          [&](const PolicyPut& put) { append_record(to, kPolicyPut, put); },
          [&](const PolicyRemoved& gone) {
            append_names(to, kPolicyRemoved, gone.vhost, gone.is_operator, gone.name);
          },
          [&](const ParameterPut& put) { append_record(to, kParameterPut, put); },
          [&](const ParameterRemoved& gone) {
            append_names(to, kParameterRemoved, gone.vhost, gone.component, gone.name);
          },
          [&](const GlobalParameterPut& put) { append_record(to, kGlobalParameterPut, put); },
          [&](const GlobalParameterRemoved& gone) {
            append_names(to, kGlobalParameterRemoved, gone.name);
          },
          [&](const ExchangePut& put) { append_record(to, kExchangePut, put); },
          [](const ExchangeAlternatePut&) {},  // Each node derives it from the policies.
          [&](const ExchangeRemoved& gone) {
            append_names(to, kExchangeRemoved, gone.vhost, gone.name);
          },
          [&](const QueuePut& put) {
            append(to, kQueuePut, [&put](FieldWriter& fields) {
              visit(fields, *put.record);
              fields(put.stored_id);
              fields(put.home);
              write_slot(fields, put.owner);
              write_slot(fields, put.members.empty() ? put.id : QueueId{});
              write_members(fields, put.members);
              fields(put.bootstrap_count);
            });
          },
          [](const QueueSettingsPut&) {},  // Each node derives it from the policies.
          [&](const QueueMembersPut& put) {
            append(to, kQueueMembersPut, [&put](FieldWriter& fields) {
              fields(put.vhost);
              fields(put.name);
              write_members(fields, put.members);
              fields(put.bootstrap_count);
            });
          },
          [&](const QueueRemoved& gone) { append_names(to, kQueueRemoved, gone.vhost, gone.name); },
          [&](const BindingPut& put) { append_record(to, kBindingPut, put); },
          [&](const BindingRemoved& gone) { append_record(to, kBindingRemoved, gone); },
          [&](const NodePut& put) { append_record(to, kNodePut, put); },
          [&](const NodeRemoved& gone) { append_names(to, kNodeRemoved, gone.number); },
          [&](const TracingPut& put) { append_names(to, kTracingPut, put.vhost, put.on); },
      },
      change);
}

// ---- reading ----

template <typename Put>
Put read_record(FieldReader& fields) {
  std::remove_const_t<typename decltype(Put::record)::element_type> record;
  visit(fields, record);
  return Put{share(std::move(record))};
}

template <typename Gone, typename... Names>
Gone read_names(FieldReader& fields, Names Gone::*... names) {
  Gone gone;
  (fields(gone.*names), ...);
  return gone;
}

void read_members(FieldReader& fields, std::vector<MemberId>& members) {
  std::uint64_t count = 0;
  fields(count);
  if (count > fields.left()) return fields.fail();
  members.resize(count);
  for (MemberId& member : members) fields(member);
}

void read_bootstrap_count(FieldReader& fields, auto& put) {
  fields(put.bootstrap_count);
  if (put.bootstrap_count > put.members.size()) fields.fail();
}

QueuePut read_queue(FieldReader& fields) {
  auto put = read_record<QueuePut>(fields);
  fields(put.stored_id);
  fields(put.home);
  read_slot(fields, put.home, put.owner);
  read_slot(fields, put.home, put.id);
  read_members(fields, put.members);
  read_bootstrap_count(fields, put);
  return put;
}

// Returns nullopt for a kind of change from a newer version.
std::optional<Change> read_change(ChangeKind kind, FieldReader& fields) {
  using enum ChangeKind;
  switch (kind) {
    case kVhostPut:
      return read_record<VhostPut>(fields);
    case kVhostRemoved:
      return read_names(fields, &VhostRemoved::name);
    case kUserPut:
      return read_record<UserPut>(fields);
    case kUserRemoved:
      return read_names(fields, &UserRemoved::name);
    case kPermissionPut:
      return read_record<PermissionPut>(fields);
    case kPermissionRemoved:
      return read_names(fields, &PermissionRemoved::user, &PermissionRemoved::vhost);
    case kTopicPermissionPut:
      return read_record<TopicPermissionPut>(fields);
    case kTopicPermissionRemoved:
      return read_names(fields, &TopicPermissionRemoved::user, &TopicPermissionRemoved::vhost,
                        &TopicPermissionRemoved::exchange);
    case kPolicyPut:
      return read_record<PolicyPut>(fields);
    case kPolicyRemoved:
      return read_names(fields, &PolicyRemoved::vhost, &PolicyRemoved::is_operator,
                        &PolicyRemoved::name);
    case kParameterPut:
      return read_record<ParameterPut>(fields);
    case kParameterRemoved:
      return read_names(fields, &ParameterRemoved::vhost, &ParameterRemoved::component,
                        &ParameterRemoved::name);
    case kGlobalParameterPut:
      return read_record<GlobalParameterPut>(fields);
    case kGlobalParameterRemoved:
      return read_names(fields, &GlobalParameterRemoved::name);
    case kExchangePut:
      return read_record<ExchangePut>(fields);
    case kExchangeRemoved:
      return read_names(fields, &ExchangeRemoved::vhost, &ExchangeRemoved::name);
    case kQueuePut:
      return read_queue(fields);
    case kQueueMembersPut: {
      auto put = read_names(fields, &QueueMembersPut::vhost, &QueueMembersPut::name);
      read_members(fields, put.members);
      read_bootstrap_count(fields, put);
      return put;
    }
    case kQueueRemoved:
      return read_names(fields, &QueueRemoved::vhost, &QueueRemoved::name);
    case kBindingPut:
      return read_record<BindingPut>(fields);
    case kBindingRemoved:
      return read_record<BindingRemoved>(fields);
    case kTracingPut:
      return read_names(fields, &TracingPut::vhost, &TracingPut::on);
    case kNodePut:
      return read_record<NodePut>(fields);
    case kNodeRemoved:
      return read_names(fields, &NodeRemoved::number);
  }
  return std::nullopt;
}

}  // namespace

std::string encode_changes(const Changes& changes) {
  std::string bytes;
  for (const Change& change : changes) append_change(bytes, change);
  return bytes;
}

std::optional<Changes> decode_changes(std::string_view bytes) {
  Changes changes;
  encoding::Cursor cursor(bytes);
  while (cursor.left() != 0) {
    const auto kind = static_cast<ChangeKind>(cursor.byte());
    FieldReader fields(cursor.bytes(cursor.varint()));
    auto change = read_change(kind, fields);
    if (!cursor.ok() || !fields.ok()) return std::nullopt;
    if (!change && static_cast<std::uint8_t>(kind) >= kFirstNeeded) return std::nullopt;
    if (change) changes.push_back(std::move(*change));
  }
  return changes;
}

}  // namespace coney
