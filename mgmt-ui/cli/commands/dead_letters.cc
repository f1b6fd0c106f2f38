// Dead letters by origin, reason and time, and their way back.
#include <fmt/format.h>

#include "mgmt-ui/cli/arguments/times.h"
#include "mgmt-ui/cli/command/json_argument.h"
#include "mgmt-ui/cli/command/replay_run.h"
#include "mgmt-ui/cli/commands/commands.h"

namespace coney::cli::dead_letters {

namespace json = boost::json;

namespace {

constexpr Option kGroupOptions[] = {{"period"}};
constexpr Option kReplayOptions[] = {{"origin"},
                                     {"reason"},
                                     {"since"},
                                     {"until"},
                                     {"groups"},
                                     {"rate"},
                                     {"dry-run", 0, Option::Kind::kFlag},
                                     {"no-wait", 0, Option::Kind::kFlag}};

std::string path_of(const Context& context, std::string_view last) {
  return api_path({"coney", "queues", context.vhost(), context.argument(0), last});
}

std::optional<std::string> check_groups(const Arguments& arguments) {
  if (parse_duration(arguments.text_or("period", "1h"))) return std::nullopt;
  return "--period must look like 10m, 1h or 1d";
}

Outcome list_groups(Context& context) {
  const std::string target =
      fmt::format("{}?scan=100000&period={}", path_of(context, "dead-letters"),
                  *parse_duration(context.arguments.text_or("period", "1h")));
  std::map<std::string, json::object> groups;
  for (std::string cursor;;) {
    const auto page = context.node.get(target + cursor);
    if (!page) return page.error();
    for (const json::value& group : page->at("groups").as_array()) {
      const auto [known, is_new] = groups.try_emplace(
          json::serialize(json::array{group.at("origin"), group.at("reason"), group.at("from")}),
          group.as_object());
      if (!is_new) known->second["messages"].as_int64() += group.at("messages").as_int64();
    }
    if (page->at("next").is_null()) break;
    cursor = "&from=" + std::string(page->at("next").as_string());
  }
  Table table{{"origin", "reason", "from", "messages", "obstacle", "sample"}, {}};
  for (const auto& [key, group] : groups) {
    json::object& row = table.rows.emplace_back(group);
    row["from"] = group.at("from") == 0 ? "" : local_time(group.at("from").as_int64());
    row["sample"] = group.at("samples").at(0).at("payload");
  }
  return table;
}

std::optional<std::string> check_replay(const Arguments& given) {
  const auto groups = given.text("groups");
  if (!groups) return check_period(given);
  for (const char* name : {"origin", "reason", "since", "until"}) {
    if (given.has(name)) return fmt::format("--groups excludes --{}", name);
  }
  const auto list = parse_json_argument(*groups);
  if (list && list->is_array()) return std::nullopt;
  return "--groups must be a JSON array, as in the HTTP API";
}

json::object order_of(const Arguments& given) {
  json::object group, order{{"dry_run", given.has("dry-run")}};
  for (const char* name : {"origin", "reason"}) {
    if (const auto value = given.text(name)) group[name] = *value;
  }
  if (const auto time = time_option(given, "since")) group["from"] = *time;
  if (const auto time = time_option(given, "until")) group["to"] = *time;
  order["groups"].emplace_array().push_back(group);
  if (const auto groups = given.text("groups")) order["groups"] = *parse_json_argument(*groups);
  if (const auto rate = given.text("rate")) order["rate"] = *rate;
  return order;
}

Outcome replay(Context& context) {
  return run_replay(context, path_of(context, "replays"), order_of(context.arguments));
}

Outcome list_replays(Context& context) {
  auto rows = context.node.list(path_of(context, "replays"));
  if (!rows) return rows.error();
  for (json::object& row : *rows) row["started_at"] = local_time(row["started_at"].as_int64());
  return Table{
      {"started_at", "user", "node", "state", "stopped", "dry_run", "moved", "total", "staying"},
      std::move(*rows)};
}

Outcome cancel_replay(Context& context) {
  const auto cancelled = context.node.post(path_of(context, "replays") + "/cancel", json::object());
  if (!cancelled) return cancelled.error();
  return Document{*cancelled, cancelled->as_array().empty()
                                  ? "No reachable node runs a replay from this queue"
                                  : "The replay is cancelled"};
}

constexpr Command of_queue(std::string_view name, std::string_view help, Outcome (*run)(Context&)) {
  return {.name = name,
          .usage = "[--vhost <vhost>] <queue>",
          .help = help,
          .min_arguments = 1,
          .max_arguments = 1,
          .run = run};
}

constexpr Command kCommands[] = {
    {.name = "list_dead_letters",
     .usage = "[--vhost <vhost>] <queue> [--period <duration>]",
     .help = "Groups the dead letters in a queue by origin, reason and time",
     .min_arguments = 1,
     .max_arguments = 1,
     .run = list_groups,
     .options = kGroupOptions,
     .check = check_groups,
     .timeout = 600},
    of_queue("list_replays", "Shows the progress of the replays from a queue", list_replays),
    {.name = "replay_dead_letters",
     .usage = "[--vhost <vhost>] <queue> [--origin <queue>] [--reason <reason>] [--since <time>] "
              "[--until <time>] [--groups <json>] "
              "[--rate <messages a second>] [--dry-run] [--no-wait]",
     .help = "Sends dead letters back to the queues that they came from",
     .min_arguments = 1,
     .max_arguments = 1,
     .run = replay,
     .options = kReplayOptions,
     .check = check_replay,
     .timeout = 86'400},
    of_queue("cancel_replay", "Cancels the replay from a queue", cancel_replay),
};

}  // namespace

}  // namespace coney::cli::dead_letters

std::span<const coney::cli::Command> coney::cli::dead_letter_commands() {
  return dead_letters::kCommands;
}
