#pragma once
// A version of what exists: vhosts, users, permissions, exchanges, queues, bindings, policies and
// parameters, with the index of bindings that routes messages. A copy takes constant time and
// shares all objects, and apply() copies only the paths to the objects that it changes. The
// topology thread makes the versions, and each other thread reads its own copy of one without a
// lock.
//
// A returned pointer belongs to its version, and may be kept while version() stays the same. After
// apply() it may show the earlier state, and is valid only while a copy of that version exists.

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <unordered_set>
#include <utility>
#include <vector>

#include "broker/base/ids.h"
#include "broker/base/shared/shared_map.h"
#include "broker/base/shared/shared_sorted_map.h"
#include "broker/base/shared/shared_vector.h"
#include "broker/model/auth/permission_pattern.h"
#include "broker/model/auth/topic_pattern.h"
#include "broker/model/exchange/binding_index.h"
#include "broker/model/policy/policy_list.h"
#include "broker/topology/change.h"

namespace coney {

using BindingPtr = std::shared_ptr<const BindingRecord>;
using BindingSet = SharedSet<BindingPtr>;

// What makes a binding of an exchange the same: destination, routing key and arguments.
std::string binding_identity(const BindingRecord& binding);

struct Outgoing {
  BindingPtr binding;
  BindingNumber number = 0;
};

// Compares bindings by binding_identity(), without keeping that text.
struct SameBinding {
  std::size_t operator()(const BindingRecord* binding) const {
    return std::hash<std::string>()(binding_identity(*binding));
  }
  bool operator()(const BindingRecord* one, const BindingRecord* other) const {
    return one == other || binding_identity(*one) == binding_identity(*other);
  }
};

// An index that is copied with its exchange.
struct OwnIndex : std::unique_ptr<BindingIndex> {
  OwnIndex() = default;
  OwnIndex(const OwnIndex& other) : unique_ptr(other ? other->copy() : nullptr) {}
  using unique_ptr::operator=;
};

struct Exchange {
  std::shared_ptr<const ExchangeRecord> record;
  DestinationIndex destination = 0;  // as the destination of exchange-to-exchange bindings
  OwnIndex index;                    // null for the default exchange, which needs none
  // Each key is the record that its value owns.
  SharedMap<const BindingRecord*, Outgoing, SameBinding, SameBinding> outgoing;
  BindingSet incoming;
  std::string alternate;               // of its arguments and policies; empty: none
  std::vector<QueuePurpose> purposes;  // of the queues that it has
  bool has_queue_for(QueuePurpose purpose) const {
    return std::ranges::count(purposes, purpose) != 0;
  }
  bool is_default() const { return record->name.empty(); }
};

struct CatalogQueue {
  std::shared_ptr<const QueueRecord> record;
  QueueId id;
  ConnectionId owner;         // valid for an exclusive queue
  StoredQueueId stored_id{};  // for good, and the same on all nodes
  NodeNumber home{};          // see QueuePut
  std::vector<MemberId> members{};
  std::uint64_t bootstrap_count = 0;
  bool from_disk = false;  // it was there before this start
  QueueSettingsPtr settings;
  DestinationIndex destination = 0;
  BindingSet incoming;
  bool is_of_exchange() const { return settings && settings->is_of_exchange(); }
};

using ParameterKey = std::pair<std::string, std::string>;  // component, name

struct Vhost {
  std::shared_ptr<const VhostRecord> record;
  bool tracing = false;                 // the firehose is on
  TextMap<Shared<Exchange>> exchanges;  // with the default exchange under ""
  TextMap<Shared<CatalogQueue>> queues;
  Shared<VhostPolicies> policies = Shared<VhostPolicies>::make();
  using Parameters = SharedSortedMap<ParameterKey, std::shared_ptr<const ParameterRecord>>;
  Shared<Parameters> parameters = Shared<Parameters>::make();
  // Queues with QueuePurpose::kState count for no limit, because no user has asked for them.
  std::size_t hidden_queues = 0;

  bool has_room_for_queues(std::size_t count) const {
    const std::int64_t limit = record->max_queues.value_or(-1);
    return limit < 0 || queues.size() - hidden_queues + count <= static_cast<std::uint64_t>(limit);
  }
  const Exchange* find_exchange(std::string_view name) const;
  const CatalogQueue* find_queue(std::string_view name) const;
  const CatalogQueue* find_queue(QueuePurpose purpose, std::string_view exchange) const;
};

enum class Access : std::uint8_t { kConfigure, kWrite, kRead };

// A pattern that does not compile is unset: what it guards is refused.
struct Permissions {
  std::shared_ptr<const PermissionRecord> record;
  std::optional<PermissionPattern> configure, write, read;
};
// {username} and {vhost} are replaced here, {client_id} when a client is known.
struct TopicPermissions {
  std::shared_ptr<const TopicPermissionRecord> record;
  TopicPattern write, read;
};
// Whose topic permissions count. Without a client id, {client_id} stays as it is.
struct TopicUser {
  std::string_view name;
  std::optional<std::string_view> client_id;
};

struct User {
  std::shared_ptr<const UserRecord> record;
  TextMap<Permissions> permissions;                      // by vhost
  TextMap<TextMap<TopicPermissions>> topic_permissions;  // by vhost, then exchange
};

class Catalog {
 public:
  Catalog();
  Catalog(const Catalog& other);
  Catalog& operator=(const Catalog& other);
  ~Catalog();

