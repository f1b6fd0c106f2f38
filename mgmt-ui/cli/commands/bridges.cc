#include <fmt/format.h>

#include "mgmt-ui/cli/command/listing.h"
#include "mgmt-ui/cli/commands/commands.h"

// Shovels and federation links, of all nodes.

namespace coney::cli::bridges {

namespace json = boost::json;

namespace {

struct Field {
  const char* column;
  const char* of_api = column;
  bool is_optional = false;  // The column is shown only if some row has the field.
};

Outcome status_table(Context& context, const std::string& path,
                     std::initializer_list<Field> fields) {
  auto rows = context.node.list(path);
  if (!rows) return rows.error();
  Table table;
  table.rows.resize(rows->size());
  for (const Field& field : fields) {
    const auto has_it = [&field](const json::object& row) { return row.contains(field.of_api); };
    if (field.is_optional && std::ranges::none_of(*rows, has_it)) continue;
    table.columns.emplace_back(field.column);
    auto shown = table.rows.begin();
    for (const json::object& row : *rows)
      (*shown++)[field.column] = has_it(row) ? row.at(field.of_api) : "";
  }
  return table;
}

Outcome shovel_status(Context& context) {
  return status_table(context, "/api/shovels",
                      {{"name"},
                       {"type"},
                       {"state"},
                       {"source", "src_uri"},
                       {"destination", "dest_uri"},
                       {"vhost"},
                       {"last_changed", "timestamp"},
                       {"termination_reason", "reason"},
                       {"source_protocol", "src_protocol"},
                       {"source_queue", "src_queue"},
                       {"source_exchange", "src_exchange"},
                       {"source_exchange_key", "src_exchange_key"},
                       {"destination_protocol", "dest_protocol"},
                       {"destination_queue", "dest_queue"},
                       {"destination_exchange", "dest_exchange"},
                       {"destination_exchange_key", "dest_exchange_key"},
                       {"pending"},
                       {"remaining"},
                       {"remaining_unacked"},
                       {"forwarded"},
                       {"node"},
                       {"source_address", "src_address", true},
                       {"destination_address", "dest_address", true}});
}

Outcome federation_status(Context& context) {
  return status_table(context,
                      context.arguments.has("only-down") ? "/api/federation-links/state/down"
                                                         : "/api/federation-links",
                      {{"id"},
                       {"type"},
                       {"status"},
                       {"vhost"},
                       {"exchange"},
                       {"queue"},
                       {"upstream"},
                       {"upstream_exchange"},
                       {"upstream_queue"},
                       {"uri"},
                       {"last_changed", "timestamp"},
                       {"error"},
                       {"node"}});
}

std::string shovel_path(const Context& context) {
  return api_path({"shovels", "vhost", context.vhost(), context.argument(0)});
}

Outcome remove_at_shovel(Context& context, const std::string& path) {
  const auto found = context.node.remove(path);
  if (!found) return found.error();
  if (*found) return Done{};
  return error(ExitCode::kUnavailable,
               fmt::format("Shovel with the given name was not found on the target node '{}' and / "
                           "or virtual host '{}'",
                           node_name(context), context.vhost()));
}

Outcome delete_shovel(Context& context) {
  if (!context.arguments.has("force")) return remove_at_shovel(context, shovel_path(context));
  return remove_at_shovel(context,
                          api_path({"parameters", "shovel", context.vhost(), context.argument(0)}));
}

Outcome restart_link(Context& context) {
  auto links = context.node.list("/api/federation-links");
  if (!links) return links.error();
  for (json::object& link : *links) {
    if (link["id"] != json::string(context.argument(0)) || !link["vhost"].is_string() ||
        !link["node"].is_string())
      continue;
    const auto found =
        context.node.remove(api_path({"federation-links", "vhost", link["vhost"].get_string(),
                                      context.argument(0), link["node"].get_string(), "restart"}));
    if (!found) return found.error();
    if (*found) return Done{};
  }
  return error(ExitCode::kUnavailable, "Link with the given ID was not found");
}

constexpr Option kOnlyDown[] = {{"only-down", 0, Option::Kind::kFlag}};
constexpr Option kForce[] = {{"force", 0, Option::Kind::kFlag}};

constexpr Command kCommands[] = {
    {.name = "shovel_status",
     .help = "Shows the status of each shovel",
     .run = shovel_status,
     .announce =
         [](const Context& context) { return "Shovel status on node " + node_name(context); }},
    {.name = "restart_shovel",
     .usage = "[--vhost <vhost>] <name>",
     .help = "Restarts a dynamic shovel",
     .min_arguments = 1,
     .max_arguments = 1,
     .run =
         [](Context& context) {
           return remove_at_shovel(context, shovel_path(context) + "/restart");
         },
     .announce =
         [](const Context& context) {
           return fmt::format("Restarting dynamic Shovel {} in virtual host {} on node {}",
                              context.argument(0), context.vhost(), node_name(context));
         }},
    {.name = "delete_shovel",
     .usage = "[--vhost <vhost>] [--force] <name>",
     .help = "Deletes a dynamic shovel",
     .min_arguments = 1,
     .max_arguments = 1,
     .run = delete_shovel,
     .announce =
         [](const Context& context) {
           return fmt::format("Deleting shovel {} in vhost {}", context.argument(0),
                              context.vhost());
         },
     .options = kForce},
    {.name = "federation_status",
     .usage = "[--only-down]",
     .help = "Shows the status of each federation link",
     .run = federation_status,
     .announce =
         [](const Context& context) {
           return "Listing federation links on node " + node_name(context) + "...";
         },
     .options = kOnlyDown},
    {.name = "restart_federation_link",
     .usage = "<link_id>",
     .help = "Restarts a federation link",
     .min_arguments = 1,
     .max_arguments = 1,
     .run = restart_link,
     .announce =
         [](const Context& context) {
           return fmt::format("Restarting federation link {} on node {}", context.argument(0),
                              node_name(context));
         }},
};

}  // namespace

}  // namespace coney::cli::bridges

std::span<const coney::cli::Command> coney::cli::bridge_commands() {
  return bridges::kCommands;
}
