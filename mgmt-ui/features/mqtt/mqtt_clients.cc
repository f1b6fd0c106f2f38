// /api/coney/mqtt/clients: the MQTT sessions, online or not, with their subscriptions and backlog.
#include <set>

#include "broker/protocols/mqtt/state/mqtt_queues.h"
#include "broker/protocols/mqtt/state/queue_names.h"
#include "broker/topology/definitions/argument_json.h"
#include "mgmt-ui/features/mqtt/route_list.h"
#include "mgmt-ui/http/listing/listing.h"
#include "mgmt-ui/http/routing/tables_of.h"
#include "mgmt-ui/rabbitmq/resources/client_rows.h"
#include "mgmt-ui/views/services/mqtt_state.h"
#include "mgmt-ui/views/stats/client_name.h"

namespace coney::management::mqtt_clients {

namespace json = boost::json;

namespace {

struct Client {
  std::string vhost;
  SessionSummary session;
  // It is set if the client is connected and the caller may see the connection.
  std::shared_ptr<const ConnectionFacts> facts{};

  std::pair<std::string_view, std::string_view> place() const { return {vhost, session.client_id}; }
  std::string_view state() const { return session.is_connected ? "online" : "offline"; }
};
using Clients = std::vector<Client>;  // By place().

// ---- queues ----

struct Subscription {
  std::string filter, queue;
  std::optional<mqtt::SubscriptionOptions> options{};  // A shared subscription has none.
};

// The queues that only this client reads.
std::vector<const CatalogQueue*> own_queues(const Call& call, const Client& client) {
  std::vector<const CatalogQueue*> queues;
  const Vhost* vhost = call.directory.find_vhost(client.vhost);
  if (!vhost) return queues;
  for (const std::uint8_t qos : {std::uint8_t{0}, std::uint8_t{1}}) {
    const std::string name = subscription_queue_name(client.session.client_id, qos);
    if (const CatalogQueue* queue = vhost->find_queue(name)) queues.push_back(queue);
  }
  return queues;
}

std::vector<Subscription> subscriptions_of(const Call& call, const Client& client) {
  std::vector<Subscription> all;
  for (const CatalogQueue* queue : own_queues(call, client)) {
    for (const BindingPtr& binding : queue->incoming)
      all.push_back(
          {filter_of_binding(*binding), queue->record->name, options_of_binding(*binding)});
  }
  for (const std::string& filter : client.session.shared_filters)
    all.push_back({filter, shared_queue_name(filter)});
  return all;
}

struct Backlog {
  std::uint64_t ready = 0, unacknowledged = 0, dropped = 0, subscriptions = 0;

