// The thresholds of findings, which are runtime parameters.
#include <fmt/format.h>

#include "broker/topology/threshold.h"
#include "mgmt-ui/cli/arguments/times.h"
#include "mgmt-ui/cli/command/user_lookup.h"
#include "mgmt-ui/cli/commands/commands.h"

namespace coney::cli::thresholds {

namespace json = boost::json;

namespace {

// Each option is a key of the parameter.
constexpr Option kOptions[] = {
    {"max-length"}, {"max-age"}, {"min-consumers"}, {"max-ack-pause"}, {"priority"}};

bool is_duration(const Option& option) {
  return option.name == "max-age" || option.name == "max-ack-pause";
}

std::optional<std::int64_t> value_of(const Option& option, const Arguments& arguments) {
  const std::string text = arguments.text_or(option.name, "");
  if (const auto number = to_integer(text)) return *number;
  return is_duration(option) ? parse_duration(text) : std::nullopt;
}

std::optional<std::string> check_options(const Arguments& arguments) {
  for (const Option& option : kOptions) {
    if (!arguments.has(option.name) || value_of(option, arguments)) continue;
    return fmt::format("--{} must {}", option.name,
                       is_duration(option) ? "look like 90s, 30m or 8h" : "be a whole number");
  }
  return std::nullopt;
}

std::string threshold_path(const Context& context) {
  return api_path({"parameters", kThresholdComponent, context.vhost(), context.argument(0)});
}

Outcome set_threshold(Context& context) {
  if (const auto known = get_vhost(context, context.vhost()); !known) return known.error();
  json::object value{{"pattern", context.argument(1)}};
  for (const Option& option : kOptions) {
    if (const auto number = value_of(option, context.arguments)) value[option.name] = *number;
  }
  const auto set = context.node.put(threshold_path(context), json::object{{"value", value}});
  if (!set) return set.error();
  return Done{};
}

Outcome clear_threshold(Context& context) {
  const auto removed = context.node.remove(threshold_path(context));
  if (!removed) return removed.error();
  if (!*removed) return error(ExitCode::kUnavailable, "The threshold does not exist");
  return Done{};
}

Outcome list_thresholds(Context& context) {
  if (const auto known = get_vhost(context, context.vhost()); !known) return known.error();
  const auto found =
      context.node.list(api_path({"parameters", kThresholdComponent, context.vhost()}));
  if (!found) return found.error();
  Table table{{"name", "pattern"}, {}};
  for (const Option& option : kOptions) table.columns.emplace_back(option.name);
  for (const json::object& parameter : *found) {
    const json::object* value = parameter.at("value").if_object();
    table.rows.emplace_back(value ? *value : json::object())["name"] = parameter.at("name");
  }
  return table;
}

constexpr Command kCommands[] = {
    {.name = "clear_threshold",
     .usage = "[--vhost <vhost>] <name>",
     .help = "Clears a threshold",
     .min_arguments = 1,
     .max_arguments = 1,
     .run = clear_threshold},
    {.name = "list_thresholds",
     .usage = "[--vhost <vhost>]",
     .help = "Lists the thresholds of a virtual host, with times in seconds",
     .run = list_thresholds},
    {.name = "set_threshold",
     .usage = "[--vhost <vhost>] <name> <pattern> [--max-length <messages>] [--max-age <duration>] "
              "[--min-consumers <number>] [--max-ack-pause <duration>] [--priority <number>]",
     .help = "Sets when the queues that match a pattern raise a finding",
     .min_arguments = 2,
     .max_arguments = 2,
     .run = set_threshold,
     .options = kOptions,
     .check = check_options},
};

}  // namespace

}  // namespace coney::cli::thresholds

std::span<const coney::cli::Command> coney::cli::threshold_commands() {
  return thresholds::kCommands;
}
