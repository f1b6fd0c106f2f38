#include <unistd.h>

#include <boost/json.hpp>

#include "broker/base/log/log.h"
#include "broker/config/known_plugins.h"
#include "broker/server/processors.h"
#include "mgmt-ui/base/body/json_body.h"
#include "mgmt-ui/http/listing/listing.h"
#include "mgmt-ui/http/routing/change_log.h"
#include "mgmt-ui/http/routing/forwarding.h"
#include "mgmt-ui/rabbitmq/resources/node_facts.h"
#include "mgmt-ui/rabbitmq/resources/object_statistics.h"
#include "mgmt-ui/rabbitmq/resources/resources.h"
#include "mgmt-ui/rabbitmq/resources/surveyed.h"
#include "mgmt-ui/views/health/node_views.h"
#include "mgmt-ui/views/stats/memory_parts.h"
#include "mgmt-ui/views/stats/message_stats.h"
#include "mgmt-ui/views/stats/statistics.h"

namespace coney::management {

namespace json = boost::json;

namespace {

constexpr int kMostThreads = 1'048'576;  // what Linux lets a process have

const Statistics& statistics(const Call& call) {
  return call.services.statistics();
}

Details node_details(const Call& call) {
  return {statistics(call).now() / 1000, sample_range(call.request, "node_stats"),
          statistics(call).clock_was_set()};
}

void put_facts(const Call& call, json::object& to) {
  const Config& config = call.config();
  json::array log_files;
  if (!config.log.file.empty()) log_files.push_back(json::string(config.log.file));
  if (config.log.console) log_files.push_back("<stdout>");
  put_fields(
      NodeProcessView{
          .name = config.node_name, .running = true, .os_pid = std::to_string(::getpid())},
      to);
  to["type"] = "disc";
  to["being_drained"] = !call.services.lets_clients_in();
  to["partitions"] = json::array();
  to["cluster_links"] = json::array();
  to["rates_mode"] = "basic";
  to["net_ticktime"] = call.config().cluster.net_ticktime.count();
  to["mem_calculation_strategy"] = "rss";
  to["processors"] = usable_processors();
  to["exchange_types"] = exchange_types();
  to["auth_mechanisms"] = auth_mechanisms(config);
  to["applications"] = json::array{{{"name", "rabbit"},
                                    {"description", "Coney " CONEY_VERSION},
                                    {"version", config.server_version}}};
  to["contexts"] = contexts(call, false);
  to["log_files"] = std::move(log_files);
  to["db_dir"] = config.data_dir;
  to["config_files"] = json::array(config.files.begin(), config.files.end());
  json::array plugins;
  for (const KnownPlugin& plugin : known_plugins()) {
    if (plugin_runs(plugin.name, config)) plugins.emplace_back(plugin.name);
  }
  to["enabled_plugins"] = std::move(plugins);
  to["ra_open_file_metrics"] = json::object{{"ra_log_wal", 0}, {"ra_log_segment_writer", 0}};
  put_versions(config, to);
}

void put_limits(const Call& call, json::object& to) {
  const NodeStats& stats = statistics(call).node();
  const NodeSample& node = stats.last();
  const NodeUsageView usage{.fd_used = stats.value(NodeStats::kFdUsed),
                            .fd_total = node.fd_total,
                            .mem_used = stats.value(NodeStats::kMemUsed),
                            .mem_limit = node.resources.memory_limit,
                            .disk_free = stats.value(NodeStats::kDiskFree),
                            .disk_free_limit = node.resources.disk_free_limit,
                            .mem_alarm = call.services.alarms().memory,
                            .disk_free_alarm = call.services.alarms().disk,
                            .system_time = call.services.wall_milliseconds()};
  put_fields(usage, to);
  to["sockets_total"] = node.fd_total;
  to["proc_total"] = kMostThreads;
  to["uptime"] = statistics(call).uptime();
  to["run_queue"] = node.run_queue;
}

// What RabbitMQ counts and there is nothing of here.
void put_nothing(const Details& details, json::object& to) {
  constexpr std::string_view kNames[] = {"gc_num",
                                         "gc_bytes_reclaimed",
                                         "io_seek_count",
                                         "io_reopen_count",
                                         "mnesia_ram_tx_count",
                                         "mnesia_disk_tx_count",
                                         "queue_index_read_count",
                                         "queue_index_write_count"};
  constexpr std::string_view kTimes[] = {"io_seek_avg_time"};
  for (std::string_view name : kNames) {
    to[name] = 0;
    to[std::string(name) + "_details"] = details.nothing();
  }
  for (std::string_view name : kTimes) {
    to[name] = 0.0;
    to[std::string(name) + "_details"] = details.nothing();
  }
  json::object lengths;
  for (std::string_view name :
       {"connection_closed", "channel_closed", "consumer_deleted", "exchange_deleted",
        "queue_deleted", "vhost_deleted", "node_node_deleted", "channel_consumer_deleted"}) {
    lengths[name] = 0;
  }
  to["metrics_gc_queue_length"] = std::move(lengths);
}

// Milliseconds that one call takes: since the start, and lately.
void put_io_times(const NodeStats& node, const Details& details, json::object& to) {
  struct Io {
    std::string_view name;
    NodeStats::Column count, time;
  };
  constexpr Io kIos[] = {{"io_read_avg_time", NodeStats::kIoReadCount, NodeStats::kIoReadTime},
                         {"io_write_avg_time", NodeStats::kIoWriteCount, NodeStats::kIoWriteTime},
                         {"io_sync_avg_time", NodeStats::kIoSyncCount, NodeStats::kIoSyncTime}};
  const auto average = [](double microseconds, double count) {
    return count == 0 ? 0.0 : microseconds / count / 1000;
  };
  for (const Io& io : kIos) {
    const std::size_t count = io.count, time = io.time;
    const double recent = average(details.rate(&node.history(), std::span(&time, 1)),
                                  details.rate(&node.history(), std::span(&count, 1)));
    to[io.name] = average(static_cast<double>(node.value(io.time)),
                          static_cast<double>(node.value(io.count)));
    to[std::string(io.name) + "_details"] = json::object{{"rate", recent}};
  }
}

void put_node_statistics(const Call& call, json::object& to) {
  const NodeStats& node = statistics(call).node();
  const Details details = node_details(call);
  for (std::size_t column = 0; column != NodeStats::kNamed; ++column) {
    const std::string name(NodeStats::kNames[column]);
    to[name] = node.value(static_cast<NodeStats::Column>(column));
    to[name + "_details"] = details.of(&node.history(), column);
  }
  constexpr std::pair<std::string_view, Column> kTotals[] = {
      {"msg_store_read_count", kDiskReads},
      {"msg_store_write_count", kDiskWrites},
      {"connection_created", kConnectionCreated},
      {"connection_closed", kConnectionClosed},
      {"channel_created", kChannelCreated},
      {"channel_closed", kChannelClosed},
      {"queue_declared", kQueueDeclared},
      {"queue_created", kQueueCreated},
      {"queue_deleted", kQueueDeleted}};
  put_io_times(node, details, to);
  const TotalStats& totals = statistics(call).own().node();
  for (const auto& [name, column] : kTotals) {
    to[name] = totals.totals[column];
    to[std::string(name) + "_details"] = details.of(&totals.history, column);
  }
  put_nothing(details, to);
}

// ---- memory ----

// What is known of it; the rest is other_system.
json::object memory_parts(const Call& call) {
  const MemoryParts known = memory_parts_of(statistics(call));
  json::object parts;
  for (std::string_view name : {"connection_readers",
                                "connection_writers",
                                "connection_channels",
                                "connection_other",
                                "stream_queue_procs",
                                "stream_queue_replica_reader_procs",
                                "stream_queue_coordinator_procs",
                                "quorum_queue_procs",
                                "quorum_queue_dlx_procs",
                                "queue_procs",
                                "plugins",
                                "metadata_store",
                                "other_proc",
                                "metrics",
                                "mgmt_db",
                                "quorum_ets",
                                "mnesia",
                                "metadata_store_ets",
                                "other_ets",
                                "binary",
                                "msg_index",
                                "code",
                                "atom"}) {
    parts[name] = 0;
  }
  parts["queue_procs"] = known.classic_queues;
  parts["quorum_queue_procs"] = known.quorum_queues;
  parts["stream_queue_procs"] = known.streams;
  parts["binary"] = known.messages;
  parts["plugins"] = known.retained;
  parts["mgmt_db"] = known.statistics;
  parts["other_system"] = known.other;
  parts["allocated_unused"] = 0;
  parts["reserved_unallocated"] = 0;
  return parts;
}

json::object memory_of(const Call& call) {
  json::object memory = memory_parts(call);
  const std::uint64_t used = statistics(call).node().last().resources.memory_used;
  memory["strategy"] = "rss";
  memory["total"] = json::object{{"erlang", used}, {"rss", used}, {"allocated", used}};
  return memory;
}

// Percent, rounded up.
json::object relative_memory_of(const Call& call) {
  json::object memory = memory_parts(call);
  const std::uint64_t used = statistics(call).node().last().resources.memory_used;
  for (auto& [name, value] : memory) {
    const std::uint64_t bytes = value.to_number<std::uint64_t>();
    value = used == 0 ? 0 : (bytes * 100 + used - 1) / used;
  }
  memory["total"] = 100;
  return memory;
}

// ---- answers ----

json::object node_row(const Call& call) {
  json::object row;
  put_facts(call, row);
  if (!without_statistics(call)) {
    put_limits(call, row);
    put_node_statistics(call, row);
  }
  return row;
}

bool is_this(const Call& call) {
  return call.name("node") == call.config().node_name;
}

// What is known of another node without its answer. nullopt: there is none of this name.
std::optional<json::object> other_node_row(const Call& call, std::string_view name) {
  const auto& nodes = call.catalog().nodes();
  const auto node =
      std::ranges::find_if(nodes, [name](const auto& each) { return each.second->name == name; });
  if (node == nodes.end()) return std::nullopt;
  json::object row = view_row(NodeProcessView{.name = node->second->name,
                                              .running = call.services.is_connected(node->first)});
  row["type"] = "disc";
  row["being_drained"] = node->second->drained;
  row["cluster_links"] = json::array();
  return row;
}

// Each node is asked for its whole row: this one sorts and chooses.
Reply list_nodes(Call& call) {
  if (call.is_passed_on) return json_answer(node_row(call));
  const NodeAnswers& answers = call.others;
  std::vector<json::object> rows;
  rows.push_back(node_row(call));
  for (const auto& [number, node] : call.catalog().nodes()) {
    if (node->name == call.config().node_name) continue;
    const auto told = answers.find(number);
    rows.push_back(told != answers.end() ? told->second.as_object()
                                         : *other_node_row(call, node->name));
  }
  std::ranges::sort(rows, {}, [](const json::object& row) { return row.at("name").as_string(); });
  return list(call.request, std::move(rows));
}

Reply show_silent_node(Call& call) {
  const auto row = other_node_row(call, call.name("node"));
  return row ? show(call.request, *row) : no_such_object();
}

Reply show_node(Call& call) {
  if (!is_this(call)) return no_such_object();
  json::object row = node_row(call);
  if (call.request.flag("memory")) row["memory"] = memory_of(call);
  return show(call.request, std::move(row));
}

Reply show_memory(Call& call) {
  if (!is_this(call)) return no_such_object();
  return show(call.request, {{"memory", memory_of(call)}});
}

Reply show_relative_memory(Call& call) {
  if (!is_this(call)) return no_such_object();
  return show(call.request, {{"memory", relative_memory_of(call)}});
}

// There are no tables of Erlang's.
Reply show_tables(Call& call) {
  if (!is_this(call)) return no_such_object();
  return show(call.request, {{"ets_tables_memory", json::object{{"total", 0}}}});
}

// A node that runs would go on as if nothing had happened.
std::optional<Answer> refusal_to_forget(const Call& call, const std::string& name) {
  const auto other = other_node(call, name);
  if (other && !call.services.is_connected(*other)) return std::nullopt;
  if (!other && name != call.config().node_name) {
    return error_answer(404, "not_found", "The node selected is not in the cluster.");
  }
  return error_answer(409, "wrong_state",
                      json::string("node " + name +
                                   " is running: stop it with 'rabbitmqctl "
                                   "stop_app' there before it can be removed"));
}

Reply with_losses_of(Call& call, const std::string& name,
                     const std::function<Reply(const QueueLosses&)>& reply) {
  if (auto refusal = refusal_to_forget(call, name)) return std::move(*refusal);
  return Later([&call, name, reply, node = *other_node(call, name)](const Respond& respond) {
    const auto go_on = [&call, name, reply, respond](const QueueLosses& losses) {
      if (auto refusal = refusal_to_forget(call, name)) return respond(std::move(*refusal));
      respond_with([&] { return reply(losses); }, respond);
    };
    ClusterCopies::survey_losses(call.services, call.catalog(), node, go_on);
  });
}

Reply show_forgetting(Call& call) {
  return with_losses_of(call, std::string(call.request.parameter("node").value_or("")),
                        losses_answer);
}

Reply forget_node(Call& call) {
  auto body = JsonBody::parse(call.request);
  if (!body) return body.error();
  const std::string name = body->text("node");
  const bool if_safe = body->flag("if_safe", false);
  if (body->faults().any()) return bad_request(body->faults());
  return with_losses_of(call, name, [&call, name, if_safe](const QueueLosses& losses) -> Reply {
    if (if_safe && !losses.empty()) return refusal_of_losses(losses);
    log::notice(log::Category::kDefault, "{} removes node {} from the cluster",
                who(call.caller, call.request.peer), name);
    return carry_out(call, RemoveNode{.name = name, .losses = losses}, without_content);
  });
}

}  // namespace

void add_nodes(RouteTable& table) {
  table.add("/api/coney/forget-node",
            {get(Need::kAdministrator, show_forgetting), post(Need::kAdministrator, forget_node)});
  table.add("/api/nodes", {at_all_nodes(get(Need::kMonitoring, list_nodes))});
  table.add("/api/nodes/{node}",
            {at_named_node(get(Need::kMonitoring, show_node), show_silent_node)});
  table.add("/api/nodes/{node}/memory", {at_named_node(get(Need::kMonitoring, show_memory))});
  table.add("/api/nodes/{node}/memory/relative",
            {at_named_node(get(Need::kMonitoring, show_relative_memory))});
  table.add("/api/nodes/{node}/memory/ets", {at_named_node(get(Need::kMonitoring, show_tables))});
}

}  // namespace coney::management