  void add(const Call& call, const CatalogQueue& queue) {
    subscriptions += queue.incoming.size();
    const QueueStats* stats = tables(call).find(queue.id);
    if (!stats) return;
    ready += stats->gauges.messages_ready;
    unacknowledged += stats->gauges.messages_unacknowledged;
    dropped += qos0_dropped(*stats);
  }
};
constexpr std::pair<std::string_view, std::uint64_t Backlog::*> kBacklogFields[] = {
    {"messages_ready", &Backlog::ready},
    {"messages_unacknowledged", &Backlog::unacknowledged},
    {"messages_dropped", &Backlog::dropped},
    {"subscription_count", &Backlog::subscriptions}};

// The messages of a shared subscription wait for the whole group, and are not among these.
Backlog backlog_of(const Call& call, const Client& client) {
  Backlog backlog{.subscriptions = client.session.shared_filters.size()};
  for (const CatalogQueue* queue : own_queues(call, client)) backlog.add(call, *queue);
  return backlog;
}

// ---- rows ----

json::object subscription_row(const Call& call, const Client& client, const Subscription& one) {
  json::object row{
      {"filter", json_text(one.filter)}, {"queue", json_text(one.queue)}, {"shared", !one.options}};
  if (one.options) {
    row["qos"] = one.options->qos;
    row["no_local"] = one.options->no_local;
    row["retain_as_published"] = one.options->retain_as_published;
    if (one.options->id != 0) row["id"] = one.options->id;
  }
  const Vhost* vhost = call.directory.find_vhost(client.vhost);
  Backlog backlog;
  if (const CatalogQueue* queue = vhost ? vhost->find_queue(one.queue) : nullptr)
    backlog.add(call, *queue);
  row["queue_messages_ready"] = backlog.ready;
  return row;
}

json::array subscription_rows(const Call& call, const Client& client, std::size_t most) {
  std::vector<Subscription> all = subscriptions_of(call, client);
  const auto end = all.begin() + static_cast<std::ptrdiff_t>(std::min(most, all.size()));
  std::ranges::partial_sort(all, end, {}, &Subscription::filter);
  json::array rows;
  for (const Subscription& one : std::span(all.begin(), end))
    rows.push_back(subscription_row(call, client, one));
  return rows;
}

json::object connection_part(const ConnectionFacts& facts) {
  return {{"name", facts.name},
          {"user", facts.user},
          {"protocol", protocol_text(facts)},
          {"peer_host", facts.peer_host},
          {"ssl", facts.tls != nullptr},
          {"timeout", facts.timeout},
          {"connected_at", facts.connected_at}};
}

json::object client_row(const Call& call, const Client& client, std::size_t most_subscriptions) {
  const SessionSummary& session = client.session;
  const std::string_view node = call.catalog().node_name(session.node);
  json::object row{{"vhost", client.vhost},
                   {"client_id", json_text(session.client_id)},
                   {"state", client.state()},
                   {"node", node.empty() ? std::string_view(call.config().node_name) : node}};
  row["session_expiry"] =
      session.expiry == UINT32_MAX ? json::value() : json::value(session.expiry);
  if (session.will_topic && (client.facts || call.caller.is_monitoring()))
    row["will_topic"] = json_text(*session.will_topic);
  if (client.facts) row["connection"] = connection_part(*client.facts);
  const Backlog backlog = backlog_of(call, client);
  for (const auto& [name, field] : kBacklogFields) row[name] = backlog.*field;
  row["subscriptions"] = subscription_rows(call, client, most_subscriptions);
  return row;
}

// The rows refer to no object of the directory, so they last.
class ClientRows final : public LastingRows {
 public:
  ClientRows(const Call& call, Clients clients) : call_(call), clients_(std::move(clients)) {}

  std::size_t size() const override { return clients_.size(); }
  std::string_view name(std::size_t row) const override { return clients_[row].session.client_id; }
  OtherNames other_names(std::size_t row) const override {
    const Client& client = clients_[row];
    filters_.clear();
    for (const Subscription& one : subscriptions_of(call_, client))
      filters_.append(one.filter).append(1, '\n');
    if (!client.facts) return {filters_};
    return {filters_, client.facts->user, client.facts->peer_host};
  }
  json::object make(std::size_t row, const Columns& /*columns*/) const override {
    return client_row(call_, clients_[row], kListedSubscriptions);
  }
  SortKey key(std::size_t row, std::string_view column) const override {
    const Client& client = clients_[row];
    for (const auto& [name, field] : kBacklogFields) {
      if (column == name) return static_cast<double>(backlog_of(call_, client).*field);
    }
    if (column == "session_expiry") return static_cast<double>(client.session.expiry);
    if (column == "connection.protocol") return client.facts ? protocol_text(*client.facts) : "";
    if (column == "connection.connected_at")
      return client.facts ? static_cast<double>(client.facts->connected_at) : 0.0;
    return RowSource::key(row, column);
  }
  std::optional<std::string_view> text_key(std::size_t row,
                                           std::string_view column) const override {
    const Client& client = clients_[row];
    if (column == "client_id") return client.session.client_id;
    if (column == "vhost") return client.vhost;
    if (column == "state") return client.state();
    if (column == "node") return call_.catalog().node_name(client.session.node);
    if (column == "connection.user") return client.facts ? client.facts->user : std::string_view();
    return std::nullopt;
  }
  void keep() override {}

 private:
  static constexpr std::size_t kListedSubscriptions = 10;

