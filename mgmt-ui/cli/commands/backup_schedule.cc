#include <fmt/format.h>

#include "mgmt-ui/cli/arguments/times.h"
#include "mgmt-ui/cli/commands/commands.h"
#include "mgmt-ui/features/backup/run.h"
#include "mgmt-ui/features/findings/words.h"

namespace coney::cli::backup_schedule {
namespace {

namespace json = boost::json;
using management::findings::duration;
using management::findings::Row;

constexpr const char* kBackupsPath = "/api/coney/backups";
constexpr const char* kSchedulePath = "/api/coney/backups/schedule";

// Reads "02:30" as seconds.
std::optional<std::int64_t> time_of_day(std::string_view text) {
  if (text.size() != 5 || text[2] != ':') return std::nullopt;
  const auto hour = to_integer(text.substr(0, 2)), minute = to_integer(text.substr(3));
  if (!hour || !minute || *hour < 0 || *hour > 23 || *minute < 0 || *minute > 59)
    return std::nullopt;
  return 3600 * *hour + 60 * *minute;
}

std::optional<std::int64_t> whole_number(std::string_view text) {
  return to_integer(text);
}

struct Setting {
  std::string_view option, field, example;
  std::optional<std::int64_t> (*read)(std::string_view);
};
constexpr Setting kSettings[] = {{"every", "interval", "30m, 6h or 1d", parse_duration},
                                 {"at", "offset", "02:30", time_of_day},
                                 {"keep", "keep", "7", whole_number},
                                 {"max-age", "max_age", "36h or 2d", parse_duration}};
constexpr Option kScheduleOptions[] = {{"every"}, {"at"}, {"keep"}, {"max-age"}};

Outcome set_schedule(Context& context) {
  json::object schedule{{"directory", context.argument(0)}};
  for (const Setting& setting : kSettings) {
    const auto text = context.arguments.text(setting.option);
    if (!text) continue;
    const auto value = setting.read(*text);
    if (!value)
      return error(ExitCode::kUsage,
                   fmt::format("--{} must look like {}", setting.option, setting.example));
    schedule[setting.field] = *value;
  }
  if (const auto done = context.node.put(kSchedulePath, schedule); !done) return done.error();
  return Message{"The first backup begins now. 'coneyctl backup_status' shows its result."};
}

Outcome clear_schedule(Context& context) {
  if (const auto done = context.node.remove(kSchedulePath); !done) return done.error();
  return Done{};
}

Outcome start(Context& context) {
  const auto started = context.node.post(kBackupsPath, json::object());
  if (!started) return started.error();
  return Message{Row(*started)["node"].text() +
                 " has begun a backup. 'coneyctl backup_status' shows its result."};
}

std::string run_text(Row row) {
  if (!row.exists()) return "none";
  const management::backup::Run run = management::backup::run_of(row);
  std::string text =
      fmt::format("{}, {} {}, to {}", local_time(run.started),
                  run.is_of_cluster ? "the cluster, by" : "the node", run.node, run.directory);
  if (row["deleted"].is(true)) text += " (deleted by retention)";
  if (!run.error.empty()) text += "\n    " + run.error;
  for (const std::string& gap : run.gaps) text += "\n    " + gap;
  return text;
}

std::string schedule_text(Row status) {
  const Row schedule = status["schedule"];
  if (status["schedule_error"].exists()) return "invalid: " + status["schedule_error"].text();
  if (!schedule.exists()) return "none";
  return fmt::format("every {} to {}, keeping {}\nNext backup: {}",
                     duration(1000 * schedule["interval"].number()), schedule["directory"].text(),
                     schedule["keep"].number(),
                     local_time(static_cast<std::int64_t>(status["next"].number())));
}

Outcome show_status(Context& context) {
  const auto answer = context.node.get(kBackupsPath);
  if (!answer) return answer.error();
  const Row status(*answer);
  std::string text = fmt::format(
      "Schedule: {}\nRunning: {}\nLast complete backup of the cluster: {}", schedule_text(status),
      run_text(status["running"]), run_text(status["last_complete"]));
  if (!status["runs"].items().empty()) text += "\nLatest backups:";
  for (const Row& run : status["runs"].items())
    text += fmt::format("\n  {}: {}", run["result"].text(), run_text(run));
  return Document{*answer, text};
}

constexpr Command kCommands[] = {
    {.name = "set_backup_schedule",
     .usage = "<directory> [--every <duration>] [--at <HH:MM in UTC>] [--keep <count>] [--max-age "
              "<duration>]",
     .help = "Has one node back up the cluster into its directory regularly, by default daily, "
             "keeping 7",
     .min_arguments = 1,
     .max_arguments = 1,
     .run = set_schedule,
     .options = kScheduleOptions},
    {.name = "clear_backup_schedule",
     .usage = "",
     .help = "Ends the scheduled backups, and deletes none",
     .run = clear_schedule},
    {.name = "start_backup",
     .usage = "",
     .help = "Has the node begin a backup of the schedule now",
     .run = start},
    {.name = "backup_status",
     .usage = "",
     .help = "Shows the backup schedule and the results of the latest backups",
     .run = show_status},
};

}  // namespace
}  // namespace coney::cli::backup_schedule

std::span<const coney::cli::Command> coney::cli::backup_schedule_commands() {
  return backup_schedule::kCommands;
}
