#include "broker/topology/commands.h"

#include "broker/model/arguments/equivalence.h"
#include "broker/model/arguments/queue_traits.h"
#include "broker/model/arguments/resource_text.h"
#include "broker/model/exchange/exchange_type.h"
#include "broker/topology/binding_order.h"
#include "broker/topology/execute_administration.h"
#include "broker/topology/object_limits.h"
#include "broker/topology/queue_members.h"
#include "broker/topology/topic_access.h"
#include "broker/topology/version_checks.h"

namespace coney {
namespace {

TopologyAnswer failed(ProtocolError error) {
  return {.error = std::move(error)};
}

TopologyAnswer not_found(const std::string& what, ErrorKind kind = ErrorKind::kOther) {
  return failed(channel_error(ReplyCode::kNotFound, "no " + what, kind));
}

TopologyAnswer no_vhost(const std::string& name) {
  return failed(connection_error(ReplyCode::kNotAllowed, "vhost " + name + " not found"));
}

TopologyAnswer default_exchange() {
  return failed(
      channel_error(ReplyCode::kAccessRefused, "operation not permitted on the default exchange"));
}

TopologyAnswer existed(const std::optional<ArgumentFault>& inequivalence) {
  if (inequivalence) return failed(from_fault(*inequivalence));
  return {.existed = true};
}

class Execution {
 public:
  explicit Execution(TopologyState& state) : state_(state), catalog_(state.catalog()) {}

  TopologyAnswer operator()(const DeclareExchange& command);
  TopologyAnswer operator()(const DeleteExchange& command);
  TopologyAnswer operator()(const DeclareQueue& command);
  TopologyAnswer operator()(const DeleteQueue& command);
  TopologyAnswer operator()(const DeleteExclusiveQueues& command);
  TopologyAnswer operator()(const Bind& command);
  TopologyAnswer operator()(const Unbind& command);
  TopologyAnswer operator()(const EndRun& command);
  TopologyAnswer operator()(const AddNode& command);
  TopologyAnswer operator()(const RemoveNode& command);
  TopologyAnswer operator()(const SetMaintenance& command);
  TopologyAnswer operator()(const ChangeReplica& command);
  TopologyAnswer operator()(const SetTracing& command);
  TopologyAnswer operator()(const CatchUp&) { return {}; }
  TopologyAnswer operator()(const AllOrNothing& all);
  TopologyAnswer operator()(const AdministrationCommand& command) {
    return execute(state_, command);
  }

 private:
  std::optional<ProtocolError> check(const Bind& command) const;
  static std::optional<ProtocolError> check_destination(const Vhost& vhost,
                                                        const BindingRecord& binding);
  // An exclusive queue is bound and unbound by its own connection alone.
  static std::optional<ProtocolError> check_owner(const Vhost& vhost, const BindingRecord& binding,
                                                  ConnectionId by);
  // Of what is about to lose its incoming bindings.
  static std::vector<std::string> sources_of(const BindingSet& incoming);
  void remove_queue(const Vhost& vhost, const CatalogQueue& queue, std::string_view reason,
                    std::optional<std::uint64_t> messages = {});
  void mend_sessions(const std::function<bool(const CatalogQueue&)>& is_lost, bool may_host);
  void return_to_leaders(const std::function<bool(const CatalogQueue&)>& is_lost,
                         NodeNumber removed);
  // Those that `ends` says.
  void remove_queues(std::string_view reason, const std::function<bool(const CatalogQueue&)>& ends);
  // Auto-delete exchanges that have lost their last outgoing binding go, and with them their own
  // incoming bindings, so that others may follow.
  void remove_unused(const Vhost& vhost, std::vector<std::string> candidates);

