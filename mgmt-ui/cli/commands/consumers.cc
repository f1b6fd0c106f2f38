#include <fmt/format.h>

#include "mgmt-ui/cli/command/listing.h"
#include "mgmt-ui/cli/command/node_report.h"
#include "mgmt-ui/cli/command/pid.h"
#include "mgmt-ui/cli/commands/commands.h"

namespace coney::cli::consumers {

namespace json = boost::json;

namespace {

constexpr Column kColumns[] = {{"queue_name", "queue.name"},
                               {"channel_pid", "channel_details.name"},
                               {"consumer_tag"},
                               {"ack_required"},
                               {"prefetch_count"},
                               {"active"},
                               {"activity_status"},
                               {"arguments"},
                               {"consumer_timeout"}};

Outcome list_consumers(Context& context) {
  return list_rows(context,
                   {.path = api_path({"consumers", context.vhost()}),
                    .columns = kColumns,
                    .usual = {"queue_name", "channel_pid", "consumer_tag", "ack_required",
                              "prefetch_count", "active", "arguments"},
                    .extra_fields = "channel_details.node,channel_details.connection_name",
                    .integer = "signedint"},
                   [](json::object& row) {
                     const std::string node = text_at(row, "channel_details.node");
                     json::value name = field_at(row, "channel_details.name");
                     // A client of MQTT or of the stream protocol has no channel.
                     if (name == "") name = field_at(row, "channel_details.connection_name");
                     if (!name.is_string()) return;
                     row["channel_details"] =
                         json::object{{"name", pid_of(node, std::string_view(name.get_string()))}};
                   });
}

std::optional<std::string> check_list(const Arguments& arguments) {
  return check_columns(arguments, kColumns);
}

std::string announce_list(const Context& context) {
  return fmt::format("Listing consumers in vhost {} ...", context.vhost());
}

constexpr Command kCommands[] = {
    {.name = "list_consumers",
     .usage = "[--vhost <vhost>] [--no-table-headers] [<column> ...] [--timeout <timeout>]",
     .help = "Lists the consumers of a virtual host",
     .max_arguments = kAnyNumber,
     .run = list_consumers,
     .announce = announce_list,
     .check = check_list},
};

}  // namespace

}  // namespace coney::cli::consumers

std::span<const coney::cli::Command> coney::cli::consumer_commands() {
  return consumers::kCommands;
}
