#include <fmt/format.h>

#include "mgmt-ui/cli/command/user_lookup.h"
#include "mgmt-ui/cli/commands/commands.h"
#include "mgmt-ui/cli/commands/limit_actions.h"

namespace coney::cli::vhost_limits {

namespace json = boost::json;

namespace {

constexpr std::string_view kResource = "vhost-limits";
constexpr Option kClearOptions[] = {{"limit"}};
constexpr Option kListOptions[] = {{"global", 0, Option::Kind::kFlag}};

Outcome set(Context& context) {
  auto known = get_vhost(context, context.vhost());
  if (!known) return known.error();
  return set_limits(context, kResource, context.vhost(), context.argument(0));
}

Outcome clear(Context& context) {
  auto known = get_vhost(context, context.vhost());
  if (!known) return known.error();
  if (const auto limit = context.arguments.text("limit"))
    return clear_limits(context, kResource, context.vhost(), *limit);
  // Deleting the limits one by one would leave the vhost in the list of limits.
  auto removed =
      context.node.remove(api_path({"parameters", kResource, context.vhost(), "limits"}));
  if (!removed) return removed.error();
  return Done{};
}

std::optional<std::string> check_clear(const Arguments& arguments) {
  const auto limit = arguments.text("limit");
  if (!limit || limit == "max-connections" || limit == "max-queues" ||
      limit == "max-stored-bytes" || limit == "max-publish-rate")
    return std::nullopt;
  return "--limit must be max-connections, max-queues, max-stored-bytes or max-publish-rate";
}

Outcome list_all(Context& context) {
  auto rows = context.node.list("/api/vhost-limits");
  if (!rows) return rows.error();
  Table table{.columns = {"vhost", "limits"}, .rows = {}};
  for (json::object& row : *rows) {
    table.rows.push_back({{"vhost", row["vhost"]}, {"limits", json::serialize(row["value"])}});
  }
  return table;
}

Outcome list(Context& context) {
  if (context.arguments.has("global")) return list_all(context);
  auto known = get_vhost(context, context.vhost());
  if (!known) return known.error();
  auto limits = get_limits(context, kResource, context.vhost());
  if (!limits) return limits.error();
  const std::string text = limits->is_null() ? "{}" : json::serialize(*limits);
  return Document{json::object{{"node", node_name(context)}, {"value", text}, {"result", "ok"}},
                  text};
}

std::string announce_set(const Context& context) {
  return fmt::format("Setting vhost limits to \"{}\" for vhost \"{}\" ...", context.argument(0),
                     context.vhost());
}
std::string announce_clear(const Context& context) {
  return fmt::format("Clearing vhost \"{}\" limits ...", context.vhost());
}
std::string announce_list(const Context& context) {
  if (context.arguments.has("global")) return "Listing limits for all vhosts ...";
  return fmt::format("Listing limits for vhost \"{}\" ...", context.vhost());
}

constexpr Command kCommands[] = {
    {.name = "clear_vhost_limits",
     .usage = "[--vhost <vhost>] [--limit <name>]",
     .help = "Clears the limits of a virtual host, or one of them",
     .run = clear,
     .announce = announce_clear,
     .options = kClearOptions,
     .check = check_clear},
    {.name = "list_vhost_limits",
     .usage = "[--vhost <vhost>] [--global] [--no-table-headers]",
     .help = "Shows the limits of one virtual host or of all virtual hosts",
     .run = list,
     .announce = announce_list,
     .options = kListOptions},
    {.name = "set_vhost_limits",
     .usage = "[--vhost <vhost>] <definition>",
     .help = "Sets limits of a virtual host: {\"max-connections\": 10, \"max-queues\": 10, "
             "\"max-stored-bytes\": 1000000000, \"max-publish-rate\": 100}",
     .min_arguments = 1,
     .max_arguments = 1,
     .run = set,
     .announce = announce_set},
};

}  // namespace

}  // namespace coney::cli::vhost_limits

std::span<const coney::cli::Command> coney::cli::vhost_limit_commands() {
  return vhost_limits::kCommands;
}
