#include "mgmt-ui/rabbitmq/resources/rows.h"

#include <algorithm>
#include <map>
#include <span>

#include "broker/model/auth/password_hash.h"
#include "broker/model/policy/explanation.h"
#include "broker/topology/definitions/argument_json.h"
#include "broker/topology/definitions/policy_json.h"
#include "mgmt-ui/rabbitmq/resources/binding_key.h"
#include "mgmt-ui/rabbitmq/resources/json_parts.h"
#include "mgmt-ui/rabbitmq/resources/object_statistics.h"
#include "mgmt-ui/views/cluster/cluster_copies.h"
#include "mgmt-ui/views/stats/statistics.h"

namespace coney::management {

namespace json = boost::json;

namespace {

json::string text(std::string_view bytes) {
  return json::string(json_text(bytes));
}

// A classic queue has mirrors beside its node, the others have members.
void add_members(const Call& call, const QueueEntry& entry, const std::string& home,
                 json::object& row) {
  const CatalogQueue& queue = *entry.queue;
  const QueueCopies copies = ClusterCopies(call.services, call.catalog()).of(queue);
  json::array members, online, mirrors, synchronised;
  for (const MemberId member : queue.members) {
    const std::string name(call.catalog().node_name(node_of(member)));
    if (name.empty()) continue;
    members.emplace_back(name);
    if (!is_online(call, node_of(member))) continue;
    online.emplace_back(name);
    if (name == home) continue;
    mirrors.emplace_back(name);
    if (copies.at(node_of(member)).is_current) synchronised.emplace_back(name);
  }
  if (queue.record->type == "classic") {
    if (queue.members.empty()) return;
    row["slave_nodes"] = std::move(mirrors);
    row["synchronised_slave_nodes"] = std::move(synchronised);
    return;
  }
  if (queue.members.empty()) {
    members.emplace_back(home);
    if (queue.id.valid()) online.emplace_back(home);
  }
  row["leader"] = home;
  row["members"] = std::move(members);
  row["online"] = std::move(online);
}

void add_retries(const QueueSettings& settings, json::object& row) {
  row["delivery_limit"] = settings.delivery_limit.value_or(QueueSettings::kQuorumDeliveryLimit);
  row["delayed_retry"] = delayed_retry_text(settings);
}

json::value name_or_null(const std::string& name) {
  return name.empty() ? json::value() : json::value(text(name));
}

// Policies are matched for those who want to see them alone.
void add_policies(const QueueEntry& entry, const Columns& columns, json::object& row) {
  constexpr std::string_view kFields[] = {"policy", "operator_policy",
                                          "effective_policy_definition"};
  if (std::ranges::none_of(kFields, [&](auto field) { return columns.wants(field); })) return;
  const Explanation explanation = explain(*entry.queue->record, *entry.vhost->policies);
  row["policy"] = name_or_null(explanation.policy);
  row["operator_policy"] = name_or_null(explanation.operator_policy);
  row["effective_policy_definition"] = table_to_json(explanation.effective_policy_definition);
}

// Every vhost runs on every node that does.
json::object cluster_state(const Call& call) {
  json::object state{{call.config().node_name, "running"}};
  for (const auto& [number, node] : call.catalog().nodes()) {
    state[node->name] = is_online(call, number) ? "running" : "nodedown";
  }
  return state;
}

}  // namespace

// Of a replicated queue the node that leads, or did so last.
std::string home_of(const Call& call, const CatalogQueue& queue) {
  const NodeNumber leader = leader_of(call, queue);
  const std::string_view name =
      call.catalog().node_name(leader == NodeNumber{} ? queue.home : leader);
  return name.empty() ? call.config().node_name : std::string(name);
}

NodeNumber leader_of(const Call& call, const CatalogQueue& queue) {
  if (queue.members.empty()) return {};
  const QueueStats* stats = call.services.statistics().tables().find(queue.id);
  return stats ? stats->gauges.leader : NodeNumber{};
}

bool is_online(const Call& call, NodeNumber node) {
  const auto& nodes = call.catalog().nodes();
  const auto found = nodes.find(node);
  if (found == nodes.end()) return false;
  return found->second->name == call.config().node_name || call.services.is_connected(node);
}

std::size_t replica_count(const Call& call, const CatalogQueue& queue) {
  const auto is_known = [&call](MemberId id) {
    return call.catalog().nodes().contains(node_of(id));
  };
  if (queue.members.empty()) return 1;
  return static_cast<std::size_t>(std::ranges::count_if(queue.members, is_known));
}

namespace {

// A member that joins has no vote until a leader has promoted it. So a queue that grows while its
// only replica is down has no majority, however many of its wanted members run.
bool awaits_absent_voter(const Call& call, const CatalogQueue& queue, const QueueStats* stats) {
  const NodeNumber leader = leader_of(call, queue);
  if (is_online(call, leader)) return false;
  if (stats && (stats->gauges.votes_here || stats->gauges.replicas.size() > 1)) return false;
  if (call.catalog().nodes().contains(leader) && !is_wanted_on(queue, leader)) return true;
  const auto is_absent = [&call](MemberId id) { return !is_online(call, node_of(id)); };
  const auto is_own = [&call](MemberId id) {
    return call.catalog().node_name(node_of(id)) == call.config().node_name;
  };
  if (queue.bootstrap_count == 1 && is_absent(queue.members.front())) return true;
  return std::ranges::any_of(std::span(queue.members).subspan(queue.bootstrap_count), is_own) &&
         std::ranges::any_of(queue.members, is_absent);
}

}  // namespace

std::string_view queue_state(const Call& call, const CatalogQueue& queue) {
  if (!queue.id.valid()) return "down";
  // After a handover, one node of a pair is a majority. Otherwise its leaders step down.
  const NodeNumber leader = leader_of(call, queue);
  if (call.catalog().nodes().size() == 2 && leader != NodeNumber{} && is_online(call, leader)) {
    return "running";
  }
  const QueueStats* stats = call.services.statistics().tables().find(queue.id);
  if (awaits_absent_voter(call, queue, stats)) return "minority";
  if (stats && !stats->gauges.replicas.empty()) {
    const QueueCopies copies = ClusterCopies(call.services, call.catalog()).of(queue);
    return copies.has_majority() ? "running" : "minority";
  }
  // No leader has reported the voters, so the wanted members have to stand in for them.
  const std::size_t known = replica_count(call, queue);
  std::size_t online = 0;
  for (const MemberId member : queue.members) {
    online += is_online(call, node_of(member)) ? 1 : 0;
  }
  // The Raft group counts a forgotten node until a leader has removed it.
  const std::size_t voters = leader != NodeNumber{} ? known : queue.members.size();
  return queue.members.empty() || 2 * online > voters ? "running" : "minority";
}

json::object queue_row(const Call& call, const QueueEntry& entry, const Columns& columns) {
  const QueueRecord& record = *entry.queue->record;
  const std::string home = home_of(call, *entry.queue);
  json::object row{{"name", text(record.name)},
                   {"vhost", text(record.vhost)},
                   {"type", shown_type(record)},
                   {"durable", record.durable},
                   {"auto_delete", record.auto_delete},
                   {"exclusive", record.exclusive},
                   {"arguments", table_to_shown_json(record.arguments)},
                   {"node", home},
                   {"state", queue_state(call, *entry.queue)},
                   {"internal", is_hidden(record)},
                   {"internal_owner", false}};
  add_policies(entry, columns, row);
  add_members(call, entry, home, row);
  if (record.type == "quorum") add_retries(*entry.queue->settings, row);
  return row;
}

std::string_view delayed_retry_text(const QueueSettings& settings) {
  constexpr std::string_view kTexts[] = {"disabled", "all", "failed", "returned"};
  return kTexts[static_cast<std::size_t>(settings.delayed_retry)];
}

json::object exchange_row(const Call&, const ExchangeEntry& entry, const Columns& columns) {
  const ExchangeRecord& record = *entry.exchange->record;
  json::object row{{"name", text(record.name)},
                   {"vhost", text(record.vhost)},
                   {"type", record.type},
                   {"durable", record.durable},
                   {"auto_delete", record.auto_delete},
                   {"internal", record.internal},
                   {"arguments", table_to_shown_json(record.arguments)}};
  if (columns.wants("policy")) {
    const PolicyRecord* policy = entry.vhost->policies->match_exchange(record.name).user;
    if (policy) row["policy"] = text(policy->name);
  }
  return row;
}

json::object binding_row(const BindingRecord& binding) {
  const bool to_queue = binding.destination_kind == DestinationKind::kQueue;
  return {{"source", text(binding.source)},
          {"vhost", text(binding.vhost)},
          {"destination", text(binding.destination)},
          {"destination_type", to_queue ? "queue" : "exchange"},
          {"routing_key", text(binding.routing_key)},
          {"arguments", table_to_shown_json(binding.arguments)},
          {"properties_key", binding_key(binding)}};
}

json::object vhost_row(const Call& call, const Vhost& vhost) {
  const VhostRecord& record = *vhost.record;
  const std::string& type = record.default_queue_type.empty() ? call.config().default_queue_type
                                                              : record.default_queue_type;
  json::object metadata{{"description", record.description},
                        {"tags", words_to_json(record.tags)},
                        {"default_queue_type", type}};
  json::object row{{"name", record.name},
                   {"description", record.description},
                   {"tags", words_to_json(record.tags)},
                   {"default_queue_type", type},
                   {"protected_from_deletion", record.protected_from_deletion},
                   {"metadata", std::move(metadata)},
                   {"tracing", vhost.tracing},
                   {"cluster_state", cluster_state(call)}};
  if (!without_statistics(call)) put_vhost_statistics(call, vhost, row);
  return row;
}

json::object user_row(const UserRecord& user) {
  return {{"name", user.name},
          {"password_hash", user.password_hash},
          {"hashing_algorithm", to_string(user.hashing)},
          {"tags", words_to_json(user.tags)},
          {"limits", limits_to_json(user)}};
}

json::object permission_row(const PermissionRecord& permission) {
  return {{"user", permission.user},
          {"vhost", permission.vhost},
          {"configure", permission.configure},
          {"write", permission.write},
          {"read", permission.read}};
}

json::object topic_permission_row(const TopicPermissionRecord& permission) {
  return {{"user", permission.user},
          {"vhost", permission.vhost},
          {"exchange", permission.exchange},
          {"write", permission.write},
          {"read", permission.read}};
}

void add_topic_permission_rows(const User& user, const std::string& vhost,
                               std::vector<json::object>& rows) {
  const auto* found = user.topic_permissions.find(vhost);
  if (!found) return;
  std::map<std::string_view, const TopicPermissionRecord*> sorted;
  for (const auto& [exchange, permission] : *found) {
    sorted.emplace(exchange, permission.record.get());
  }
  for (const auto& [exchange, record] : sorted) rows.push_back(topic_permission_row(*record));
}

json::object policy_row(const PolicyRecord& policy) {
  json::object row{{"vhost", policy.vhost}, {"name", policy.name}};
  for (auto& [key, value] : policy_to_json(policy)) row[key] = std::move(value);
  return row;
}

json::object parameter_row(const ParameterRecord& parameter) {
  return {{"value", stored_json(parameter.value)},
          {"vhost", parameter.vhost},
          {"component", parameter.component},
          {"name", parameter.name}};
}

json::object global_parameter_row(const GlobalParameterRecord& parameter) {
  return {{"name", parameter.name}, {"value", stored_json(parameter.value)}};
}

}  // namespace coney::management
