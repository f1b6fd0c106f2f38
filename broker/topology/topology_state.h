#pragma once
// The topology thread's catalog and the definitions database, changed together: apply() any number
// of times, then commit(). When the disk refuses, commit() puts the catalog back to what it was
// after the last commit. One thread at a time.
//
// Until the commit, a pointer into the catalog stays valid unless its object is removed. But it may
// show the state from before an apply(), so look the object up again to see a change.

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "broker/model/policy/settings_pool.h"
#include "broker/topology/bootstrapped_queues.h"
#include "broker/topology/catalog.h"
#include "broker/topology/change.h"
#include "broker/topology/change_audit.h"
#include "broker/topology/change_events.h"
#include "broker/topology/change_store.h"
#include "broker/topology/node_states.h"
#include "broker/topology/queue_slots.h"
#include "broker/topology/vhost_defaults.h"

namespace coney {

class TopologyState {
 public:
  // `store` may be null: everything is transient.
  TopologyState(std::unique_ptr<DefinitionStore> store, unsigned shards);

  const Catalog& catalog() const { return catalog_; }
  QueueSlots& slots() { return slots_; }
  DefinitionStore* store() { return store_.store(); }
  NewVhostRules& new_vhosts() { return new_vhosts_; }
  ObjectLimits& object_limits() { return object_limits_; }
  void spread_leaders() { spreads_leaders_ = true; }
  void set_short_backlog(std::uint32_t messages) { short_backlog_ = messages; }
  bool spreads_leaders() const { return spreads_leaders_; }

  // This node is one of several. Before anything is applied.
  void join_cluster(NodeNumber self, std::uint32_t first_generation) {
    self_ = self;
    slots_.set_first_generation(first_generation);
    store_.keep_all();
  }
  NodeNumber self() const { return self_; }  // 0: there is no cluster
  const NodeStates& node_states() const { return node_states_; }
  void set_node_states(NodeStates states) { node_states_ = std::move(states); }
  BootstrappedQueues& bootstrapped_queues() { return bootstrapped_queues_; }
  // The queue's first nodes may not have logged its Raft group yet, and its only copy may still be
  // a plain queue. They bootstrap the group only while the definitions tell them to.
  bool needs_bootstrap_node(const CatalogQueue& queue) const;

  // Of the cluster's log of changes, when the definitions were loaded.
  std::uint64_t last_entry() const { return last_entry_; }
  void set_last_entry(std::uint64_t index) { last_entry_ = index; }

  // In the catalog at once, durable objects in the database with commit(). A change that does not
  // fit what exists must not be given.
  void apply(Change change);
  // Of what the database has already.
  void apply_stored(Change change);
  // What was applied since the last commit.
  const Changes& changes() const { return changes_; }
  // Before what was applied is told to other nodes: what follows from it. Exchanges get
  // their queues, and queues the replicas that arguments, policies and nodes ask for.
  void complete();
  // The vhost that has the event exchange; without this call none has.
  void set_event_vhost(std::string name) { event_vhost_ = std::move(name); }
  void provide_event_exchange();
  // What is applied from here on, up to complete(), was asked of this node by this user.
  void act_for(const ActorPtr& actor) {
    acting_user_ = actor->user;
    audit_.act_for(actor);
  }
  ChangeAudit& audit() { return audit_; }
  // The next complete() compares the wanted replicas with the actual ones for all queues.
  void review_replicas() { reviews_replicas_ = true; }
  // The last such review has put off a change, and is to be repeated.
  bool has_put_off_replicas() const { return has_put_off_replicas_; }
  // Queues and exchanges whose policies have changed do what these ask for from here on. `entry`:
  // see ChangeStore::commit().
  std::optional<StorageError> commit(std::uint64_t entry = 0);
  // See ChangeStore. REQUIRES: nothing was applied since the last commit.
  std::optional<StorageError> store_deferred() { return store_.store_deferred(); }
  // Everything is again as it was after the last commit.
  void rollback();

  // Queues to come get ids above this one.
  void skip_queue_ids(StoredQueueId up_to);
  StoredQueueId last_queue_id() const { return last_queue_id_; }

  // What commit() made final, and the queues that are gone with it; taking empties them.
  Changes take_changes() { return std::exchange(changes_, {}); }
  std::vector<BrokerEvent> take_events() { return std::exchange(events_, {}); }
  std::vector<QueueId> take_retired() { return std::exchange(retired_, {}); }

  // Vhost and name of the queues that are exclusive to the connection.
  std::vector<std::pair<std::string, std::string>> queues_of(ConnectionId owner) const;

 private:
  struct OwnerHash {
    std::size_t operator()(ConnectionId id) const {
      return std::size_t{id.slot} << 16 | static_cast<std::size_t>(id.shard);
    }
  };
  using ExclusiveQueues =
      SharedMap<ConnectionId, SharedMap<StoredQueueId, std::shared_ptr<const QueueRecord>>,
                OwnerHash>;
  // What a rollback returns to, and the slots that it releases.
  struct Undo {
    Catalog catalog;
    ExclusiveQueues exclusive;
    std::vector<QueueId> new_slots{};
  };

  void note_slot(const std::string& vhost, const std::string& name, QueueId id);
  void disown(const CatalogQueue& queue);
  QueueSettingsPtr settings_of(const QueueRecord& queue);
  void fill_in(Change& change);
  void settle_down(QueuePut& queue);
  QueueId slot_for(const QueuePut& queue);
  QueueId replicated_slot_for(const CatalogQueue& queue);
  bool is_down(const CatalogQueue& queue) const;
  void place_replicas();
  void place_replicas(const Vhost& vhost, const std::vector<CompiledPolicy>* changed,
                      NodeNumber newcomer);
  void note_policy(const Change& change);
  void apply_policies();
  void apply_policies(const Vhost& vhost, std::span<const CompiledPolicy> changed);
  void undo_all();
  void release(QueueId id);
  void retire(QueueId id);
  void forget_vhost(const VhostRemoved& change);
  void apply_to_catalog(const Change& change);

  NodeNumber self_{};
  NodeStates node_states_;
  BootstrappedQueues bootstrapped_queues_;
  bool has_put_off_replicas_ = false;
  std::uint64_t last_entry_ = 0;
  Catalog catalog_;
  ChangeStore store_;
  QueueSlots slots_;
  SettingsPool settings_;
  NewVhostRules new_vhosts_;
  ObjectLimits object_limits_;
  bool spreads_leaders_ = false;
  std::uint32_t short_backlog_ = 0;
  bool is_first_commit_ = true;
  std::optional<std::string> event_vhost_;
  ExclusiveQueues exclusive_;
  StoredQueueId last_queue_id_{};  // that a queue has or had

  // Since the last commit.
  Changes changes_;
  std::optional<Undo> undo_;
  ChangeAudit audit_{catalog_};
  std::map<std::string, std::vector<CompiledPolicy>> changed_policies_;  // as before, as now
  std::vector<QueueId> retired_;
  std::optional<std::string> acting_user_;
  std::vector<BrokerEvent> events_;
  bool reviews_replicas_ = false;
  NodeNumber newcomer_{};  // The node that has joined the cluster.
};

}  // namespace coney
