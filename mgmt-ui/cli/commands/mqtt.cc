// Coney's own commands for MQTT's sessions and retained messages.
#include <fmt/format.h>

#include "mgmt-ui/base/http/request.h"
#include "mgmt-ui/cli/command/listing.h"
#include "mgmt-ui/cli/command/node_report.h"
#include "mgmt-ui/cli/command/user_lookup.h"
#include "mgmt-ui/cli/commands/commands.h"

namespace coney::cli::mqtt_state {

namespace json = boost::json;

namespace {

constexpr Column kClientColumns[] = {{"client_id"},
                                     {"state"},
                                     {"node"},
                                     {"session_expiry"},
                                     {"will_topic"},
                                     {"conn_name", "connection.name"},
                                     {"user", "connection.user"},
                                     {"protocol", "connection.protocol"},
                                     {"subscription_count"},
                                     {"messages_ready"},
                                     {"messages_unacknowledged"},
                                     {"messages_dropped"}};

Outcome list_clients(Context& context) {
  return list_rows(context,
                   {.path = api_path({"coney", "mqtt", "clients", context.vhost()}),
                    .columns = kClientColumns,
                    .usual = {"client_id", "state", "subscription_count", "messages_ready"}});
}

std::string messages_path(const Context& context) {
  return api_path({"coney", "mqtt", "retained", context.vhost(), "messages"}) +
         "?filter=" + management::percent_encode(context.count() == 0 ? "#" : context.argument(0));
}

Outcome list_retained(Context& context) {
  Table table{{"topic", "qos", "payload_bytes", "payload_encoding", "payload"}, {}};
  for (std::string from;;) {
    const auto page = context.node.find(messages_path(context) + "&truncate=200" + from);
    if (!page) return page.error();
    if (!page->is_object()) return unknown_vhost(context.vhost());
    for (const json::value& message : page->at("messages").as_array()) {
      json::object& row = table.rows.emplace_back();
      for (const std::string& column : table.columns) row[column] = message.at(column);
    }
    if (page->at("next").is_null()) return table;
    from = "&from=" + management::percent_encode(page->at("next").as_string());
  }
}

Outcome delete_retained(Context& context) {
  const auto counts = context.node.remove_all(messages_path(context));
  if (!counts) return counts.error();
  if (!counts->is_object()) return unknown_vhost(context.vhost());
  std::string text =
      fmt::format("Deleted {} retained messages", number_at(counts->get_object(), "deleted"));
  if (const std::uint64_t refused = number_at(counts->get_object(), "refused"); refused != 0)
    text += fmt::format(", and left {} to whose topics the user may not publish", refused);
  return Document{*counts, std::move(text)};
}

constexpr Command kCommands[] = {
    {.name = "list_mqtt_clients",
     .usage = "[--vhost <vhost>] [--no-table-headers] [<column> ...]",
     .help = "Lists the MQTT sessions of a virtual host, online or not",
     .max_arguments = kAnyNumber,
     .run = list_clients,
     .announce =
         [](const Context& context) {
           return fmt::format("Listing MQTT clients in vhost {} ...", context.vhost());
         },
     .check = [](const Arguments& arguments) { return check_columns(arguments, kClientColumns); }},
    {.name = "list_retained_messages",
     .usage = "[--vhost <vhost>] [<topic filter>]",
     .help = "Lists the first 200 bytes of the retained messages that match a filter, by default #",
     .max_arguments = 1,
     .run = list_retained},
    {.name = "delete_retained_messages",
     .usage = "[--vhost <vhost>] <topic filter>",
     .help = "Deletes the retained messages of a topic, or of all topics that match a filter",
     .min_arguments = 1,
     .max_arguments = 1,
     .run = delete_retained},
};

}  // namespace

}  // namespace coney::cli::mqtt_state

std::span<const coney::cli::Command> coney::cli::mqtt_commands() {
  return mqtt_state::kCommands;
}
