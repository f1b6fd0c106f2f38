#include <boost/json.hpp>
#include <charconv>
#include <set>

#include "broker/base/pattern/pattern.h"
#include "broker/base/transport/tls_context.h"
#include "broker/model/arguments/resource_text.h"
#include "mgmt-ui/http/routing/forwarding.h"
#include "mgmt-ui/rabbitmq/resources/node_facts.h"
#include "mgmt-ui/rabbitmq/resources/resources.h"
#include "mgmt-ui/rabbitmq/resources/rows.h"
#include "mgmt-ui/rabbitmq/resources/surveyed.h"
#include "mgmt-ui/views/services/listener_names.h"

// Health checks: 200 when all is well, 503 with the reason when not.

namespace coney::management {

namespace json = boost::json;

namespace {

Answer healthy() {
  return json_answer(json::object{{"status", "ok"}});
}

Answer unhealthy(json::object details, std::string_view reason) {
  details["status"] = "failed";
  details["reason"] = json::string(reason);
  return json_answer(details, 503);
}

Reply check_nothing(Call&) {
  return healthy();
}

// ---- alarms ----

Answer judge_alarms(const Call& call, const std::vector<json::object>& elsewhere) {
  const AlarmState alarms = call.services.alarms();
  if (!alarms.memory && !alarms.disk && elsewhere.empty()) return healthy();
  json::array raised;
  const auto add = [&](bool on, const char* resource) {
    if (on)
      raised.push_back(json::object{{"node", call.config().node_name}, {"resource", resource}});
  };
  add(alarms.memory, "memory");
  add(alarms.disk, "disk");
  for (const json::object& alarm : elsewhere) {
    raised.push_back(json::object{{"node", alarm.at("node")}, {"resource", alarm.at("name")}});
  }
  return unhealthy({{"alarms", std::move(raised)}}, "There are alarms in effect in the cluster");
}

Reply check_local_alarms(Call& call) {
  return judge_alarms(call, {});
}

Reply check_alarms(Call& call) {
  return judge_alarms(call, rows_in(call.others));
}

NodeRequest alarms_request(const Call& call) {
  return get_request(call, {"api", "coney", "alarms"});
}

// ---- listeners ----

json::array as_json(const std::set<std::uint16_t>& ports) {
  json::array list;
  for (std::uint16_t port : ports) list.push_back(port);
  return list;
}

json::array as_json(const std::set<std::string>& words) {
  json::array list;
  for (const std::string& word : words) list.emplace_back(word);
  return list;
}

Reply check_port(Call& call) {
  const std::string& text = call.name("port");
  std::uint16_t port = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), port);
  if (error != std::errc() || end != text.data() + text.size()) return bad_request("Invalid port");
  std::set<std::uint16_t> ports;
  for (const ActiveListener& one : call.services.listeners()) ports.insert(one.port);
  if (ports.contains(port)) return json_answer(json::object{{"status", "ok"}, {"port", port}});
  return unhealthy({{"missing", port}, {"ports", as_json(ports)}}, "No active listener");
}

// RabbitMQ's names for protocols, and what clients call them as well.
std::string_view canonical_protocol(std::string_view name) {
  if (name == "amqp091" || name == "amqp0.9.1" || name == "amqp-0-9-1") return "amqp";
  if (name == "amqps" || name == "amqp0.9.1/ssl" || name == "amqp091/ssl") return "amqp/ssl";
  if (name == "management") return "http";
  return plugin_listener_named(name);
}

Reply check_protocols(Call& call) {
  std::set<std::string> active, missing;
  for (const ActiveListener& one : call.services.listeners()) active.insert(one.protocol);
  std::string_view wanted = call.name("protocols");
  while (!wanted.empty()) {
    const std::size_t end = std::min(wanted.find(','), wanted.size());
    const std::string_view name = wanted.substr(0, end);
    wanted.remove_prefix(std::min(end + 1, wanted.size()));
    if (!active.contains(std::string(canonical_protocol(name)))) missing.emplace(name);
  }
  if (missing.empty()) {
    return json_answer(json::object{{"status", "ok"}, {"protocols", as_json(active)}});
  }
  return unhealthy({{"missing", as_json(missing)}, {"protocols", as_json(active)}},
                   "No active listener");
}

