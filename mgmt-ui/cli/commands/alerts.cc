// The webhooks that get alerts.
#include <istream>

#include "mgmt-ui/cli/arguments/times.h"
#include "mgmt-ui/cli/command/http_action.h"
#include "mgmt-ui/cli/commands/commands.h"

namespace coney::cli::alert_targets {

namespace json = boost::json;

namespace {

constexpr Option kTargetOptions[] = {
    {"format"}, {"severity"}, {"authorization"}, {"dashboard-url"}};
constexpr HttpAction kClear{"DELETE", {"coney", "alert-targets", "{0}"}};

Outcome set_target(Context& context) {
  json::object settings;
  if (context.count() == 2) {
    std::string url = context.argument(1);
    if (url == "-") context.input >> url;
    settings["url"] = url;
  }
  for (std::string name : {"format", "severity", "authorization", "dashboard-url", "vhost"}) {
    const auto value = context.arguments.text(name);
    std::ranges::replace(name, '-', '_');
    if (value) settings[name] = *value;
  }
  const auto done =
      context.node.put(api_path({"coney", "alert-targets", context.argument(0)}), settings);
  if (!done) return done.error();
  return Done{};
}

Outcome list_targets(Context& context) {
  auto rows = context.node.list("/api/coney/alert-targets");
  if (!rows) return rows.error();
  for (json::object& row : *rows) {
    const json::value time = row["succeeded_at"];
    row["succeeded_at"] = time.is_int64() ? local_time(time.get_int64()) : "";
  }
  return Table{{"name", "format", "server", "severity", "vhost", "state", "waiting", "succeeded_at",
                "error"},
               std::move(*rows)};
}

Outcome test_target(Context& context) {
  const std::string& name = context.argument(0);
  const auto done =
      context.node.post(api_path({"coney", "alert-targets", name, "test"}), json::object());
  if (!done) return done.error();
  return Message{name + " has accepted the test alert."};
}

constexpr Command kCommands[] = {
    {.name = "set_alert_target",
     .usage = "<name> [<url> | -] [--format json|slack|alertmanager] [--severity warning|critical] "
              "[--vhost <vhost>] [--authorization <header>] [--dashboard-url <url>]",
     .help = "Sends alerts to a webhook. Without a URL it changes only the given settings",
     .min_arguments = 1,
     .max_arguments = 2,
     .run = set_target,
     .options = kTargetOptions,
     .takes_secrets = true},
    {.name = "list_alert_targets",
     .help = "Lists the webhooks that get alerts, and whether the alerts arrive",
     .run = list_targets},
    {.name = "test_alert_target",
     .usage = "<name>",
     .help = "Sends a test alert to a webhook, and fails unless the webhook accepts it",
     .min_arguments = 1,
     .max_arguments = 1,
     .run = test_target},
    {.name = "clear_alert_target",
     .usage = "<name>",
     .help = "Stops sending alerts to a webhook",
     .min_arguments = 1,
     .max_arguments = 1,
     .run = run_http<kClear>},
};

}  // namespace

}  // namespace coney::cli::alert_targets

std::span<const coney::cli::Command> coney::cli::alert_commands() {
  return alert_targets::kCommands;
}
