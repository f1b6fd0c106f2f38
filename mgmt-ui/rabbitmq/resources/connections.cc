#include <boost/json.hpp>

#include "broker/base/log/log.h"
#include "mgmt-ui/http/listing/listing.h"
#include "mgmt-ui/http/routing/change_log.h"
#include "mgmt-ui/http/routing/forwarding.h"
#include "mgmt-ui/http/routing/tables_of.h"
#include "mgmt-ui/rabbitmq/resources/client_rows.h"
#include "mgmt-ui/rabbitmq/resources/object_statistics.h"
#include "mgmt-ui/rabbitmq/resources/resources.h"
#include "mgmt-ui/rabbitmq/resources/session_rows.h"
#include "mgmt-ui/rabbitmq/resources/stream_rows.h"
#include "mgmt-ui/views/stats/client_name.h"
#include "mgmt-ui/views/stats/statistics.h"

namespace coney::management {

namespace json = boost::json;

namespace {

// Connections in the order of their names.
class ConnectionRows final : public LastingRows {
 public:
  ConnectionRows(const Call& call, std::vector<const ConnectionStats*> connections)
      : call_(call), connections_(std::move(connections)) {}

  std::size_t size() const override { return connections_.size(); }
  std::string_view name(std::size_t row) const override { return connections_[row]->facts->name; }
  OtherNames other_names(std::size_t row) const override {
    const ConnectionFacts& facts = *connections_[row]->facts;
    return {client_name(facts), facts.container_id};
  }
  json::object make(std::size_t row, const Columns& columns) const override {
    const ConnectionStats* connection =
        kept_.empty() ? connections_[row] : tables(call_).find(kept_[row]);
    return connection ? connection_row(call_, *connection, columns, false) : json::object();
  }
  SortKey key(std::size_t row, std::string_view column) const override {
    if (column == "protocol") return protocol_text(*connections_[row]->facts);
    if (column == "recv_oct_details.rate" || column == "send_oct_details.rate") {
      const std::size_t at = column.starts_with("recv") ? 0 : 1;
      return details_.rate(connections_[row]->history.get(), std::span(&at, 1));
    }
    const json::object made = make(row, Columns::parse(column));
    return sort_key(find_field(made, column));
  }
  std::optional<std::string_view> text_key(std::size_t row,
                                           std::string_view column) const override {
    const ConnectionFacts& facts = *connections_[row]->facts;
    if (column == "user") return facts.user;
    if (column == "vhost") return facts.vhost;
    if (column == "peer_host") return facts.peer_host;
    if (column == "state") return connection_state_text(connections_[row]->last.state);
    return std::nullopt;
  }
  bool sorted_by(std::string_view column) const override { return column == "name"; }
  void keep() override {
    for (const ConnectionStats* connection : connections_) kept_.push_back(connection->id);
    connections_ = {};
  }