  TopologyState& state_;
  const Catalog& catalog_;
};

TopologyAnswer Execution::operator()(const DeclareExchange& command) {
  const ExchangeRecord& record = command.record;
  const Vhost* vhost = catalog_.find_vhost(record.vhost);
  if (!vhost) return no_vhost(record.vhost);
  if (const Exchange* existing = vhost->find_exchange(record.name)) {
    return existed(check_exchange_equivalence(*existing->record, record));
  }
  const ExchangeType* type = find_exchange_type(record.type);
  if (!type) return failed(from_fault(unknown_exchange_type(record.type)));
  if (!state_.node_states().versions().all_have(type->since_version)) {
    return failed(channel_error(ReplyCode::kPreconditionFailed,
                                "exchange type '" + record.type +
                                    "' can be used when all nodes of the cluster are upgraded"));
  }
  if (auto fault = check_exchange_declare(*type, record.arguments)) {
    return failed(from_fault(*fault));
  }
  if (auto fault = check_deduplication(record.arguments, exchange_text(record.name, record.vhost)))
    return failed(from_fault(*fault));
  if (auto fault = check_room(catalog_, state_.object_limits(), record))
    return failed(channel_error(ReplyCode::kPreconditionFailed, *fault));
  state_.apply(ExchangePut{share(record)});
  return {};
}

TopologyAnswer Execution::operator()(const AllOrNothing& all) {
  for (const auto& command : all.commands) {
    if (TopologyAnswer answer = std::visit(*this, command); answer.error || answer.existed)
      return answer;
  }
  return {};
}

TopologyAnswer Execution::operator()(const DeleteExchange& command) {
  const Vhost* vhost = catalog_.find_vhost(command.vhost);
  const Exchange* exchange = vhost ? vhost->find_exchange(command.name) : nullptr;
  if (!exchange) return {};
  if (exchange->is_default()) return default_exchange();
  if (command.if_unused && !exchange->outgoing.empty()) {
    return failed(channel_error(ReplyCode::kPreconditionFailed,
                                exchange_text(command.name, command.vhost) + " in use"));
  }
  auto sources = sources_of(exchange->incoming);
  state_.apply(ExchangeRemoved{command.vhost, command.name});
  remove_unused(*vhost, std::move(sources));
  return {};
}

TopologyAnswer Execution::operator()(const DeclareQueue& command) {
  const QueueRecord& record = command.record;
  const Vhost* vhost = catalog_.find_vhost(record.vhost);
  if (!vhost) return no_vhost(record.vhost);
  // A client that has moved here from a silent node need not wait until that node is given up.
  if (const CatalogQueue* left = vhost->find_queue(record.name);
      left && !outlives_node(*left) && state_.node_states().of(left->home) >= NodeState::kAway) {
    remove_queue(*vhost, *left, deletion_reason::kNodeAway);
    vhost = catalog_.find_vhost(record.vhost);
  }
  if (const CatalogQueue* existing = vhost->find_queue(record.name)) {
    const bool same_owner = existing->owner == command.owner;
    return existed(check_queue_equivalence(*existing->record, record, same_owner));
  }
  if (auto fault = check_deduplication(record.arguments, queue_text(record.name, record.vhost)))
    return failed(from_fault(*fault));
  if (auto fault = check_versions(state_.node_states().versions(), record))
    return failed(channel_error(ReplyCode::kPreconditionFailed, *fault));
  auto limit = vhost->record->max_queues;
  if (purpose_of(record.name, true) != QueuePurpose::kState && !vhost->has_room_for_queues(1)) {
    return failed(channel_error(ReplyCode::kPreconditionFailed,
                                "cannot declare queue '" + record.name +
                                    "': queue limit in vhost '" + record.vhost + "' (" +
                                    std::to_string(*limit) + ") is reached",
                                ErrorKind::kQueueLimit));
  }
  if (auto fault = check_room(catalog_, state_.object_limits(), record))
    return failed(channel_error(ReplyCode::kPreconditionFailed, *fault, ErrorKind::kQueueLimit));
  state_.apply(QueuePut{share(record), state_.slots().allocate(command.near), command.owner});
  return {};
}

TopologyAnswer Execution::operator()(const DeleteQueue& command) {
  const Vhost* vhost = catalog_.find_vhost(command.vhost);
  const CatalogQueue* queue = vhost ? vhost->find_queue(command.name) : nullptr;
  const bool is_it = queue && (command.id == StoredQueueId{} || command.id == queue->stored_id);
  if (is_it) {
    remove_queue(*vhost, *queue, command.reason, command.messages);
  } else if (command.messages) {
    state_.audit().describe_completed_deletion(command.vhost, command.name);
  }
  return {};
}

TopologyAnswer Execution::operator()(const DeleteExclusiveQueues& command) {
  for (const auto& [vhost_name, name] : state_.queues_of(command.owner)) {
    const Vhost* vhost = catalog_.find_vhost(vhost_name);
    remove_queue(*vhost, *vhost->find_queue(name), deletion_reason::kOwnerClosed);
  }
  return {};
}

TopologyAnswer Execution::operator()(const Bind& command) {
  if (auto error = check(command)) return failed(std::move(*error));
  if (catalog_.has_binding(command.record)) return {.existed = true};
  state_.apply(BindingPut{share(command.record)});
  return {};
}

TopologyAnswer Execution::operator()(const Unbind& command) {
  const BindingRecord& binding = command.record;
  const Vhost* vhost = catalog_.find_vhost(binding.vhost);
  const Exchange* source = vhost ? vhost->find_exchange(binding.source) : nullptr;
  if (!source) return {};
  if (auto refused = check_topic_binding(catalog_, {command.user, command.client_id},
                                         command.topic_permit, *source, binding.routing_key)) {
    return failed(std::move(*refused));
  }
  if (!catalog_.has_binding(binding)) return {};
  if (auto locked = check_owner(*vhost, binding, command.by)) return failed(std::move(*locked));
  state_.apply(BindingRemoved{share(binding)});
  remove_unused(*vhost, {binding.source});
  return {};
}

void Execution::remove_queues(std::string_view reason,
                              const std::function<bool(const CatalogQueue&)>& ends) {
  std::vector<std::pair<std::string, std::string>> ended;
  for (const auto& [vhost_name, vhost] : catalog_.vhosts()) {
    for (const auto& [name, queue] : vhost->queues) {
      if (ends(*queue)) ended.emplace_back(vhost_name, name);
    }
  }
  for (const auto& [vhost_name, name] : ended) {
    const Vhost* vhost = catalog_.find_vhost(vhost_name);
    remove_queue(*vhost, *vhost->find_queue(name), reason);
  }
}

TopologyAnswer Execution::operator()(const EndRun& command) {
  remove_queues(deletion_reason::kNodeEnded, [&command](const CatalogQueue& queue) {
    return queue.home == command.node && !outlives_node(queue);
  });
  return {};
}

TopologyAnswer Execution::operator()(const AddNode& command) {
  constexpr std::size_t kMostNodes = 255;
  const Catalog::Nodes& nodes = catalog_.nodes();
  const auto has_name = [&command](const auto& each) { return each.second->name == command.name; };
  auto known = std::ranges::find_if(nodes, has_name);
  if (const auto own = nodes.find(node_of(command.member));
      command.is_alone && own != nodes.end()) {
    // A node that was restored from a backup may have taken the name of a lost node.
    if (known != nodes.end() && known != own)
      (*this)(RemoveNode{command.name, known->second->member});
    known = nodes.find(node_of(command.member));
  }
  std::size_t number = 1;
  while (nodes.contains(static_cast<NodeNumber>(number)) && number < kMostNodes) ++number;
  if (known != nodes.end()) number = static_cast<std::size_t>(known->first);
  const auto free = static_cast<NodeNumber>(number);
  if (known == nodes.end() && nodes.contains(free)) {
    return {.refused = Refusal{Refusal::Kind::kInvalid, "a cluster has 255 nodes at most"}};
  }
  const MemberId member{static_cast<std::uint64_t>(command.member) >> 8 << 8 | number};
  const bool is_same = known != nodes.end() && known->second->member == member && has_name(*known);
  if (is_same && !known->second->drained) return {.existed = true};
  state_.apply(NodePut{share(NodeRecord{free, command.name, member})});
  return {};
}

// A session must not go on with half of its subscriptions. So its lossy queue begins anew on this
// node if the other queue survives, and goes if the other queue is lost.
void Execution::mend_sessions(const std::function<bool(const CatalogQueue&)>& is_lost,
                              bool may_host) {
  std::vector<std::pair<const Vhost*, const CatalogQueue*>> halves;
  for (const auto& [vhost_name, vhost] : catalog_.vhosts()) {
    for (const auto& [name, queue] : vhost->queues) {
      const CatalogQueue* other = traits_of(*queue->record).is_lossy
                                      ? vhost->find_queue(companion_of(*queue->record))
                                      : nullptr;
      if (other && is_lost(*other) != is_lost(*queue)) halves.emplace_back(&*vhost, &*queue);
    }
  }
  for (const auto& [vhost, queue] : halves) {
    const bool begins_anew = is_lost(*queue) && may_host;
    const auto record = queue->record;
    const std::vector<BindingPtr> bindings = in_order(queue->incoming);
    remove_queue(*vhost, *queue, deletion_reason::kNodeRemoved);
    if (!begins_anew) continue;
    state_.apply(QueuePut{record, state_.slots().allocate(), {}});
    for (const BindingPtr& binding : bindings) {
      if (catalog_.find_vhost(record->vhost)->find_exchange(binding->source))
        state_.apply(BindingPut{binding});
    }
  }
}

// A queue that was to move to the removed node has its messages where it was last led. If this node
// has not heard of that, the queue goes to any node, whose survey finds the best copy.
void Execution::return_to_leaders(const std::function<bool(const CatalogQueue&)>& is_lost,
                                  NodeNumber removed) {
  // The survey waits for all nodes, so a node that is down shows best what the queue waits for.
  const NodeRecord* any = nullptr;
  for (const auto& [number, node] : catalog_.nodes()) {
    if (number != removed && (!any || !state_.node_states().runs(number))) any = &*node;
  }
  for (const auto& [vhost_name, vhost] : catalog_.vhosts()) {
    for (const auto& [name, queue] : vhost->queues) {
      if (queue->members.empty() || !is_lost(*queue)) continue;
      const NodeNumber leader = state_.bootstrapped_queues().last_leader(queue->stored_id).node;
      const NodeRecord* holder =
          leader == NodeNumber{} && queue->bootstrap_count == 0 ? any : nullptr;
      if (leader != removed && catalog_.nodes().contains(leader))
        holder = &*catalog_.nodes().at(leader);
      if (holder) state_.apply(QueueMembersPut{vhost->record->name, name, {}, {holder->member}, 0});
    }
  }
}

TopologyAnswer Execution::operator()(const RemoveNode& command) {
  const auto is_it = [&command](const auto& each) {
    return each.second->name == command.name &&
           (!command.member || *command.member == each.second->member);
  };
  const auto node = std::ranges::find_if(catalog_.nodes(), is_it);
  if (node == catalog_.nodes().end()) {
    return {.refused =
                Refusal{Refusal::Kind::kNotFound, "The node selected is not in the cluster."}};
  }
  const NodeNumber number = node->first;
  state_.audit().describe_losses(command.name, command.losses);
  // A queue stays if one of the remaining nodes has a replica.
  const auto remains = [this, number](MemberId member) {
    return node_of(member) != number && catalog_.nodes().contains(node_of(member));
  };
  const auto is_lost = [&](const CatalogQueue& queue) {
    return queue.members.empty() ? queue.home == number
                                 : std::ranges::none_of(queue.members, remains);
  };
  return_to_leaders(is_lost, number);
  mend_sessions(is_lost, number != state_.self());
  remove_queues(deletion_reason::kNodeRemoved, is_lost);
  state_.apply(NodeRemoved{number});
  return {};
}

TopologyAnswer Execution::operator()(const SetMaintenance& command) {
  const auto node = catalog_.nodes().find(command.node);
  if (node == catalog_.nodes().end()) {
    return {.refused =
                Refusal{Refusal::Kind::kNotFound, "The node selected is not in the cluster."}};
  }
  if (node->second->drained == command.on) return {.existed = true};
  NodeRecord changed = *node->second;
  changed.drained = command.on;
  state_.apply(NodePut{share(std::move(changed))});
  return {};
}

TopologyAnswer Execution::operator()(const ChangeReplica& command) {
  const Vhost* vhost = catalog_.find_vhost(command.vhost);
  const CatalogQueue* queue = vhost ? vhost->find_queue(command.queue) : nullptr;
  const auto refused = [](Refusal::Kind kind, std::string text) {
    return TopologyAnswer{.refused = Refusal{kind, std::move(text)}};
  };
  const auto home = queue ? catalog_.nodes().find(queue->home) : catalog_.nodes().end();
  const bool may_be_replicated =
      queue && home != catalog_.nodes().end() && queue->settings->type != QueueType::kClassic;
  if (!queue || (queue->members.empty() && !may_be_replicated)) {
    return refused(Refusal::Kind::kNotFound, "not_replicated");
  }
  const auto node = catalog_.nodes().find(command.node);
  if (node == catalog_.nodes().end() || (queue->members.empty() && !queue->id.valid())) {
    return refused(Refusal::Kind::kInvalid, "node_not_running");
  }
  std::vector<MemberId> members = queue->members;
  if (members.empty()) members.push_back(home->second->member);
  const auto is_it = [&command](MemberId member) { return node_of(member) == command.node; };
  const bool is_member = std::ranges::any_of(members, is_it);
  if (command.add == is_member) return {.existed = true};
  // The reconciler would give the place of a forgotten node to the node that is removed here.
  const auto is_forgotten = [this](MemberId id) { return !catalog_.nodes().contains(node_of(id)); };
  if (!command.add) std::erase_if(members, is_forgotten);
  if (command.add) {
    members.push_back(node->second->member);
  } else if (members.size() == 1) {
    return refused(Refusal::Kind::kInvalid, "last_node");
  } else if (!command.force && queue->bootstrap_count == 1 && state_.needs_bootstrap_node(*queue)) {
    return refused(Refusal::Kind::kInvalid,
                   "the queue has no leader, and its first node may have the only copy; try again "
                   "when it has a leader, or use force");
  } else {
    std::erase_if(members, is_it);
    if (!command.force && !has_running_majority(catalog_, state_.node_states(), members)) {
      return refused(Refusal::Kind::kInvalid,
                     "the remaining replicas would have no running majority; start or remove "
                     "those that are down first, or use force");
    }
  }
  if (policy_reverses(catalog_, *queue, state_.node_states(), members, node->second->member))
    return refused(Refusal::Kind::kInvalid, std::string(kPlacedByPolicy));
  // A bootstrap count of 0 keeps the reconciler from giving back the replica that is removed here.
  const bool keeps_bootstrap_count = command.add || state_.needs_bootstrap_node(*queue);
  const std::uint64_t bootstrap_count =
      keeps_bootstrap_count ? remaining_bootstrap_count(*queue, members) : 0;
  state_.apply(
      QueueMembersPut{command.vhost, command.queue, {}, std::move(members), bootstrap_count});
  return {};
}

TopologyAnswer Execution::operator()(const SetTracing& command) {
  const Vhost* vhost = catalog_.find_vhost(command.vhost);
  if (!vhost) return no_vhost(command.vhost);
  if (vhost->tracing == command.on) return {.existed = true};
  state_.apply(TracingPut{command.vhost, command.on});
  return {};
}

// In RabbitMQ's order.
std::optional<ProtocolError> Execution::check(const Bind& command) const {
  const BindingRecord& binding = command.record;
  const Vhost* vhost = catalog_.find_vhost(binding.vhost);
  if (!vhost) return no_vhost(binding.vhost).error;
  const Exchange* source = vhost->find_exchange(binding.source);
  if (source) {
    auto refused = check_topic_binding(catalog_, {command.user, command.client_id},
                                       command.topic_permit, *source, binding.routing_key);
    if (refused) return refused;
  }
  if (!source) return not_found(exchange_text(binding.source, binding.vhost)).error;
  if (auto error = check_destination(*vhost, binding)) return error;
  if (source->is_default()) return default_exchange().error;
  if (auto error = check_owner(*vhost, binding, command.by)) return error;
  const bool to_queue = binding.destination_kind == DestinationKind::kQueue;
  const std::string_view queue_type =
      to_queue ? vhost->find_queue(binding.destination)->record->type : std::string_view();
  const ExchangeType* type = routing_type_of(*source->record);
  auto fault = check_binding(*type, {binding.routing_key, binding.arguments, queue_type});
  if (fault) return from_fault(*fault);
  return std::nullopt;
}

std::optional<ProtocolError> Execution::check_destination(const Vhost& vhost,
                                                          const BindingRecord& binding) {
  if (binding.destination_kind == DestinationKind::kExchange) {
    const Exchange* exchange = vhost.find_exchange(binding.destination);
    if (!exchange) return not_found(exchange_text(binding.destination, binding.vhost)).error;
    if (exchange->is_default()) return default_exchange().error;
    return std::nullopt;
  }
  const CatalogQueue* queue = vhost.find_queue(binding.destination);
  if (queue && !queue->is_of_exchange()) return std::nullopt;
  const std::string text = queue_text(binding.destination, binding.vhost);
  if (!queue) return not_found(text, ErrorKind::kNoQueue).error;
  const bool has_state = queue->settings->purpose == QueuePurpose::kState;
  return channel_error(
      ReplyCode::kAccessRefused,
      text + " belongs to " + std::string(has_state ? kOwnerOfStateQueues : "an exchange"));
}

std::optional<ProtocolError> Execution::check_owner(const Vhost& vhost,
                                                    const BindingRecord& binding, ConnectionId by) {
  if (binding.destination_kind != DestinationKind::kQueue) return std::nullopt;
  const CatalogQueue* queue = vhost.find_queue(binding.destination);
  if (!queue->owner.valid() || queue->owner == by) return std::nullopt;
  return from_fault(exclusive_queue_locked(*queue->record));
}

std::vector<std::string> Execution::sources_of(const BindingSet& incoming) {
  std::vector<std::string> sources;
  for (const BindingPtr& binding : in_order(incoming)) sources.push_back(binding->source);
  return sources;
}

void Execution::remove_queue(const Vhost& vhost, const CatalogQueue& queue, std::string_view reason,
                             std::optional<std::uint64_t> messages) {
  auto sources = sources_of(queue.incoming);
  state_.apply(QueueRemoved{queue.record->vhost, queue.record->name, queue.id});
  state_.audit().explain_last(reason);
  if (messages) state_.audit().count_last(*messages);
  remove_unused(vhost, std::move(sources));
}

void Execution::remove_unused(const Vhost& vhost, std::vector<std::string> candidates) {
  while (!candidates.empty()) {
    const Exchange* exchange =
        catalog_.find_vhost(vhost.record->name)->find_exchange(candidates.back());
    candidates.pop_back();
    if (!exchange || !exchange->record->auto_delete || !exchange->outgoing.empty()) continue;
    for (std::string& source : sources_of(exchange->incoming)) {
      candidates.push_back(std::move(source));
    }
    state_.apply(ExchangeRemoved{exchange->record->vhost, exchange->record->name});
    state_.audit().explain_last(deletion_reason::kUnbound);
  }
}

}  // namespace

bool outlives_node(const CatalogQueue& queue) {
  return queue.record->durable && !queue.record->exclusive;
}

TopologyAnswer execute(TopologyState& state, const TopologyCommand& command) {
  return std::visit(Execution(state), command);
}

}  // namespace coney
