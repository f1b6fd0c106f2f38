// Shovels for many queues, for a move from RabbitMQ.
#include "broker/bridge/bridge_status.h"
#include "mgmt-ui/cli/commands/commands.h"

namespace coney::cli::move_in {

namespace json = boost::json;

namespace {

constexpr Option kOptions[] = {{"send-back", 0, Option::Kind::kFlag},
                               {"dry-run", 0, Option::Kind::kFlag}};

Outcome start_shovels(Context& context) {
  const json::object order{{"uri", context.argument(0)},
                           {"pattern", context.argument(1)},
                           {"send_back", context.arguments.has("send-back")},
                           {"dry_run", context.arguments.has("dry-run")}};
  const auto started = context.node.post(api_path({"coney", "move-in", context.vhost()}), order);
  if (!started) return started.error();
  Table table{{"queue"}, {}};
  for (const json::value& name : started->at("queues").as_array())
    table.rows.emplace_back()["queue"] = name;
  return table;
}

Outcome show_progress(Context& context) {
  auto rows = context.node.list(api_path({"shovels", context.vhost()}));
  if (!rows) return rows.error();
  std::erase_if(*rows, [](const json::object& row) {
    return !row.at("name").as_string().starts_with(kMoveShovelPrefix);
  });
  return Table{{"name", "state", "src_uri", "src_messages", "pending", "forwarded", "reason"},
               std::move(*rows)};
}

constexpr Command kCommands[] = {
    {.name = "move_in",
     .usage = "[--vhost <vhost>] <uri> <pattern> [--send-back] [--dry-run]",
     .help = "Starts a shovel from RabbitMQ for each queue whose name matches",
     .min_arguments = 2,
     .max_arguments = 2,
     .run = start_shovels,
     .options = kOptions},
    {.name = "move_in_status",
     .usage = "[--vhost <vhost>]",
     .help = "Shows these shovels, and how many messages are left at their sources",
     .run = show_progress},
};

}  // namespace

}  // namespace coney::cli::move_in

std::span<const coney::cli::Command> coney::cli::move_in_commands() {
  return move_in::kCommands;
}