 private:
  const Call& call_;
  const Details details_ = data_details(call_);
  std::vector<const ConnectionStats*> connections_;
  std::vector<ConnectionId> kept_;  // instead of them, see keep()
};

// The paths under /api/stream/ have only that protocol's connections, and those of their vhost.
bool is_within_path(const Call& call, const ConnectionFacts& connection) {
  if (call.request.path.at(1) != "stream") return true;
  return is_stream_client(connection) &&
         (call.names.empty() || connection.vhost == call.name("vhost"));
}

std::vector<const ConnectionStats*> visible_connections(const Call& call) {
  std::vector<const ConnectionStats*> found;
  for (const auto& [name, connection] : tables(call).connections()) {
    if (sees(call, *connection) && is_within_path(call, *connection->facts))
      found.push_back(connection);
  }
  return found;
}

Reply list_connections(Call& call) {
  return list(call.request, std::make_shared<ConnectionRows>(call, visible_connections(call)));
}

Reply list_vhost_connections(Call& call) {
  if (!call.vhost()) return no_such_object();
  auto connections = visible_connections(call);
  std::erase_if(connections, [&call](const ConnectionStats* connection) {
    return connection->facts->vhost != call.name("vhost");
  });
  return list(call.request, std::make_shared<ConnectionRows>(call, std::move(connections)));
}

// ---- one ----

// What is there and the caller may see, or the answer to give instead.
struct Found {
  const ConnectionStats* connection = nullptr;
  Answer refusal;
};

Answer not_the_callers() {
  return not_authorised("User not authorised to access object");
}

Found find(const Call& call) {
  const ConnectionStats* connection = tables(call).find_connection(call.name("name"));
  if (!connection || !is_within_path(call, *connection->facts)) return {nullptr, no_such_object()};
  if (!sees(call, *connection)) return {nullptr, not_the_callers()};
  return {connection, {}};
}

Reply show_connection(Call& call) {
  const Found found = find(call);
  if (!found.connection) return found.refusal;
  const Columns columns = Columns::parse(call.request.parameter("columns").value_or(""));
  return show(call.request, connection_row(call, *found.connection, columns, true));
}

Reply list_channels_of(Call& call) {
  const Found found = find(call);
  if (!found.connection) return found.refusal;
  std::vector<json::object> rows;
  for (const ChannelStats* channel : tables(call).channels_of(found.connection->id)) {
    rows.push_back(channel_row(call, *channel, Columns::parse("")));
  }
  return list(call.request, std::move(rows));
}

Reply list_sessions_of(Call& call) {
  const Found found = find(call);
  if (!found.connection) return found.refusal;
  if (!is_amqp10(*found.connection->facts)) return bad_request("connection does not use AMQP 1.0");
  std::vector<json::object> rows;
  for (const ChannelStats* channel : tables(call).channels_of(found.connection->id)) {
    if (channel->session) rows.push_back(session_row(*channel));
  }
  return list(call.request, ReadyRows(std::move(rows), "channel_name"));
}

Reply list_stream_publishers_of(Call& call) {
  const Found found = find(call);
  if (!found.connection) return found.refusal;
  return list_stream_publishers(call, {.connection = found.connection});
}

Reply list_stream_consumers_of(Call& call) {
  const Found found = find(call);
  if (!found.connection) return found.refusal;
  return list_stream_consumers(call, {.connection = found.connection});
}

// ---- closing ----

std::string reason_of(const Call& call) {
  const std::string_view reason = call.request.header("x-reason");
  return reason.empty() ? "Closed via management plugin" : std::string(reason);
}

void close(const Call& call, const ConnectionStats& connection) {
  log::info(log::Category::kConnection, "{} closes connection {}",
            who(call.caller, call.request.peer), connection.facts->name);
  call.services.close_connection(connection.id, reason_of(call));
}

// A monitoring user sees the connections of other users, but may not close them.
bool may_close_those_of(const Call& call, std::string_view user) {
  return call.caller.is_administrator() || call.caller.name == user;
}

// This node refuses a caller who may not close it.
std::optional<NodeNumber> node_that_closes(const Call& call) {
  const ConnectionStats* connection = find(call).connection;
  const bool may_close = connection && may_close_those_of(call, connection->facts->user);
  return may_close ? other_node(connection->id) : std::nullopt;
}

Reply close_connection(Call& call) {
  const Found found = find(call);
  if (!found.connection) return found.refusal;
  if (!may_close_those_of(call, found.connection->facts->user)) return not_the_callers();
  close(call, *found.connection);
  return no_content();
}

std::vector<const ConnectionStats*> of_user(const Call& call) {
  auto connections = visible_connections(call);
  std::erase_if(connections, [&call](const ConnectionStats* connection) {
    return connection->facts->user != call.name("user");
  });
  return connections;
}

Reply list_user_connections(Call& call) {
  if (!call.caller.is_monitoring() && call.caller.name != call.name("user"))
    return not_the_callers();
  std::vector<json::object> rows;
  for (const ConnectionStats* connection : of_user(call)) {
    rows.push_back({{"name", connection->facts->name},
                    {"vhost", connection->facts->vhost},
                    {"user", connection->facts->user},
                    {"node", node_name_of(call, connection->id)}});
  }
  return list(call.request, std::move(rows));
}

Reply close_user_connections(Call& call) {
  if (!may_close_those_of(call, call.name("user"))) return not_the_callers();
  for (const ConnectionStats* connection : of_user(call)) {
    if (is_here(connection->id)) close(call, *connection);
  }
  return no_content();
}

}  // namespace

void add_connections(RouteTable& table) {
  table.add("/api/connections", {current(get(Need::kManagement, list_connections))});
  table.add("/api/vhosts/{vhost}/connections",
            {current(get(Need::kManagement, list_vhost_connections))});
  table.add("/api/connections/{name}",
            {current(get(Need::kManagement, show_connection)),
             at_node(node_that_closes, current(del(Need::kManagement, close_connection)))});
  table.add("/api/connections/{name}/channels",
            {current(get(Need::kManagement, list_channels_of))});
  table.add("/api/connections/{name}/sessions",
            {current(get(Need::kManagement, list_sessions_of))});
  table.add("/api/connections/username/{user}",
            {current(get(Need::kManagement, list_user_connections)),
             at_all_nodes(current(del(Need::kManagement, close_user_connections)))});
}

void add_stream_connections(RouteTable& table) {
  const auto view = [](Handler handler) {
    return monitored(current(get(Need::kManagement, handler)));
  };
  table.add("/api/stream/connections", {view(list_connections)});
  table.add("/api/stream/connections/{vhost}", {view(list_vhost_connections)});
  table.add(
      "/api/stream/connections/{vhost}/{name}",
      {view(show_connection),
       at_node(node_that_closes, monitored(current(del(Need::kManagement, close_connection))))});
  table.add("/api/stream/connections/{vhost}/{name}/publishers", {view(list_stream_publishers_of)});
  table.add("/api/stream/connections/{vhost}/{name}/consumers", {view(list_stream_consumers_of)});
}

}  // namespace coney::management
