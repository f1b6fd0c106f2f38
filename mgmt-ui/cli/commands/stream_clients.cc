// The commands of RabbitMQ's stream plugin that list its clients and their groups.
#include <fmt/format.h>

#include <set>

#include "mgmt-ui/cli/command/erlang_arguments.h"
#include "mgmt-ui/cli/command/listing.h"
#include "mgmt-ui/cli/command/node_report.h"
#include "mgmt-ui/cli/command/pid.h"
#include "mgmt-ui/cli/command/stream_actions.h"
#include "mgmt-ui/cli/command/user_lookup.h"
#include "mgmt-ui/cli/commands/commands.h"
#include "mgmt-ui/cli/erlang/term.h"

namespace coney::cli::stream_clients {

namespace json = boost::json;

namespace {

using Rows = std::vector<json::object>;

json::value own_pid(const json::object& row) {
  return json::string(pid_of(text_at(row, "node"), text_at(row, "name")));
}

json::value connection_pid(const json::object& row) {
  return json::string(
      pid_of(text_at(row, "connection_details.node"), text_at(row, "connection_details.name")));
}

json::value member_count(const json::object& group) {
  return group.at("members").as_array().size();
}

json::value member_state(const json::object& member) {
  const std::string state = text_at(member, "state");
  return json::string(state == "silent" ? "waiting (silent)" : state + " (connected)");
}

constexpr Column kConnectionColumns[] = {{"conn_name", "name"},
                                         {"pid", "", own_pid},
                                         {"node"},
                                         {"port"},
                                         {"peer_port"},
                                         {"host"},
                                         {"peer_cert_issuer"},
                                         {"peer_cert_subject"},
                                         {"peer_cert_serial_number"},
                                         {"peer_cert_validity"},
                                         {"peer_host"},
                                         {"user"},
                                         {"vhost"},
                                         {"subscriptions"},
                                         {"ssl"},
                                         {"ssl_cipher"},
                                         {"ssl_hash"},
                                         {"ssl_key_exchange"},
                                         {"ssl_protocol"},
                                         {"connection_state", "state"},
                                         {"auth_mechanism"},
                                         {"heartbeat", "timeout"},
                                         {"frame_max"},
                                         {"client_properties"},
                                         {"connected_at"}};
constexpr Column kConsumerColumns[] = {{"connection_pid", "", connection_pid},
                                       {"node", "connection_details.node"},
                                       {"subscription_id"},
                                       {"stream", "queue.name"},
                                       {"messages_consumed", "consumed"},
                                       {"offset"},
                                       {"offset_lag"},
                                       {"credits"},
                                       {"active"},
                                       {"activity_status"},
                                       {"properties"}};
constexpr Column kPublisherColumns[] = {{"connection_pid", "", connection_pid},
                                        {"node", "connection_details.node"},
                                        {"publisher_id"},
                                        {"stream", "queue.name"},
                                        {"reference"},
                                        {"messages_published", "published"},
                                        {"messages_confirmed", "confirmed"},
                                        {"messages_errored", "errored"}};
constexpr Column kGroupColumns[] = {
    {"stream"}, {"reference", "name"}, {"partition_index"}, {"consumers", "", member_count}};
constexpr Column kMemberColumns[] = {{"subscription_id"},
                                     {"connection_name", "connection_details.name"},
                                     {"state", "", member_state}};

Table framed_table(const Context& context, std::span<const Column> all,
                   std::initializer_list<std::string_view> usual, const Rows& rows) {
  std::vector<const Column*> columns = chosen_columns(context.arguments, all, usual);
  if (context.arguments.has("verbose")) {
    columns.clear();
    for (const Column& column : all) columns.push_back(&column);
  }
  Table table = make_table(columns, rows);
  table.framed = true;
  return table;
}

Rows rows_of(const json::value& list) {
  Rows rows;
  for (const json::value& row : list.as_array()) rows.push_back(row.as_object());
  return rows;
}

Result<Rows> in_vhost(Context& context, std::string_view kind) {
  const auto found = context.node.find(api_path({"stream", kind, context.vhost()}));
  if (!found) return found.error();
  if (!found->is_array()) return unknown_vhost(context.vhost());
  return rows_of(*found);
}

// As in RabbitMQ, the list has the connections of all vhosts.
Outcome list_connections(Context& context) {
  auto rows = context.node.list("/api/stream/connections");
  if (!rows) return rows.error();
  for (json::object& row : *rows) {
    for (auto& field : row) {
      if (field.value().is_null()) field.value() = "";
    }
    if (in_json(context)) row["client_properties"] = typed_arguments(row["client_properties"]);
  }
  return framed_table(context, kConnectionColumns, {"node", "conn_name"}, *rows);
}

std::string erlang_map_of(const json::object& properties) {
  Term map{.kind = Term::Kind::kMap};
  for (const auto& [key, value] : properties)
    map.elements.push_back(tuple({binary(key), binary(value.as_string())}));
  std::ranges::sort(map.elements, {}, [](const Term& pair) { return pair.elements[0].text; });
  return to_text(map);
}

Outcome list_consumers(Context& context) {
  auto rows = in_vhost(context, "consumers");
  if (!rows) return rows.error();
  for (json::object& row : *rows) {
    if (!in_json(context)) row["properties"] = erlang_map_of(row["properties"].as_object());
  }
  return framed_table(context, kConsumerColumns,
                      {"subscription_id", "stream", "messages_consumed", "offset", "offset_lag",
                       "credits", "active", "activity_status", "properties"},
                      *rows);
}

Outcome list_publishers(Context& context) {
  const auto rows = in_vhost(context, "publishers");
  if (!rows) return rows.error();
  return framed_table(context, kPublisherColumns,
                      {"publisher_id", "stream", "reference", "messages_published",
                       "messages_confirmed", "messages_errored"},
                      *rows);
}

// A stream that does not exist has no groups.
Result<Rows> groups_of(Context& context, const std::string& stream) {
  const auto found = context.node.find(stream_path(context.vhost(), stream, {"groups"}));
  if (!found) return found.error();
  Rows groups = found->is_array() ? rows_of(*found) : Rows();
  for (json::object& group : groups) group["stream"] = stream;
  return groups;
}

Outcome list_groups(Context& context) {
  const auto consumers = in_vhost(context, "consumers");
  if (!consumers) return consumers.error();
  std::set<std::string> streams;
  for (const json::object& row : *consumers) {
    if (text_at(row, "activity_status") != "up") streams.insert(text_at(row, "queue.name"));
  }
  Rows rows;
  for (const std::string& stream : streams) {
    const auto groups = groups_of(context, stream);
    if (!groups) return groups.error();
    rows.insert(rows.end(), groups->begin(), groups->end());
  }
  return framed_table(context, kGroupColumns,
                      {"stream", "reference", "partition_index", "consumers"}, rows);
}

Result<json::object> named_group(Context& context) {
  const auto groups = groups_of(context, context.arguments.text_or("stream", ""));
  if (!groups) return groups.error();
  for (const json::object& group : *groups) {
    if (text_at(group, "name") == context.arguments.text("reference")) return group;
  }
  return error(ExitCode::kUnavailable, "The group does not exist");
}

Outcome list_members(Context& context) {
  const auto group = named_group(context);
  if (!group) return group.error();
  return framed_table(context, kMemberColumns, {"subscription_id", "connection_name", "state"},
                      rows_of(group->at("members")));
}

Outcome activate(Context& context) {
  const auto group = named_group(context);
  if (!group) return group.error();
  const auto done = context.node.post(stream_path(context.vhost(), text_at(*group, "stream"),
                                                  {"groups", text_at(*group, "name"), "activate"}),
                                      json::object());
  if (!done) return done.error();
  return Message{"OK"};
}

template <const auto& kColumns>
std::optional<std::string> check_list(const Arguments& arguments) {
  return check_columns(arguments, kColumns);
}

std::optional<std::string> check_members(const Arguments& arguments) {
  const auto wrong = check_stream_and_reference(arguments);
  return wrong ? wrong : check_columns(arguments, kMemberColumns);
}

constexpr Option kListOptions[] = {{"verbose", 'V', Option::Kind::kFlag}};
constexpr Option kGroupOptions[] = {{"stream"}, {"reference"}};
constexpr Option kMemberOptions[] = {{"stream"}, {"reference"}, kListOptions[0]};
constexpr std::string_view kUsage = "[--vhost <vhost>] [--verbose] [<column> ...]";

constexpr Command kCommands[] = {
    {.name = "activate_stream_consumer",
     .usage = "--stream <stream> --reference <reference> [--vhost <vhost>]",
     .help = "Makes a group of consumers stop waiting for a hand-over, and activates a consumer",
     .run = activate,
     .announce =
         [](const Context&) { return std::string("Activating a consumer in the group ..."); },
     .options = kGroupOptions,
     .check = check_stream_and_reference},
    {.name = "list_stream_connections",
     .usage = "[--verbose] [<column> ...]",
     .help = "Lists the connections of the stream protocol",
     .max_arguments = kAnyNumber,
     .run = list_connections,
     .announce = [](const Context&) { return std::string("Listing stream connections ..."); },
     .options = kListOptions,
     .check = check_list<kConnectionColumns>},
    {.name = "list_stream_consumer_groups",
     .usage = kUsage,
     .help = "Lists the groups of single active consumers in a virtual host",
     .max_arguments = kAnyNumber,
     .run = list_groups,
     .announce = [](const Context&) { return std::string("Listing stream consumer groups ..."); },
     .options = kListOptions,
     .check = check_list<kGroupColumns>},
    {.name = "list_stream_consumers",
     .usage = kUsage,
     .help = "Lists the consumers of the stream protocol in a virtual host",
     .max_arguments = kAnyNumber,
     .run = list_consumers,
     .announce = [](const Context&) { return std::string("Listing stream consumers ..."); },
     .options = kListOptions,
     .check = check_list<kConsumerColumns>},
    {.name = "list_stream_group_consumers",
     .usage = "--stream <stream> --reference <reference> [--vhost <vhost>] [<column> ...]",
     .help = "Lists the members of a group of single active consumers",
     .max_arguments = kAnyNumber,
     .run = list_members,
     .announce = [](const Context&) { return std::string("Listing group consumers ..."); },
     .options = kMemberOptions,
     .check = check_members},
    {.name = "list_stream_publishers",
     .usage = kUsage,
     .help = "Lists the publishers of the stream protocol in a virtual host",
     .max_arguments = kAnyNumber,
     .run = list_publishers,
     .announce = [](const Context&) { return std::string("Listing stream publishers ..."); },
     .options = kListOptions,
     .check = check_list<kPublisherColumns>},
};

}  // namespace

}  // namespace coney::cli::stream_clients

std::span<const coney::cli::Command> coney::cli::stream_client_commands() {
  return stream_clients::kCommands;
}
