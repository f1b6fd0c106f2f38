#pragma once
// What changes in the topology, as immutable values that every node applies in the same order.

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "broker/base/ids.h"
#include "broker/model/arguments/queue_settings.h"
#include "persistence/definitions/records.h"
#include "persistence/stored_ids.h"

namespace coney {

template <typename Record>
std::shared_ptr<const Record> share(Record record) {
  return std::make_shared<const Record>(std::move(record));
}

struct VhostPut {
  std::shared_ptr<const VhostRecord> record;
};
// With everything in it; the queues are retired one by one.
struct VhostRemoved {
  std::string name;
};
struct UserPut {
  std::shared_ptr<const UserRecord> record;
};
struct UserRemoved {
  std::string name;
};  // its permissions go with it
struct PermissionPut {
  std::shared_ptr<const PermissionRecord> record;
};
struct PermissionRemoved {
  std::string user, vhost;
};
struct TopicPermissionPut {
  std::shared_ptr<const TopicPermissionRecord> record;
};
struct TopicPermissionRemoved {
  std::string user, vhost, exchange;
};
struct PolicyPut {
  std::shared_ptr<const PolicyRecord> record;
};
struct PolicyRemoved {
  std::string vhost;
  bool is_operator = false;
  std::string name;
};
struct ParameterPut {
  std::shared_ptr<const ParameterRecord> record;
};
struct ParameterRemoved {
  std::string vhost, component, name;
};
struct GlobalParameterPut {
  std::shared_ptr<const GlobalParameterRecord> record;
};
struct GlobalParameterRemoved {
  std::string name;
};
struct ExchangePut {
  std::shared_ptr<const ExchangeRecord> record;
  // Where what it cannot route goes, empty: nowhere; filled in from its arguments and policies.
  std::optional<std::string> alternate{};
};
// Its policies have changed that.
struct ExchangeAlternatePut {
  std::string vhost, name;
  std::string alternate;
};
struct ExchangeRemoved {
  std::string vhost, name;
};  // its bindings go with it
struct QueuePut {
  std::shared_ptr<const QueueRecord> record;
  QueueId id;                 // invalid: its home cannot be reached
  ConnectionId owner;         // of an exclusive queue
  StoredQueueId stored_id{};  // never that of another queue; given by TopologyState
  bool from_disk = false;     // it was there before this start and may have messages
  QueueSettingsPtr settings;  // what it does now; filled in from its arguments and policies
  NodeNumber home{};          // where it lives, filled in: this node; 0: there is no cluster
  bool has_moved = false;     // it was there: where it can be reached is all that is new
  // Of a replicated queue: the nodes that have it. Each node has a place of its own for it, `id`.
  std::vector<MemberId> members{};
  // This many of the first members bootstrap the queue's Raft group, and the very first one leads.
  // Any other member that has no data gets a snapshot from the leader.
  std::uint64_t bootstrap_count = 0;
};
// What is asked of a queue that exists has changed.
struct QueueSettingsPut {
  std::string vhost, name;
  QueueId id;
  QueueSettingsPtr settings;
};
// Other nodes have it from here on. Of a queue that was not replicated: its home begins.
struct QueueMembersPut {
  std::string vhost, name;
  QueueId id;  // filled in
  std::vector<MemberId> members;
  std::uint64_t bootstrap_count = 0;
};
struct QueueRemoved {
  std::string vhost, name;
  QueueId id;
};  // its bindings go with it
struct BindingPut {
  std::shared_ptr<const BindingRecord> record;
};
struct BindingRemoved {
  std::shared_ptr<const BindingRecord> record;
};

struct NodePut {
  std::shared_ptr<const NodeRecord> record;
};
struct NodeRemoved {
  NodeNumber number{};
};

// The firehose of a vhost; never stored.
struct TracingPut {
  std::string vhost;
  bool on = false;
};

using Change =
    std::variant<VhostPut, VhostRemoved, UserPut, UserRemoved, PermissionPut, PermissionRemoved,
                 TopicPermissionPut, TopicPermissionRemoved, PolicyPut, PolicyRemoved, ParameterPut,
                 ParameterRemoved, GlobalParameterPut, GlobalParameterRemoved, ExchangePut,
                 ExchangeAlternatePut, ExchangeRemoved, QueuePut, QueueSettingsPut, QueueMembersPut,
                 QueueRemoved, BindingPut, BindingRemoved, NodePut, NodeRemoved, TracingPut>;
using Changes = std::vector<Change>;

}  // namespace coney