  const Call& call_;
  const Clients clients_;
  mutable std::string filters_;  // Those of the last row whose other names were asked for.
};

// ---- gathering ----

// During a takeover two connections have one client id, and the newer one will stay.
void attach_connections(const Call& call, Clients& clients) {
  for (const auto& [name, connection] : tables(call).connections()) {
    const ConnectionFacts& facts = *connection->facts;
    if (!is_mqtt(facts.protocol) || !sees(call, facts)) continue;
    const std::pair<std::string_view, std::string_view> place(facts.vhost, client_name(facts));
    const auto client = std::ranges::lower_bound(clients, place, {}, &Client::place);
    if (client == clients.end() || client->place() != place || !client->session.is_connected)
      continue;
    if (client->facts && client->facts->connected_at > facts.connected_at) continue;
    client->facts = connection->facts;
  }
}

// Asks for the sessions of one vhost after the other, and then has `make` answer.
class Gathering : public std::enable_shared_from_this<Gathering> {
 public:
  using Make = Answer (*)(const Call& call, Clients&& clients);

  Gathering(const Call& call, std::vector<std::string> vhosts, Make make, Respond respond)
      : call_(call), vhosts_(std::move(vhosts)), make_(make), respond_(std::move(respond)) {}

  void ask() {
    if (next_ != vhosts_.size()) {
      return call_.services.mqtt_state()->list_sessions(
          vhosts_[next_], std::bind_front(&Gathering::take, shared_from_this()));
    }
    attach_connections(call_, clients_);
    respond_with([this] { return make_(call_, std::move(clients_)); }, respond_);
  }

 private:
  void take(std::optional<std::vector<SessionSummary>> sessions) {
    if (!sessions) return respond_(mqtt_state_unavailable());
    for (SessionSummary& session : *sessions)
      clients_.push_back({vhosts_[next_], std::move(session)});
    ++next_;
    ask();
  }

  const Call& call_;
  const std::vector<std::string> vhosts_;  // By name.
  const Make make_;
  const Respond respond_;
  std::size_t next_ = 0;
  Clients clients_;
};

// Outside a cluster, sessions that end with their connections need no queue.
std::vector<std::string> those_with_sessions(const Call& call,
                                             std::span<const Vhost* const> vhosts) {
  std::set<std::string_view> with_connections;
  for (const auto& [name, connection] : tables(call).connections()) {
    if (is_mqtt(connection->facts->protocol)) with_connections.insert(connection->facts->vhost);
  }
  std::vector<std::string> names;
  for (const Vhost* vhost : vhosts) {
    const std::string& name = vhost->record->name;
    if ((vhost->find_queue(kMqttSessionsQueue) || with_connections.contains(name)) &&
        call.sees(name))
      names.push_back(name);
  }
  return names;
}

Reply gather(const Call& call, std::span<const Vhost* const> vhosts, Gathering::Make make) {
  std::vector<std::string> names;
  if (call.services.mqtt_state()) names = those_with_sessions(call, vhosts);
  return Later([&call, names = std::move(names), make](const Respond& respond) {
    std::make_shared<Gathering>(call, names, make, respond)->ask();
  });
}

// ---- routes ----

Answer as_list(const Call& call, Clients&& clients) {
  const std::string_view state = call.request.parameter("state").value_or("");
  if (!state.empty() && state != "online" && state != "offline")
    return bad_request("The state must be online or offline.");
  if (!state.empty())
    std::erase_if(clients, [state](const Client& client) { return client.state() != state; });
  return list(call.request, std::make_shared<ClientRows>(call, std::move(clients)));
}

Answer as_one(const Call& call, Clients&& clients) {
  const auto client = std::ranges::find(
      clients, call.name("client_id"),
      [](const Client& one) -> const std::string& { return one.session.client_id; });
  if (client == clients.end()) return no_such_object();
  return show(call.request, client_row(call, *client, SIZE_MAX));
}

Reply list_all_clients(Call& call) {
  return gather(call, call.directory.vhosts(), as_list);
}

template <Gathering::Make kMake>
Reply of_vhost(Call& call) {
  const Vhost* const vhost = call.vhost();
  if (!vhost) return no_such_object();
  return gather(call, std::span(&vhost, 1), kMake);
}

}  // namespace
}  // namespace coney::management::mqtt_clients

void coney::management::add_mqtt_clients(RouteTable& table) {
  using namespace mqtt_clients;
  table.add("/api/coney/mqtt/clients", {current(get(Need::kManagement, list_all_clients))});
  table.add("/api/coney/mqtt/clients/{vhost}",
            {current(get(Need::kManagement, of_vhost<as_list>))});
  table.add("/api/coney/mqtt/clients/{vhost}/{client_id}",
            {current(get(Need::kManagement, of_vhost<as_one>))});
}