// ---- certificates ----

std::optional<std::chrono::hours> parse_span(const Call& call) {
  static constexpr std::pair<std::string_view, int> kUnits[] = {
      {"days", 1}, {"weeks", 7}, {"months", 30}, {"years", 365}};
  const std::string& count = call.name("within");
  int number = 0;
  const auto [end, error] = std::from_chars(count.data(), count.data() + count.size(), number);
  if (error != std::errc() || end != count.data() + count.size() || number < 0) return std::nullopt;
  constexpr int kMost = 1'000'000;
  for (const auto& [name, days] : kUnits) {
    if (call.name("unit") == name) {
      return std::chrono::hours(24) * days * std::min(number, kMost);
    }
  }
  return std::nullopt;
}

Reply check_certificates(Call& call) {
  const auto span = parse_span(call);
  if (!span) {
    return bad_request("Time unit not recognised. Supported units: days, weeks, months, years.");
  }
  json::array expiring;
  for (const ActiveListener& one : call.services.listeners()) {
    if (!one.certificate_expiry || *one.certificate_expiry > call.services.wall_time() + *span) {
      continue;
    }
    expiring.push_back(json::object{{"node", call.config().node_name},
                                    {"protocol", one.protocol},
                                    {"port", one.port},
                                    {"interface", one.address}});
  }
  if (expiring.empty()) return healthy();
  return unhealthy({{"expired", std::move(expiring)}}, "Certificates expiring");
}

// ---- the rest ----

json::object described(const QueueRecord& queue) {
  return {{"readable_name", queue_text(queue.name, queue.vhost)},
          {"name", queue.name},
          {"virtual_host", queue.vhost},
          {"type", "rabbit_" + queue.type + "_queue"}};
}

template <typename Wanted>
json::array replicated_queues(const Call& call, Wanted&& wanted) {
  json::array queues;
  for (const auto& [vhost_name, vhost] : call.catalog().vhosts()) {
    for (const auto& [name, queue] : vhost->queues) {
      if (!queue->members.empty() && wanted(*queue)) queues.push_back(described(*queue->record));
    }
  }
  return queues;
}

// Queues that would have no majority without this node.
json::array critical_queues(const Call& call, const ClusterCopies& copies) {
  return replicated_queues(call, [&](const CatalogQueue& queue) {
    return std::ranges::any_of(call.catalog().nodes(), [&](const auto& node) {
      return node.second->name == call.config().node_name && copies.needs_node(queue, node.first);
    });
  });
}

// The check waits a moment for queues that are new or have a new leader.
Reply check_quorum(Call& call) {
  if (call.catalog().nodes().size() < 2) {
    return json_answer(json::object{{"status", "ok"}, {"reason", "single node cluster"}});
  }
  const auto is_well = [&call](const ClusterCopies& copies) {
    return critical_queues(call, copies).empty();
  };
  const auto judge = [&call](const ClusterCopies& copies) {
    json::array critical = critical_queues(call, copies);
    if (critical.empty()) return healthy();
    return unhealthy({{"queues", std::move(critical)}},
                     "There are quorum queues that would lose their quorum if the target node is "
                     "shut down");
  };
  return after_survey(call, std::chrono::milliseconds(300), is_well, judge);
}

Reply check_connection_limit(Call& call) {
  const auto limit = call.config().connection_max;
  const std::uint64_t open = call.services.connection_count();
  if (!limit || open < *limit) return healthy();
  return unhealthy({{"limit", *limit}, {"connections", open}},
                   "The node's connection limit is reached");
}

// In RabbitMQ's words.
Reply check_service(Call& call) {
  if (call.services.lets_clients_in()) return healthy();
  return unhealthy({}, "this rabbit node is not currently available to serve");
}

