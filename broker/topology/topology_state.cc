#include "broker/topology/topology_state.h"

#include <algorithm>

#include "broker/model/arguments/queue_traits.h"
#include "broker/model/policy/effective_settings.h"
#include "broker/topology/definitions/secret_parameters.h"
#include "broker/topology/exchange_queues.h"
#include "broker/topology/queue_members.h"

namespace coney {
namespace {

QueueType type_of(const QueueRecord& queue) {
  return parse_queue_type(queue.type).value_or(QueueType::kClassic);
}

// What the settings of queues with the same policies depend on.
std::string settings_key(const QueueRecord& queue, const PolicyMatch& policies) {
  std::string key = queue.type + (traits_of(queue).has_short_backlog ? "-" : "+");
  key.append(reinterpret_cast<const char*>(&policies), sizeof policies);
  amqp::encode_table(key, queue.arguments);
  return key;
}

}  // namespace

TopologyState::TopologyState(std::unique_ptr<DefinitionStore> store, unsigned shards)
    : store_(std::move(store), catalog_), slots_(shards) {}

void TopologyState::apply(Change change) {
  fill_in(change);
  if (acting_user_ && event_vhost_ && bound_event_exchange(catalog_, *event_vhost_)) {
    describe_change(catalog_, change, *acting_user_, events_);
  }
  audit_.describe(change);
  if (!undo_) undo_ = Undo{catalog_, exclusive_};
  if (const auto* put = std::get_if<QueuePut>(&change))
    note_slot(put->record->vhost, put->record->name, put->id);
  if (const auto* put = std::get_if<QueueMembersPut>(&change))
    note_slot(put->vhost, put->name, put->id);
  store_.put(change);
  if (const auto* queue = std::get_if<QueueRemoved>(&change)) retire(queue->id);
  if (const auto* vhost = std::get_if<VhostRemoved>(&change)) forget_vhost(*vhost);
  if (const auto* node = std::get_if<NodePut>(&change)) {
    if (!catalog_.nodes().contains(node->record->number)) newcomer_ = node->record->number;
  }
  note_policy(change);
  apply_to_catalog(change);
  changes_.push_back(std::move(change));
}

void TopologyState::apply_stored(Change change) {
  fill_in(change);
  apply_to_catalog(change);
  changes_.push_back(std::move(change));
}

std::optional<StorageError> TopologyState::commit(std::uint64_t entry) {
  newcomer_ = {};
  apply_policies();
  auto failed = store_.commit(entry);
  if (failed) {
    undo_all();
    changes_.clear();
    retired_.clear();
    events_.clear();
  }
  undo_.reset();
  for (QueueId id : retired_) slots_.release(id);
  return failed;
}

void TopologyState::rollback() {
  newcomer_ = {};
  store_.rollback();
  audit_.take();
  undo_all();
  changes_.clear();
  retired_.clear();
  events_.clear();
  changed_policies_.clear();
}

// ---- what follows from a change ----

QueueSettingsPtr TopologyState::settings_of(const QueueRecord& queue) {
  const Vhost* vhost = catalog_.find_vhost(queue.vhost);
  const QueueType type = type_of(queue);
  const PolicyMatch policies =
      vhost ? vhost->policies->match_queue(queue.name, type) : PolicyMatch{};
  QueueSettings settings = effective_settings(type, queue.arguments, policies);
  settings.purpose = purpose_of(queue.name, type == QueueType::kQuorum);
  if (!settings.max_length && short_backlog_ != 0 && traits_of(queue).has_short_backlog) {
    settings.max_length = short_backlog_;
    settings.burst_bytes = QueueTraits::kBurstBytes;
  }
  return settings_.share(std::move(settings));
}

void TopologyState::skip_queue_ids(StoredQueueId up_to) {
  last_queue_id_ = std::max(last_queue_id_, up_to);
}

void TopologyState::fill_in(Change& change) {
  if (auto* queue = std::get_if<QueuePut>(&change)) {
    if (!queue->settings) queue->settings = settings_of(*queue->record);
    if (queue->stored_id == StoredQueueId{}) {
      queue->stored_id = StoredQueueId{static_cast<std::uint64_t>(last_queue_id_) + 1};
    }
    skip_queue_ids(queue->stored_id);
    if (queue->home == NodeNumber{}) settle_down(*queue);
    const bool is_here = queue->home == self_ || !queue->members.empty();
    if (is_here && !queue->id.valid()) queue->id = slot_for(*queue);
  }
  if (auto* put = std::get_if<QueueMembersPut>(&change)) {
    put->id = replicated_slot_for(*catalog_.find_vhost(put->vhost)->find_queue(put->name));
  }
  if (auto* gone = std::get_if<QueueRemoved>(&change); gone && !gone->id.valid()) {
    gone->id = catalog_.find_vhost(gone->vhost)->find_queue(gone->name)->id;
  }
  auto* exchange = std::get_if<ExchangePut>(&change);
  const Vhost* vhost = exchange ? catalog_.find_vhost(exchange->record->vhost) : nullptr;
  if (!vhost || exchange->alternate) return;
  exchange->alternate = effective_alternate(
      *exchange->record, vhost->policies->match_exchange(exchange->record->name));
}

// Of a queue that this node declares, or had before it was in a cluster.
void TopologyState::settle_down(QueuePut& queue) {
  queue.home = self_;
  if (!queue.from_disk) {
    queue.members = choose_members(catalog_, self_, queue, spreads_leaders_, node_states_);
    queue.bootstrap_count = queue.members.size();
  }
  if (queue.members.empty() || !queue.id.valid()) return;
  slots_.release(queue.id);
  queue.id = {};
}

// Other nodes have to find what they have a part in.
QueueId TopologyState::slot_for(const QueuePut& queue) {
  if (queue.members.empty()) return slots_.allocate();
  // Another node's state says anew what is there already.
  const Vhost* vhost = catalog_.find_vhost(queue.record->vhost);
  const CatalogQueue* known = vhost ? vhost->find_queue(queue.record->name) : nullptr;
  if (known && known->stored_id == queue.stored_id) return replicated_slot_for(*known);
  return slots_.allocate_replicated(queue.stored_id);
}

// At its home a queue that was not replicated stays where it is.
QueueId TopologyState::replicated_slot_for(const CatalogQueue& queue) {
  if (queue.id.valid() && node_of(queue.id.shard) == NodeNumber{}) return queue.id;
  return slots_.allocate_replicated(queue.stored_id);
}

// Whom a changed policy concerned and concerns has to be looked at with the commit, once for all
// changes.
void TopologyState::note_policy(const Change& change) {
  const auto* put = std::get_if<PolicyPut>(&change);
  const auto* removed = std::get_if<PolicyRemoved>(&change);
  if (!put && !removed) return;
  const std::string& vhost_name = put ? put->record->vhost : removed->vhost;
  const bool is_operator = put ? put->record->is_operator : removed->is_operator;
  const PolicyList& list = catalog_.find_vhost(vhost_name)->policies->list(is_operator);
  auto& changed = changed_policies_[vhost_name];
  if (put) changed.emplace_back(put->record);
  const PolicyPtr* before = list.find(put ? put->record->name : removed->name);
  if (before) changed.emplace_back(*before);
}

void TopologyState::complete() {
  audit_.act_for(broker_actor());
  provide_event_exchange();
  provide_exchange_queues(*this, std::exchange(is_first_commit_, false) || reviews_replicas_);
  place_replicas();
  acting_user_.reset();
  audit_.act_for(nullptr);
}

void TopologyState::provide_event_exchange() {
  const Vhost* vhost = event_vhost_ ? catalog_.find_vhost(*event_vhost_) : nullptr;
  if (!vhost || vhost->find_exchange(kEventExchange)) return;
  apply(ExchangePut{share(ExchangeRecord{.vhost = *event_vhost_,
                                         .name = std::string(kEventExchange),
                                         .type = "topic",
                                         .durable = true,
                                         .internal = true})});
}

bool TopologyState::needs_bootstrap_node(const CatalogQueue& queue) const {
  const auto is_known = [this](MemberId id) { return catalog_.nodes().contains(node_of(id)); };
  const auto first_nodes = std::span(queue.members).first(queue.bootstrap_count);
  return 2 * std::ranges::count_if(first_nodes, is_known) > std::ssize(first_nodes) &&
         !bootstrapped_queues_.contains(queue.stored_id);
}

// Such a group could not follow a new list of members, which would hide where the messages are.
bool TopologyState::is_down(const CatalogQueue& queue) const {
  const auto [leader, still_leads] = bootstrapped_queues_.last_leader(queue.stored_id);
  return !queue.members.empty() && !has_running_majority(catalog_, node_states_, queue.members) &&
         !(still_leads && catalog_.nodes().contains(leader) && node_states_.runs(leader));
}

void TopologyState::place_replicas() {
  if (self_ == NodeNumber{}) return;
  const bool is_review = std::exchange(reviews_replicas_, false);
  const NodeNumber newcomer = std::exchange(newcomer_, {});
  const bool nodes_changed = std::ranges::any_of(changes_, [](const Change& change) {
    if (const auto* put = std::get_if<GlobalParameterPut>(&change))
      return put->record->name.starts_with(kPlacementPrefix);
    return std::holds_alternative<NodePut>(change) || std::holds_alternative<NodeRemoved>(change);
  });
  if (!is_review && !nodes_changed && changed_policies_.empty()) return;
  if (is_review) has_put_off_replicas_ = false;
  for (const auto& [name, vhost] : catalog_.vhosts()) {
    const auto changed = changed_policies_.find(name);
    if (is_review || nodes_changed) {
      place_replicas(*vhost, nullptr, newcomer);
    } else if (changed != changed_policies_.end()) {
      place_replicas(*vhost, &changed->second, newcomer);
    }
  }
}

// Null: of all queues.
void TopologyState::place_replicas(const Vhost& vhost, const std::vector<CompiledPolicy>* changed,
                                   NodeNumber newcomer) {
  for (const auto& [name, queue] : vhost.queues) {
    const bool is_classic = type_of(*queue->record) == QueueType::kClassic;
    const auto concerns = [&queue_name = name](const CompiledPolicy& one) {
      return one.matches_queue(queue_name, QueueType::kClassic);
    };
    if (changed && (!is_classic || std::ranges::none_of(*changed, concerns))) continue;
    if (queue->members.empty() && !queue->id.valid())
      continue;  // only its home has it, and is away
    std::vector<MemberId> members = is_classic
                                        ? choose_mirrors(catalog_, self_, *queue, node_states_)
                                        : choose_replicas(catalog_, *queue, node_states_, newcomer);
    if (members == queue->members) continue;
    const std::uint64_t bootstrap_count = remaining_bootstrap_count(*queue, members);
    if ((bootstrap_count == 0 && needs_bootstrap_node(*queue)) || (is_classic && is_down(*queue))) {
      has_put_off_replicas_ = true;
      continue;
    }
    apply(QueueMembersPut{vhost.record->name, name, {}, std::move(members), bootstrap_count});
  }
}

void TopologyState::apply_policies() {
  auto changed = std::exchange(changed_policies_, {});
  for (const auto& [name, policies] : changed) {
    if (const Vhost* vhost = catalog_.find_vhost(name)) apply_policies(*vhost, policies);
  }
}

void TopologyState::apply_policies(const Vhost& vhost, std::span<const CompiledPolicy> changed) {
  std::unordered_map<std::string, QueueSettingsPtr> known;
  for (const auto& [name, queue] : vhost.queues) {
    const QueueType type = type_of(*queue->record);
    auto concerns = [&, &queue_name = name](const CompiledPolicy& one) {
      return one.matches_queue(queue_name, type);
    };
    if (std::ranges::none_of(changed, concerns)) continue;
    const PolicyMatch policies = vhost.policies->match_queue(name, type);
    QueueSettingsPtr& settings = known[settings_key(*queue->record, policies)];
    if (!settings) settings = settings_of(*queue->record);
    if (settings != queue->settings) {
      apply(QueueSettingsPut{vhost.record->name, name, queue->id, settings});
    }
  }
  for (const auto& [name, exchange] : vhost.exchanges) {
    auto concerns = [&exchange_name = name](const CompiledPolicy& one) {
      return one.matches_exchange(exchange_name);
    };
    if (std::ranges::none_of(changed, concerns)) continue;
    auto alternate = effective_alternate(*exchange->record, vhost.policies->match_exchange(name));
    if (alternate == exchange->alternate) continue;
    apply(ExchangeAlternatePut{vhost.record->name, name, std::move(alternate)});
  }
}

// ---- taking back ----

std::vector<std::pair<std::string, std::string>> TopologyState::queues_of(
    ConnectionId owner) const {
  std::vector<std::pair<std::string, std::string>> names;
  if (const auto* owned = exclusive_.find(owner)) {
    for (const auto& [id, record] : *owned) names.emplace_back(record->vhost, record->name);
  }
  std::ranges::sort(names);
  return names;
}

void TopologyState::disown(const CatalogQueue& queue) {
  auto* owned = exclusive_.edit_known(queue.owner);
  if (owned && owned->erase(queue.stored_id) && owned->empty()) exclusive_.erase(queue.owner);
}

// Its queues, which go without a change of their own.
void TopologyState::forget_vhost(const VhostRemoved& removed) {
  for (const auto& [name, queue] : catalog_.find_vhost(removed.name)->queues) {
    retire(queue->id);
    disown(*queue);
  }
}

void TopologyState::note_slot(const std::string& vhost, const std::string& name, QueueId id) {
  const Vhost* in = catalog_.find_vhost(vhost);
  const CatalogQueue* known = in ? in->find_queue(name) : nullptr;
  if (!known || known->id != id) undo_->new_slots.push_back(id);
}

void TopologyState::undo_all() {
  if (!undo_) return;
  for (; !undo_->new_slots.empty(); undo_->new_slots.pop_back()) release(undo_->new_slots.back());
  catalog_ = undo_->catalog;
  exclusive_ = undo_->exclusive;
  undo_.reset();
}

// Other nodes look after their own.
void TopologyState::release(QueueId id) {
  if (id.valid() && node_of(id.shard) == NodeNumber{}) slots_.release(id);
}

void TopologyState::retire(QueueId id) {
  if (id.valid() && node_of(id.shard) == NodeNumber{}) retired_.push_back(id);
}

void TopologyState::apply_to_catalog(const Change& change) {
  if (const auto* put = std::get_if<QueuePut>(&change); put && put->owner.valid()) {
    exclusive_.edit(put->owner).edit(put->stored_id) = put->record;
  }
  if (const auto* removed = std::get_if<QueueRemoved>(&change)) {
    disown(*catalog_.find_vhost(removed->vhost)->find_queue(removed->name));
  }
  catalog_.apply(change);
}

}  // namespace coney
