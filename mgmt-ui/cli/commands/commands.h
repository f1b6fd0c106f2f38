#pragma once
// The commands, one file for each noun. A new noun is a file, a line here and one in
// command_table.cc.

#include <span>

#include "mgmt-ui/cli/command/command.h"

namespace coney::cli {

std::span<const Command> help_commands();
std::span<const Command> node_commands();
std::span<const Command> clustering_commands();
std::span<const Command> maintenance_commands();
std::span<const Command> recovery_commands();
std::span<const Command> stopping_commands();
std::span<const Command> node_log_commands();
std::span<const Command> log_tail_commands();
std::span<const Command> node_limit_commands();
std::span<const Command> eval_commands();
std::span<const Command> status_commands();
std::span<const Command> fact_commands();
std::span<const Command> feature_flag_commands();
std::span<const Command> plugin_commands();
std::span<const Command> plugin_change_commands();
std::span<const Command> check_commands();
std::span<const Command> user_commands();
std::span<const Command> login_commands();
std::span<const Command> incident_commands();
std::span<const Command> dead_letter_commands();
std::span<const Command> move_in_commands();
std::span<const Command> whole_move_commands();
std::span<const Command> permission_commands();
std::span<const Command> topic_permission_commands();
std::span<const Command> vhost_commands();
std::span<const Command> policy_commands();
std::span<const Command> operator_policy_commands();
std::span<const Command> parameter_commands();
std::span<const Command> global_parameter_commands();
std::span<const Command> vhost_limit_commands();
std::span<const Command> user_limit_commands();
std::span<const Command> queue_commands();
std::span<const Command> replica_commands();
std::span<const Command> mirror_commands();
std::span<const Command> peek_commands();
std::span<const Command> message_commands();
std::span<const Command> declaring_commands();
std::span<const Command> move_commands();
std::span<const Command> bridge_commands();
std::span<const Command> exchange_commands();
std::span<const Command> binding_commands();
std::span<const Command> connection_commands();
std::span<const Command> protocol_connection_commands();
std::span<const Command> mqtt_commands();
std::span<const Command> super_stream_commands();
std::span<const Command> stream_client_commands();
std::span<const Command> stream_offset_commands();
std::span<const Command> channel_commands();
std::span<const Command> consumer_commands();
std::span<const Command> definition_commands();
std::span<const Command> backup_commands();
std::span<const Command> backup_schedule_commands();
std::span<const Command> threshold_commands();
std::span<const Command> alert_commands();
std::span<const Command> failed_message_commands();
std::span<const Command> search_commands();
std::span<const Command> watch_commands();

}  // namespace coney::cli