Reply check_ready(Call& call) {
  if (!call.services.lets_clients_in()) return check_service(call);
  if (!call.services.has_current_definitions()) {
    return unhealthy({}, "The node has not heard from a majority of its cluster for five seconds");
  }
  for (const ActiveListener& one : call.services.listeners()) {
    if (is_client_listener(one.protocol)) return check_connection_limit(call);
  }
  return unhealthy({}, "There is no listener for clients");
}

Reply check_cluster_size(Call& call) {
  if (has_target_cluster_size(call)) return healthy();
  return unhealthy({{"target_cluster_size", call.config().cluster.size_hint}},
                   "The cluster has not reached its target size");
}

// The definitions have come from the disk before the API is there.
Reply check_store(Call&) {
  return healthy();
}
Reply check_store_with_data(Call& call) {
  if (!call.directory.vhosts().empty()) return healthy();
  return unhealthy({}, "Metadata store has not yet been initialized: there is no virtual host");
}

Reply check_leaders(Call& call, const Vhost* vhost) {
  const auto pattern = Pattern::compile(call.name("pattern"));
  if (!pattern) return bad_request(json::string(pattern.error().message));
  json::array queues = replicated_queues(call, [&](const CatalogQueue& queue) {
    if (vhost && queue.record->vhost != vhost->record->name) return false;
    return leader_of(call, queue) == NodeNumber{} && pattern->matches(queue.record->name);
  });
  if (queues.empty()) return healthy();
  return unhealthy({{"queues", std::move(queues)}}, "There are quorum queues without a leader");
}
Reply check_leaders_of_all(Call& call) {
  return check_leaders(call, nullptr);
}
Reply check_leaders_of_vhost(Call& call) {
  return call.vhost() ? check_leaders(call, call.vhost()) : no_such_object();
}

// A node with a stalled shard fails every check, whichever one the operator's probe uses.
template <Handler check>
Reply unless_stalled(Call& call) {
  if (!call.services.is_stalled()) return check(call);
  return unhealthy({}, "A shard of this node has made no progress for five seconds");
}

}  // namespace

void add_health(RouteTable& table) {
  struct Check {
    std::string_view path;
    Handler handler;
    Need need = Need::kManagement;  // Probes of an orchestrator need no login, as in RabbitMQ.
  };
  static constexpr Check kChecks[] = {
      {"/api/health/checks/local-alarms", unless_stalled<check_local_alarms>},
      {"/api/health/checks/certificate-expiration/{within}/{unit}",
       unless_stalled<check_certificates>},
      {"/api/health/checks/port-listener/{port}", unless_stalled<check_port>},
      {"/api/health/checks/protocol-listener/{protocols}", unless_stalled<check_protocols>},
      {"/api/health/checks/virtual-hosts", unless_stalled<check_nothing>},
      {"/api/health/checks/node-is-quorum-critical", unless_stalled<check_quorum>},
      {"/api/health/checks/is-in-service", unless_stalled<check_service>, Need::kNothing},
      {"/api/health/checks/below-node-connection-limit", unless_stalled<check_connection_limit>,
       Need::kNothing},
      {"/api/health/checks/ready-to-serve-clients", unless_stalled<check_ready>, Need::kNothing},
      {"/api/health/checks/reached-target-cluster-size", unless_stalled<check_cluster_size>,
       Need::kNothing},
      {"/api/health/checks/metadata-store/initialized", unless_stalled<check_store>},
      {"/api/health/checks/metadata-store/initialized/with-data",
       unless_stalled<check_store_with_data>},
      {"/api/health/checks/quorum-queues-without-elected-leaders/all-vhosts/pattern/{pattern}",
       unless_stalled<check_leaders_of_all>},
      {"/api/health/checks/quorum-queues-without-elected-leaders/vhost/{vhost}/pattern/{pattern}",
       unless_stalled<check_leaders_of_vhost>},
      {"/api/healthchecks/node", unless_stalled<check_local_alarms>},
  };
  const Operation alarms = monitored(get(Need::kManagement, unless_stalled<check_alarms>));
  table.add("/api/health/checks/alarms", {at_all_nodes(alarms, alarms_request)});
  for (const Check& check : kChecks)
    table.add(check.path, {monitored(get(check.need, check.handler))});
}

}  // namespace coney::management
