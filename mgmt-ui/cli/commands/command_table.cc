#include "mgmt-ui/cli/commands/command_table.h"

#include "mgmt-ui/cli/commands/commands.h"

namespace coney::cli {
namespace {

constexpr double kSimilar = 0.8;

std::vector<bool> matched(std::string_view one, std::string_view other, std::string& common) {
  const std::size_t longer = std::max(one.size(), other.size());
  const std::size_t reach = longer < 2 ? 0 : longer / 2 - 1;
  std::vector<bool> taken(other.size());
  for (std::size_t i = 0; i < one.size(); ++i) {
    const std::size_t from = i > reach ? i - reach : 0;
    const std::size_t to = std::min(i + reach + 1, other.size());
    for (std::size_t j = from; j < to; ++j) {
      if (taken[j] || one[i] != other[j]) continue;
      taken[j] = true;
      common += one[i];
      break;
    }
  }
  return taken;
}

}  // namespace

std::vector<CommandGroup> command_groups(std::string_view program) {
  if (program == kPluginsProgram) {
    return {{"Help", help_commands()},
            {"Plugins", plugin_commands()},
            {"Changing plugins", plugin_change_commands()}};
  }
  return {
      {"Help", help_commands()},
      {"Nodes", node_commands()},
      {"Start and stop", stopping_commands()},
      {"Cluster", clustering_commands()},
      {"Maintenance", maintenance_commands()},
      {"Backups", backup_commands()},
      {"Scheduled backups", backup_schedule_commands()},
      {"Disaster recovery", recovery_commands()},
      {"Log", node_log_commands()},
      {"Reading the log", log_tail_commands()},
      {"Node limits", node_limit_commands()},
      {"Erlang", eval_commands()},
      {"State", status_commands()},
      {"Node information", fact_commands()},
      {"Feature flags", feature_flag_commands()},
      {"Checks", check_commands()},
      {"Users", user_commands()},
      {"Logins", login_commands()},
      {"Alerts", alert_commands()},
      {"History, audit log and findings", incident_commands()},
      {"Failed messages", failed_message_commands()},
      {"Thresholds of findings", threshold_commands()},
      {"Dead letters", dead_letter_commands()},
      {"Watching messages", watch_commands()},
      {"Moving a whole broker", whole_move_commands()},
      {"Moving from RabbitMQ", move_in_commands()},
      {"Access control", permission_commands()},
      {"Topic permissions", topic_permission_commands()},
      {"Virtual hosts", vhost_commands()},
      {"Virtual host limits", vhost_limit_commands()},
      {"User limits", user_limit_commands()},
      {"Queues", queue_commands()},
      {"Queue replicas", replica_commands()},
      {"Mirrors", mirror_commands()},
      {"Messages", peek_commands()},
      {"Searching", search_commands()},
      {"Browsing, publishing and pausing", message_commands()},
      {"Declaring", declaring_commands()},
      {"Moving messages", move_commands()},
      {"Shovels and federation", bridge_commands()},
      {"Exchanges", exchange_commands()},
      {"Bindings", binding_commands()},
      {"Connections", connection_commands()},
      {"MQTT and STOMP connections", protocol_connection_commands()},
      {"MQTT sessions and retained messages", mqtt_commands()},
      {"Super streams", super_stream_commands()},
      {"Clients of the stream protocol", stream_client_commands()},
      {"Stored offsets of streams", stream_offset_commands()},
      {"Channels", channel_commands()},
      {"Consumers", consumer_commands()},
      {"Definitions", definition_commands()},
      {"Policies", policy_commands()},
      {"Operator policies", operator_policy_commands()},
      {"Runtime parameters", parameter_commands()},
      {"Global parameters", global_parameter_commands()},
  };
}

const Command* find_command(std::string_view program, std::string_view name) {
  for (const CommandGroup& group : command_groups(program)) {
    for (const Command& command : group.commands) {
      if (command.name == name) return &command;
    }
  }
  return nullptr;
}

std::string_view similar_command(std::string_view program, std::string_view name) {
  std::string_view best;
  double best_similarity = kSimilar;
  for (const CommandGroup& group : command_groups(program)) {
    for (const Command& command : group.commands) {
      const double value = similarity(name, command.name);
      if (value <= best_similarity) continue;
      best_similarity = value;
      best = command.name;
    }
  }
  return best;
}

double similarity(std::string_view one, std::string_view other) {
  std::string common;
  const std::vector<bool> taken = matched(one, other, common);
  if (common.empty()) return one.empty() && other.empty() ? 1 : 0;
  std::size_t out_of_order = 0, at = 0;
  for (std::size_t j = 0; j < other.size(); ++j) {
    if (taken[j] && other[j] != common[at++]) ++out_of_order;
  }
  const auto m = static_cast<double>(common.size());
  const double transpositions = static_cast<double>(out_of_order) / 2;
  return (m / static_cast<double>(one.size()) + m / static_cast<double>(other.size()) +
          (m - transpositions) / m) /
         3;
}

}  // namespace coney::cli
