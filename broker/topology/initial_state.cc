#include "broker/topology/initial_state.h"

#include <algorithm>

#include "broker/base/log/log.h"
#include "broker/model/arguments/resource_text.h"
#include "broker/model/auth/password_hash.h"
#include "broker/model/exchange/exchange_type.h"
#include "broker/model/policy/policy_check.h"
#include "broker/topology/definitions_import.h"
#include "broker/topology/predeclared_exchanges.h"
#include "broker/topology/record_checks.h"

namespace coney {
namespace {

using Fault = std::optional<std::string>;

Fault commit(TopologyState& state) {
  if (auto failed = state.commit()) return failed->message;
  return std::nullopt;
}

// ---- the database ----

class Loading {
 public:
  explicit Loading(TopologyState& state) : state_(state), catalog_(state.catalog()) {}

  void run(const StoredDefinitions& loaded) {
    const Definitions& stored = loaded.definitions;
    for (const auto& record : loaded.nodes) state_.apply_stored(NodePut{share(record)});
    for (const auto& record : stored.vhosts) load(record);
    for (const auto& record : stored.users) state_.apply_stored(UserPut{share(record)});
    for (const auto& record : stored.global_parameters) {
      state_.apply_stored(GlobalParameterPut{share(record)});
    }
    for (const auto& record : stored.permissions) {
      warn_of_patterns(record);
      state_.apply_stored(PermissionPut{share(record)});
    }
    for (const auto& record : stored.topic_permissions) {
      warn_of_patterns(record);
      state_.apply_stored(TopicPermissionPut{share(record)});
    }
    for (const auto& record : stored.parameters) state_.apply_stored(ParameterPut{share(record)});
    for (const auto& record : stored.policies) load(record);
    for (const auto& record : stored.exchanges) load(record);
    for (std::size_t n = 0; n != stored.queues.size(); ++n) {
      load(stored.queues[n], loaded.queue_ids[n], loaded.queue_homes[n]);
    }
    for (const auto& record : stored.bindings) load(record);
  }

 private:
  template <typename Record>
  void warn_of_patterns(const Record& record) {
    if (auto fault = check_patterns(record))
      log::warning(log::Category::kTopology, "refused: {}", *fault);
  }

  void load(const VhostRecord& record) {
    state_.apply_stored(VhostPut{share(record)});
    for (const ExchangeRecord& exchange : predeclared_exchanges(record.name)) {
      state_.apply_stored(ExchangePut{share(exchange)});
    }
  }

  void load(const PolicyRecord& record) {
    if (auto fault = check_policy(record)) {
      log::warning(log::Category::kTopology, "policy '{}' in vhost '{}': {}", record.name,
                   record.vhost, *fault);
    }
    state_.apply_stored(PolicyPut{share(record)});
  }

  void load(const ExchangeRecord& record) {
    const ExchangeType* type = find_exchange_type(record.type);
    if (!catalog_.find_vhost(record.vhost) || !type) {
      log::warning(log::Category::kTopology, "{} of type '{}' left out: vhost or type missing",
                   exchange_text(record.name, record.vhost), record.type);
      return;
    }
    state_.apply_stored(ExchangePut{share(record)});
  }

  void load(const QueueRecord& record, StoredQueueId id, const QueueHome& home) {
    if (!catalog_.find_vhost(record.vhost)) {
      log::warning(log::Category::kTopology, "{} left out: no such vhost",
                   queue_text(record.name, record.vhost));
      return;
    }
    const NodeNumber self = state_.self();
    QueuePut queue{
        .record = share(record), .owner = owner_of(home, self), .stored_id = id, .home = home.node};
    read_members(home, queue);
    // Of a replicated queue also a node that is to be no member may still have a part.
    const bool is_here = !queue.members.empty() || home.node == self || home.node == NodeNumber{};
    queue.from_disk = is_here && record.durable && !record.exclusive;
    state_.apply_stored(std::move(queue));
  }

  void load(const BindingRecord& record) {
    if (!has_ends(catalog_, record)) {
      log::warning(log::Category::kTopology, "{} left out: its source or destination is missing",
                   binding_text(record));
      return;
    }
    state_.apply_stored(BindingPut{share(record)});
  }

  TopologyState& state_;
  const Catalog& catalog_;
};

}  // namespace

std::optional<std::string> load_stored(TopologyState& state) {
  if (!state.store()) return std::nullopt;
  auto stored = state.store()->load();
  if (!stored) return stored.error().message;
  state.skip_queue_ids(StoredQueueId{static_cast<std::uint64_t>(stored->next_queue_id) - 1});
  state.set_last_entry(stored->last_entry);
  Loading(state).run(*stored);
  return commit(state);
}

std::optional<std::string> skip_queue_ids(TopologyState& state, StoredQueueId up_to) {
  if (DefinitionStore* store = state.store()) {
    auto done = store->begin();
    if (done) done = store->skip_queue_ids(up_to);
    if (done) done = store->commit();
    if (!done) {
      store->rollback();
      return done.error().message;
    }
  }
  state.skip_queue_ids(up_to);
  return std::nullopt;
}

std::optional<std::string> apply_defaults(TopologyState& state,
                                          const DefaultDefinitions& defaults) {
  if (!state.catalog().vhosts().empty()) return std::nullopt;
  auto hash = hash_password(defaults.password, defaults.hashing, random_salt());
  if (!hash) return "the default user has an empty password";
  Definitions all;
  all.vhosts.push_back({.name = defaults.vhost, .description = "Default virtual host"});
  all.users.push_back({.name = defaults.user,
                       .password_hash = std::move(*hash),
                       .hashing = defaults.hashing,
                       .tags = defaults.tags});
  all.permissions.push_back({.user = defaults.user,
                             .vhost = defaults.vhost,
                             .configure = defaults.configure,
                             .write = defaults.write,
                             .read = defaults.read});
  ImportWarnings none;
  return apply_definitions(state, all, none);
}

}  // namespace coney
