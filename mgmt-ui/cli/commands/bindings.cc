#include <fmt/format.h>

#include "broker/model/exchange/topic_exchange.h"
#include "mgmt-ui/cli/command/listing.h"
#include "mgmt-ui/cli/command/node_report.h"
#include "mgmt-ui/cli/commands/commands.h"

namespace coney::cli::bindings {

namespace json = boost::json;

namespace {

json::value exchange(const json::object&) {
  return "exchange";
}

constexpr Column kColumns[] = {{"source_name", "source"},
                               {"source_kind", "source", exchange},
                               {"destination_name", "destination"},
                               {"destination_kind", "destination_type"},
                               {"routing_key"},
                               {"arguments"}};

Outcome list_bindings(Context& context) {
  return list_rows(context, {.path = api_path({"bindings", context.vhost()}),
                             .columns = kColumns,
                             .usual = {"source_name", "source_kind", "destination_name",
                                       "destination_kind", "routing_key", "arguments"}});
}

bool matches(std::string_view type, std::string_view binding_key, std::string_view routing_key) {
  if (type != "topic") return type == "fanout" || binding_key == routing_key;
  TopicExchange index;
  index.add(binding_key, {}, {});
  std::vector<DestinationIndex> reached;
  index.match(routing_key, {}, reached);
  return !reached.empty();
}

Outcome list_matching_bindings(Context& context) {
  const std::string name = context.argument(0).empty() ? "amq.default" : context.argument(0);
  const std::string path = api_path({"exchanges", context.vhost(), name});
  const auto source = context.node.get(path);
  if (!source) return source.error();
  const std::string type = text_at(source->as_object(), "type");
  if (type != "direct" && type != "fanout" && type != "topic")
    return error(ExitCode::kDataError, "the exchange must be of type direct, fanout or topic");
  auto rows = context.node.list(path + "/bindings/source");
  if (!rows) return rows.error();
  std::erase_if(*rows, [&](const json::object& row) {
    return !matches(type, text_at(row, "routing_key"), context.argument(1));
  });
  return Table{{"destination", "destination_type", "routing_key"}, std::move(*rows)};
}

std::optional<std::string> check_list(const Arguments& arguments) {
  return check_columns(arguments, kColumns);
}

std::string announce_list(const Context& context) {
  return fmt::format("Listing bindings for vhost {}...", context.vhost());
}

constexpr Command kCommands[] = {
    {.name = "list_bindings",
     .usage = "[--vhost <vhost>] [--no-table-headers] [<column> ...] [--timeout <timeout>]",
     .help = "Lists the bindings of a virtual host",
     .max_arguments = kAnyNumber,
     .run = list_bindings,
     .announce = announce_list,
     .check = check_list},
    {.name = "list_matching_bindings",
     .usage = "[--vhost <vhost>] <exchange> <routing_key>",
     .help = "Lists the bindings of an exchange that a routing key matches",
     .min_arguments = 2,
     .max_arguments = 2,
     .run = list_matching_bindings},
};

}  // namespace

}  // namespace coney::cli::bindings

std::span<const coney::cli::Command> coney::cli::binding_commands() {
  return bindings::kCommands;
}
