#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cmath>

#include "mgmt-ui/cli/command/columns.h"
#include "mgmt-ui/cli/command/node_report.h"
#include "mgmt-ui/cli/command/wait_report.h"
#include "mgmt-ui/cli/commands/commands.h"

namespace coney::cli::status {

namespace json = boost::json;

namespace {

constexpr Option kUnitOption[] = {{"unit"}};

struct MemoryPart {
  std::string name;
  std::uint64_t bytes;
  double percent;
};

// The parts of the memory, the greatest first.
std::vector<MemoryPart> memory_parts(const json::object& memory) {
  const double total = static_cast<double>(number_at(memory, "total.rss"));
  std::vector<MemoryPart> parts;
  for (const auto& [name, value] : memory) {
    if (name == "total" || name == "strategy") continue;
    const auto bytes = number_at(memory, name);
    const double percent =
        total == 0 ? 0 : std::round(static_cast<double>(bytes) / total * 1e4) / 100;
    parts.push_back({std::string(name), bytes, percent});
  }
  std::ranges::stable_sort(parts, std::greater(), &MemoryPart::bytes);
  return parts;
}

std::string decimal(double value) {
  const std::string text = fmt::format("{}", value);
  return text.find('.') == text.npos ? text + ".0" : text;
}

std::string unit_of(const Context& context) {
  return context.arguments.text_or("unit", "gb");
}

std::string amount(const Context& context, std::uint64_t bytes) {
  return in_unit(bytes, unit_of(context)).value_or("");
}

std::string list_text(const json::value& list) {
  std::string text;
  if (!list.is_array()) return text;
  for (const json::value& item : list.get_array()) {
    if (item.is_string()) text.append(" * ").append(std::string(item.get_string())).append("\n");
  }
  return text;
}

std::string section(std::string_view title, std::string_view body) {
  return fmt::format("{}\n\n{}\n", title, body);
}

std::string lines(const std::vector<std::string>& texts) {
  if (texts.empty()) return "(none)\n";
  return fmt::format("{}\n", fmt::join(texts, "\n"));
}

// Everything that status tells, got in one go.
struct Facts {
  json::object node;  // of /api/nodes
  json::object self;  // of /api/coney/node
  std::vector<json::object> listeners;
  std::uint64_t connections = 0, queues = 0, vhosts = 0;
};

Result<Facts> get_facts(Context& context) {
  Facts facts;
  auto row = get_node_row(context, true);
  if (!row) return row.error();
  facts.node = std::move(*row);
  auto self = context.node.get("/api/coney/node");
  if (!self) return self.error();
  facts.self = self->as_object();
  auto listeners = get_listeners(context);
  if (!listeners) return listeners.error();
  facts.listeners = std::move(*listeners);
  auto overview = context.node.get("/api/overview?columns=object_totals");
  if (!overview) return overview.error();
  auto departure = context.node.get(api_path({"coney", "nodes", node_name(context), "departure"}));
  if (!departure) return departure.error();
  facts.connections = number_at(departure->as_object(), "connections");  // of this node
  facts.queues = number_at(overview->as_object(), "object_totals.queues");
  auto vhosts = context.node.list("/api/vhosts?columns=name");
  if (!vhosts) return vhosts.error();
  facts.vhosts = vhosts->size();
  return facts;
}

std::string runtime_text(const Facts& facts) {
  return fmt::format(
      "OS PID: {}\nOS: Linux\nUptime (seconds): {}\nIs under maintenance?: {}\n"
      "RabbitMQ version: {}\nProduct name: {}\nProduct version: {}\nNode name: {}\n"
      "Crypto library: {}\nScheduler run queue: {}\n",
      text_at(facts.node, "os_pid"), number_at(facts.node, "uptime") / 1000,
      field_at(facts.node, "being_drained") == json::value(true),
      text_at(facts.self, "rabbitmq_version"), text_at(facts.self, "product_name"),
      text_at(facts.self, "product_version"), text_at(facts.node, "name"),
      text_at(facts.node, "crypto_lib_version"), number_at(facts.node, "run_queue"));
}

std::string watermark_text(const Context& context, const Facts& facts) {
  const std::uint64_t limit = number_at(facts.node, "mem_limit");
  const json::value setting = field_at(facts.self, "memory_high_watermark");
  const double relative = setting.is_object() && setting.get_object().contains("relative")
                              ? setting.at("relative").to_number<double>()
                              : 0;
  if (relative == 0) return amount(context, limit);
  return fmt::format("{} of available memory, computed to: {}", decimal(relative),
                     amount(context, limit));
}

std::string memory_text(const Context& context, const Facts& facts) {
  const json::value memory = field_at(facts.node, "memory");
  if (!memory.is_object()) return "(unknown)\n";
  std::string text = fmt::format(
      "Total memory used: {}\nCalculation strategy: rss\nMemory high watermark setting: {}\n\n",
      amount(context, number_at(facts.node, "memory.total.rss")), watermark_text(context, facts));
  for (const MemoryPart& part : memory_parts(memory.get_object())) {
    text += fmt::format("{}: {} ({} %)\n", part.name, amount(context, part.bytes),
                        decimal(part.percent));
  }
  return text;
}

std::string status_text(const Context& context, const Facts& facts) {
  std::string text = section("Runtime", runtime_text(facts));
  text += section("Plugins", fmt::format("Enabled plugins:\n\n{}",
                                         list_text(field_at(facts.node, "enabled_plugins"))));
  text += section("Data directory",
                  fmt::format("Node data directory: {}\n", text_at(facts.node, "db_dir")));
  text += section("Config files", list_text(field_at(facts.self, "config_files")));
  text += section("Log file(s)", list_text(field_at(facts.node, "log_files")));
  text += section("Alarms", lines(alarm_texts({&facts.node, 1})));
  text += section("Tags", "(none)\n");
  text += section("Memory", memory_text(context, facts));
  text += section("Free Disk Space",
                  fmt::format("Low free disk space watermark: {}\nFree disk space: {}\n",
                              amount(context, number_at(facts.node, "disk_free_limit")),
                              amount(context, number_at(facts.node, "disk_free"))));
  text += section("Totals",
                  fmt::format("Connection count: {}\nQueue count: {}\nVirtual host count: {}\n",
                              facts.connections, facts.queues, facts.vhosts));
  std::vector<std::string> listeners;
  for (const json::object& each : facts.listeners) listeners.push_back(listener_line(each));
  text += section("Listeners", lines(listeners));
  text.pop_back();
  return text;
}

json::object status_json(const Facts& facts) {
  const json::object& node = facts.node;
  return {{"memory", field_at(node, "memory")},
          {"pid", to_integer(text_at(node, "os_pid")).value_or(0)},
          {"processes",
           {{"used", number_at(node, "proc_used")}, {"limit", number_at(node, "proc_total")}}},
          {"run_queue", number_at(node, "run_queue")},
          {"os", "Linux"},
          {"net_ticktime", number_at(node, "net_ticktime")},
          {"config_files", field_at(facts.self, "config_files")},
          {"alarms", alarms_json({&node, 1})},
          {"tags", json::array()},
          {"listeners", to_array(facts.listeners)},
          {"product_name", text_at(facts.self, "product_name")},
          {"product_version", text_at(facts.self, "product_version")},
          {"erlang_version", text_at(node, "erlang_full_version")},
          {"rabbitmq_version", text_at(facts.self, "rabbitmq_version")},
          {"uptime", number_at(node, "uptime") / 1000},
          {"is_under_maintenance", field_at(node, "being_drained")},
          {"crypto_lib_version", text_at(node, "crypto_lib_version")},
          {"active_plugins", field_at(node, "enabled_plugins")},
          {"data_directory", text_at(node, "db_dir")},
          {"log_files", field_at(node, "log_files")},
          {"vm_memory_calculation_strategy", "rss"},
          {"vm_memory_high_watermark_setting", field_at(facts.self, "memory_high_watermark")},
          {"vm_memory_high_watermark_limit", number_at(node, "mem_limit")},
          {"disk_free_limit", number_at(node, "disk_free_limit")},
          {"disk_free", number_at(node, "disk_free")},
          {"totals",
           {{"connection_count", facts.connections},
            {"queue_count", facts.queues},
            {"virtual_host_count", facts.vhosts}}}};
}

Outcome status(Context& context) {
  if (const auto wait = get_wait(context)) return waiting_status(*wait);
  auto facts = get_facts(context);
  if (!facts) return facts.error();
  return Document{status_json(*facts), status_text(context, *facts)};
}

Outcome memory_breakdown(Context& context) {
  auto row = get_node_row(context, true);
  if (!row) return row.error();
  const json::value memory = field_at(*row, "memory");
  if (!memory.is_object())
    return error(ExitCode::kUnavailable, "the node did not report its memory use");
  json::object parts;
  std::string text;
  for (const MemoryPart& part : memory_parts(memory.get_object())) {
    parts[part.name] = json::object{{"bytes", part.bytes}, {"percentage", part.percent}};
    text += fmt::format("{}: {} ({}%)\n", part.name, amount(context, part.bytes),
                        decimal(part.percent));
  }
  return Document{std::move(parts), std::move(text)};
}

std::optional<std::string> check_unit(const Arguments& arguments) {
  const std::string unit = arguments.text_or("unit", "gb");
  if (in_unit(0, unit)) return std::nullopt;
  return fmt::format("unit '{}' is not supported; use bytes, mb, gb or tb", unit);
}

// ---- cluster ----

struct Cluster {
  std::string name;
  std::vector<std::string> nodes;
  std::vector<json::object> running, listeners, flags;
};

Result<Cluster> get_cluster(Context& context) {
  Cluster cluster;
  auto nodes = get_node_rows(context, Of::kCluster);
  if (!nodes) return nodes.error();
  for (const json::object& node : *nodes) {
    cluster.nodes.push_back(text_at(node, "name"));
    if (field_at(node, "running") == true) cluster.running.push_back(node);
  }
  auto name = context.node.get("/api/cluster-name");
  if (!name) return name.error();
  cluster.name = text_at(name->as_object(), "name");
  auto listeners = get_listeners(context, Of::kCluster);
  if (!listeners) return listeners.error();
  cluster.listeners = std::move(*listeners);
  auto flags = context.node.list("/api/feature-flags");
  if (!flags) return flags.error();
  cluster.flags = std::move(*flags);
  return cluster;
}

std::string_view maintenance_of(const json::object& node) {
  return field_at(node, "being_drained") == true ? "marked for maintenance"
                                                 : "not under maintenance";
}

// "Coney 0.1.0"
std::string product_of(const json::object& node) {
  const json::value applications = field_at(node, "applications");
  if (!applications.is_array() || applications.get_array().empty()) return "no answer";
  return text_at(applications.at(0).as_object(), "description");
}

std::string cluster_text(const Cluster& cluster) {
  std::uint64_t all_cores = 0;
  std::string running, versions, cores, maintenance;
  for (const json::object& node : cluster.running) {
    const std::string name = text_at(node, "name");
    all_cores += number_at(node, "processors");
    running += name + "\n";
    versions += fmt::format("{}: RabbitMQ {} ({})\n", name, text_at(node, "rabbitmq_version"),
                            product_of(node));
    cores +=
        fmt::format("Node: {}, available CPU cores: {}\n", name, number_at(node, "processors"));
    maintenance += fmt::format("Node: {}, status: {}\n", name, maintenance_of(node));
  }
  std::string text = section(
      "Basics", fmt::format("Cluster name: {}\nTotal CPU cores available cluster-wide: {}\n",
                            cluster.name, all_cores));
  text += section("Cluster Tags", "(none)\n");
  text += section("Disk Nodes", lines(cluster.nodes));
  text += section("Running Nodes", running);
  text += section("Versions", versions);
  text += section("CPU Cores", cores);
  text += section("Maintenance status", maintenance);
  text += section("Alarms", lines(alarm_texts(cluster.running)));
  text += section("Network Partitions", "(none)\n");
  std::vector<std::string> listeners, flags;
  for (const json::object& each : cluster.listeners) {
    std::string line = listener_line(each);
    line[0] = 'i';
    listeners.push_back(fmt::format("Node: {}, {}", text_at(each, "node"), line));
  }
  for (const json::object& flag : cluster.flags) {
    flags.push_back(
        fmt::format("Flag: {}, state: {}", text_at(flag, "name"), text_at(flag, "state")));
  }
  text += section("Listeners", lines(listeners)) + section("Feature flags", lines(flags));
  text.pop_back();
  return text;
}

json::object cluster_json(const Cluster& cluster) {
  json::array running;
  json::object listeners, cores, versions, maintenance;
  for (const json::object& node : cluster.running) {
    const std::string name = text_at(node, "name");
    running.emplace_back(name);
    json::array& own = listeners[name].emplace_array();
    for (const json::object& listener : cluster.listeners) {
      if (text_at(listener, "node") == name) own.push_back(listener);
    }
    cores[name] = number_at(node, "processors");
    versions[name] = json::object{{"erlang_version", text_at(node, "erlang_version")},
                                  {"rabbitmq_name", "RabbitMQ"},
                                  {"rabbitmq_version", text_at(node, "rabbitmq_version")}};
    maintenance[name] = maintenance_of(node);
  }
  return {{"alarms", alarms_json(cluster.running)},
          {"cluster_tags", json::array()},
          {"listeners", std::move(listeners)},
          {"cpu_cores", std::move(cores)},
          {"cluster_name", cluster.name},
          {"disk_nodes", json::array(cluster.nodes.begin(), cluster.nodes.end())},
          {"running_nodes", std::move(running)},
          {"versions", std::move(versions)},
          {"partitions", json::object()},
          {"maintenance_status", std::move(maintenance)},
          {"feature_flags", to_array(cluster.flags)}};
}

Outcome cluster_status(Context& context) {
  if (const auto wait = get_wait(context)) return waiting_cluster_status(*wait);
  auto cluster = get_cluster(context);
  if (!cluster) return cluster.error();
  return Document{cluster_json(*cluster), cluster_text(*cluster)};
}

std::string announce_status(const Context& context) {
  return fmt::format("Status of node {} ...", node_name(context));
}
std::string announce_cluster(const Context& context) {
  return fmt::format("Cluster status of node {} ...", node_name(context));
}
std::string announce_memory(const Context& context) {
  return fmt::format("Reporting memory breakdown on node {}...", node_name(context));
}

constexpr Command kCommands[] = {
    {.name = "cluster_status",
     .usage = "[--timeout <timeout>]",
     .help = "Shows the nodes of the cluster and details of this node",
     .run = cluster_status,
     .announce = announce_cluster},
    {.name = "memory_breakdown",
     .usage = "[--unit <unit>] [--timeout <timeout>]",
     .help = "Shows what the node uses memory for",
     .run = memory_breakdown,
     .announce = announce_memory,
     .options = kUnitOption,
     .check = check_unit},
    {.name = "status",
     .usage = "[--unit <unit>] [--timeout <timeout>]",
     .help = "Shows the state of the node",
     .run = status,
     .announce = announce_status,
     .options = kUnitOption,
     .check = check_unit},
};

}  // namespace

}  // namespace coney::cli::status

std::span<const coney::cli::Command> coney::cli::status_commands() {
  return status::kCommands;
}
