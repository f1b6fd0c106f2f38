// The stored history, the audit log and the findings.
#include <fmt/format.h>

#include "mgmt-ui/base/http/request.h"
#include "mgmt-ui/cli/arguments/times.h"
#include "mgmt-ui/cli/commands/commands.h"

namespace coney::cli::incidents {

namespace json = boost::json;

namespace {

constexpr Option kHistoryOptions[] = {
    {"since"}, {"until"}, {"points"}, {"marks", 0, Option::Kind::kFlag}};
// The last one is not for the export.
constexpr Option kAuditOptions[] = {
    {"since"}, {"until"},  {"kind"},   {"name"},
    {"by"},    {"action"}, {"search"}, {"no-routine", 0, Option::Kind::kFlag},
    {"limit"}};
constexpr Option kPastOptions[] = {{"since"}, {"until"}, {"name"}, {"limit"}};
constexpr Option kMuteOptions[] = {{"for"}, {"reason"}};

std::string period_query(const Arguments& arguments) {
  std::string query;
  if (const auto time = time_option(arguments, "since")) query += fmt::format("&from={}", *time);
  if (const auto time = time_option(arguments, "until")) query += fmt::format("&to={}", *time);
  return query;
}

Table timed_table(std::vector<std::string> columns, const json::value& rows) {
  Table table{std::move(columns), {}};
  for (const json::value& each : rows.as_array()) {
    json::object& row = table.rows.emplace_back(each.as_object());
    row["time"] = local_time(row.at("time").as_int64());
    if (json::value* details = row.if_contains("details")) *details = json::serialize(*details);
  }
  return table;
}

// ---- history ----

std::optional<std::string> check_history(const Arguments& arguments) {
  const std::string& kind = arguments.positional().front();
  const bool is_right = arguments.positional().size() == 2 ? kind == "queue" || kind == "node"
                                                           : kind == "vhost" || kind == "cluster";
  if (!is_right) return "specify queue <name>, node <name>, vhost or cluster";
  return check_period(arguments);
}

std::string history_path(const Context& context) {
  const std::string& kind = context.argument(0);
  if (kind == "queue")
    return api_path({"coney", "history", "queues", context.vhost(), context.argument(1)});
  if (kind == "node") return api_path({"coney", "history", "nodes", context.argument(1)});
  if (kind == "vhost") return api_path({"coney", "history", "vhosts", context.vhost()});
  return api_path({"coney", "history", "cluster"});
}

Outcome show_history(Context& context) {
  const Arguments& given = context.arguments;
  const auto found = context.node.get(history_path(context) + "?points=" +
                                      management::percent_encode(given.text_or("points", "150")) +
                                      period_query(given));
  if (!found) return found.error();
  if (given.has("marks"))
    return timed_table({"time", "kind", "name", "action", "node"}, found->at("marks"));
  Table table;
  for (const json::value& column : found->at("columns").as_array())
    table.columns.emplace_back(column.as_string());
  for (const json::value& point : found->at("points").as_array()) {
    json::object& row = table.rows.emplace_back();
    for (std::size_t n = 0; n != table.columns.size(); ++n) row[table.columns[n]] = point.at(n);
    for (const char* time : {"from", "to"}) row[time] = local_time(row[time].as_int64());
  }
  return table;
}

// ---- the audit log ----

std::string filtered(const std::string& path, const Arguments& given, const std::string& limit) {
  std::string target = path + "?limit=" + management::percent_encode(limit) + period_query(given);
  for (const std::string_view name : {"vhost", "kind", "name", "by", "action", "search"}) {
    if (const auto value = given.text(name))
      target +=
          fmt::format("&{}={}", name == "by" ? "user" : name, management::percent_encode(*value));
  }
  return given.has("no-routine") ? target + "&routine=false" : target;
}

Outcome list_audit(Context& context) {
  const auto found = context.node.get(
      filtered("/api/coney/audit", context.arguments, context.arguments.text_or("limit", "100")));
  if (!found) return found.error();
  return timed_table({"time", "user", "action", "kind", "vhost", "name", "related", "reason",
                      "route", "address", "client", "node", "details"},
                     found->at("entries"));
}

Outcome export_audit(Context& context) {
  const std::string target =
      filtered("/api/coney/audit", context.arguments, "2000") + "&format=csv";
  for (std::string cursor;;) {
    const auto page = context.node.get(target + cursor);
    if (!page) return page.error();
    if (!(context.output << std::string_view(page->at("csv").as_string())).flush())
      return error(ExitCode::kUnavailable, "cannot write the export");
    if (page->at("next").is_null()) return Done{};
    cursor = "&cursor=" + std::string(page->at("next").as_string());
  }
}

// ---- findings ----

Outcome list_findings(Context& context) {
  const auto found = context.node.get("/api/coney/findings");
  if (!found) return found.error();
  if (const json::value* settling = found->as_object().if_contains("settling");
      settling && *settling == true) {
    if (!context.arguments.quiet())
      context.progress << "A node has just left or started, so findings may be missing.\n";
  } else if (!found->at("complete").as_bool()) {
    context.progress << "Some checks have timed out, so findings may be missing.\n";
  }
  Table table{{"severity", "kind", "vhost", "name", "muted_until", "title", "reason", "fix"}, {}};
  for (const json::value& each : found->at("findings").as_array()) {
    if (context.arguments.has("vhost") && each.at("vhost").as_string() != context.vhost()) continue;
    json::object& row = table.rows.emplace_back(each.as_object());
    if (row.contains("muted"))
      row["muted_until"] = local_time(each.at("muted").at("until").as_int64());
  }
  return table;
}

Outcome list_past_findings(Context& context) {
  const Arguments& given = context.arguments;
  const auto found = context.node.get(
      filtered("/api/coney/findings/history", given, given.text_or("limit", "500")));
  if (!found) return found.error();
  if (!found->at("complete").as_bool())
    context.progress << "Some findings are not listed. Choose a shorter period.\n";
  Table table{{"began_at", "ended_at", "severity", "kind", "vhost", "name", "title", "reason"}, {}};
  for (const json::value& each : found->at("findings").as_array()) {
    json::object& row = table.rows.emplace_back(each.as_object());
    for (const char* time : {"began_at", "ended_at"})
      row[time] = each.at(time).is_null() ? "" : local_time(each.at(time).as_int64());
  }
  return table;
}

std::optional<std::string> check_mute(const Arguments& arguments) {
  if (parse_duration(arguments.text_or("for", ""))) return std::nullopt;
  return "--for must look like 30m, 8h or 7d";
}

Outcome set_mute(Context& context) {
  const Arguments& given = context.arguments;
  const auto done = context.node.post(
      "/api/coney/mutes",
      json::object{{"kind", context.argument(0)},
                   {"name", context.count() == 2 ? context.argument(1) : ""},
                   {"vhost", context.vhost()},
                   {"seconds", parse_duration(given.text_or("for", "")).value_or(0)},
                   {"reason", given.text_or("reason", "")}});
  if (!done) return done.error();
  return Done{};
}

constexpr Command kCommands[] = {
    {.name = "history",
     .usage = "[--vhost <vhost>] queue <name> | node <name> | vhost | cluster [--since <time>] "
              "[--until <time>] [--points <number>] [--marks]",
     .help = "Shows the stored history, or with --marks the restarts, alarms and changes in it",
     .min_arguments = 1,
     .max_arguments = 2,
     .run = show_history,
     .options = kHistoryOptions,
     .check = check_history},
    {.name = "list_audit",
     .usage = "[--vhost <vhost>] [--kind <kind>] [--name <name>] [--by <user>] [--action <action>] "
              "[--search <text>] [--since <time>] [--until <time>] [--no-routine] "
              "[--limit <number>]",
     .help = "Lists the newest entries of the audit log",
     .run = list_audit,
     .options = kAuditOptions,
     .check = check_period},
    {.name = "export_audit",
     .usage = "[--vhost <vhost>] [--kind <kind>] [--name <name>] [--by <user>] [--action <action>] "
              "[--search <text>] [--since <time>] [--until <time>] [--no-routine]",
     .help = "Prints all matching entries of the audit log as CSV",
     .run = export_audit,
     .options = std::span(kAuditOptions).first(8),
     .check = check_period,
     .timeout = 600},
    {.name = "list_findings",
     .usage = "[--vhost <vhost>]",
     .help = "Lists what needs attention, as the dashboard's page Now does",
     .run = list_findings},
    {.name = "list_past_findings",
     .usage =
         "[--vhost <vhost>] [--name <name>] [--since <time>] [--until <time>] [--limit <number>]",
     .help = "Lists the findings of a period, by default the last day, with their starts and ends",
     .run = list_past_findings,
     .options = kPastOptions,
     .check = check_period},
    {.name = "mute_finding",
     .usage = "[--vhost <vhost>] <kind> [<name>] --for <duration> [--reason <text>]",
     .help = "Mutes a finding and its alert for a time",
     .min_arguments = 1,
     .max_arguments = 2,
     .run = set_mute,
     .options = kMuteOptions,
     .check = check_mute},
    {.name = "unmute_finding",
     .usage = "[--vhost <vhost>] <kind> [<name>]",
     .help = "Ends the muting of a finding",
     .min_arguments = 1,
     .max_arguments = 2,
     .run = set_mute},
};

}  // namespace

}  // namespace coney::cli::incidents

std::span<const coney::cli::Command> coney::cli::incident_commands() {
  return incidents::kCommands;
}