  void apply(const Change& change);
  std::uint64_t version() const { return version_; }

  const Vhost* find_vhost(std::string_view name) const;
  const User* find_user(std::string_view name) const;
  // Null: there is none.
  std::shared_ptr<const PermissionRecord> find_permission(std::string_view user,
                                                          std::string_view vhost) const;
  std::shared_ptr<const TopicPermissionRecord> find_topic_permission(
      std::string_view user, std::string_view vhost, std::string_view exchange) const;
  const TextMap<Shared<Vhost>>& vhosts() const { return vhosts_; }
  const TextMap<User>& users() const { return users_; }
  using GlobalParameters =
      SharedSortedMap<std::string, std::shared_ptr<const GlobalParameterRecord>>;
  const GlobalParameters& global_parameters() const { return *global_parameters_; }
  // Of the cluster; none: this one is on its own.
  using Nodes = std::map<NodeNumber, std::shared_ptr<const NodeRecord>>;
  const Nodes& nodes() const { return *nodes_; }
  // Empty: there is no such node.
  std::string_view node_name(NodeNumber number) const;

  // May `user` do this to the resource (a queue's name; an exchange's through
  // permission_name_of_exchange)? False without permissions in the vhost.
  bool allowed(std::string_view user, std::string_view vhost, Access access,
               std::string_view resource) const;
  bool has_access(std::string_view user, std::string_view vhost) const;
  // Topic permission of `user` on the topic exchange; true when none is set.
  bool topic_allowed(const TopicUser& user, std::string_view vhost, std::string_view exchange,
                     Access access, std::string_view routing_key) const;

  // The firehose is on in some vhost.
  bool tracing() const { return traced_vhosts_ != 0; }

  // Of a queue that is known by where it can be reached. An id that none has: there is another of
  // this name, or none.
  StoredQueueId stored_id(std::string_view vhost, std::string_view name, QueueId queue) const;

  // Null: there is none.
  const Outgoing* find_binding(const BindingRecord& binding) const;
  bool has_binding(const BindingRecord& binding) const { return find_binding(binding) != nullptr; }

  // One of the two is set.
  struct Destination {
    const Exchange* exchange = nullptr;
    const CatalogQueue* queue = nullptr;
  };
  const SharedSlots<Destination>& destinations() const { return destinations_; }

 private:
  void put(const VhostPut& change);
  void put(const VhostRemoved& change);
  void put(const UserPut& change);
  void put(const UserRemoved& change);
  void put(const PermissionPut& change);
  void put(const PermissionRemoved& change);
  void put(const TopicPermissionPut& change);
  void put(const TopicPermissionRemoved& change);
  void put(const PolicyPut& change);
  void put(const PolicyRemoved& change);
  void put(const ParameterPut& change);
  void put(const ParameterRemoved& change);
  void put(const GlobalParameterPut& change);
  void put(const GlobalParameterRemoved& change);
  void put(const ExchangePut& change);
  void put(const ExchangeAlternatePut& change);
  void put(const ExchangeRemoved& change);
  void put(const QueuePut& change);
  void put(const QueueSettingsPut& change);
  void put(const QueueMembersPut& change);
  void put(const QueueRemoved& change);
  void put(const BindingPut& change);
  void put(const BindingRemoved& change);
  void put(const NodePut& change) { nodes_.edit()[change.record->number] = change.record; }
  void put(const NodeRemoved& change) { nodes_.edit().erase(change.number); }
  void put(const TracingPut& change);

  // These return null if there is no such object.
  Vhost* edit_vhost(std::string_view name);
  Exchange* edit_exchange(std::string_view vhost, std::string_view name);
  CatalogQueue* edit_queue(std::string_view vhost, std::string_view name);
  // Where a binding leads, as the index and the destination know it.
  struct BindingTarget {
    DestinationIndex index = 0;
    BindingSet* incoming = nullptr;  // null: there is no such destination
  };
  BindingTarget edit_target(const BindingRecord& binding);
  const TopicPermissions* topic_permissions(std::string_view user, std::string_view vhost,
                                            std::string_view exchange) const;
  void unbind(const BindingRecord& binding);
  void unbind_all(const BindingSet& bindings);

  TextMap<Shared<Vhost>> vhosts_;
  TextMap<User> users_;
  Shared<GlobalParameters> global_parameters_ = Shared<GlobalParameters>::make();
  Shared<Nodes> nodes_ = Shared<Nodes>::make();
  SharedSlots<Destination> destinations_;
  BindingNumber last_binding_ = 0;
  std::uint64_t version_ = 1;
  std::size_t traced_vhosts_ = 0;
};

// The changes of one commit, and the version that they have led to.
struct CatalogUpdate {
  Changes changes;
  Catalog catalog;
};
using CatalogUpdatePtr = std::shared_ptr<const CatalogUpdate>;

}  // namespace coney
