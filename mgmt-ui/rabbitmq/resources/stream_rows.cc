#include "mgmt-ui/rabbitmq/resources/stream_rows.h"

#include "broker/topology/definitions/argument_json.h"
#include "mgmt-ui/http/listing/listing.h"
#include "mgmt-ui/http/routing/forwarding.h"
#include "mgmt-ui/http/routing/stream_lag.h"
#include "mgmt-ui/http/routing/tables_of.h"
#include "mgmt-ui/rabbitmq/resources/client_rows.h"
#include "mgmt-ui/views/stats/client_name.h"

namespace coney::management {

namespace json = boost::json;

namespace {

template <typename State>
std::vector<StreamUser<State>> select_stream_users(const Call& call, const StreamSelection& wanted,
                                                   std::vector<State> StreamClientStats::* part) {
  std::vector<StreamUser<State>> found;
  const auto add = [&](const ConnectionStats& connection) {
    if (!connection.stream || !sees(call, connection)) return;
    const std::string& vhost = connection.facts->vhost;
    if ((!wanted.vhost.empty() && vhost != wanted.vhost) || !call.monitors(vhost)) return;
    for (const State& state : (*connection.stream).*part) {
      if (wanted.stream.empty() || state.stream == wanted.stream)
        found.push_back({connection.id, connection.facts, {connection.stream, &state}});
    }
  };
  if (wanted.connection) {
    add(*wanted.connection);
  } else {
    for (const auto& [name, connection] : tables(call).connections()) add(*connection);
  }
  return found;
}

template <typename State>
json::object place_of_user(const Call& call, const StreamUser<State>& user) {
  return {{"queue",
           json::object{{"name", json_text(user.state->stream)}, {"vhost", user.facts->vhost}}},
          {"connection_details", stream_connection_details(call, user.connection, *user.facts)}};
}

// The query's `name` finds them by their stream or their connection.
template <typename State>
class StreamUserRows final : public LastingRows {
 public:
  StreamUserRows(const Call& call, std::vector<StreamUser<State>> users)
      : call_(call), users_(std::move(users)) {}

  std::size_t size() const override { return users_.size(); }
  std::string_view name(std::size_t row) const override { return users_[row].state->stream; }
  OtherNames other_names(std::size_t row) const override {
    return {client_name(*users_[row].facts), users_[row].facts->name};
  }
  json::object make(std::size_t row, const Columns& /*columns*/) const override {
    return stream_row(call_, users_[row]);
  }
  void keep() override {}

 private:
  const Call& call_;
  const std::vector<StreamUser<State>> users_;
};

template <typename State>
Answer list_stream_users(const Call& call, std::vector<StreamUser<State>> users) {
  return list(call.request, std::make_shared<StreamUserRows<State>>(call, std::move(users)));
}

}  // namespace

std::vector<StreamPublisher> stream_publishers(const Call& call, const StreamSelection& wanted) {
  return select_stream_users(call, wanted, &StreamClientStats::publishers);
}

std::vector<StreamConsumer> stream_consumers(const Call& call, const StreamSelection& wanted) {
  return select_stream_users(call, wanted, &StreamClientStats::subscriptions);
}

json::object stream_connection_details(const Call& call, ConnectionId connection,
                                       const ConnectionFacts& facts) {
  json::object details{{"name", facts.name},
                       {"node", node_name_of(call, connection)},
                       {"user", facts.user},
                       {"peer_host", facts.peer_host},
                       {"peer_port", facts.peer_port}};
  put_client_name(facts, details);
  return details;
}

json::object stream_row(const Call& call, const StreamPublisher& publisher) {
  const StreamPublisherState& state = *publisher.state;
  json::object row = place_of_user(call, publisher);
  row["publisher_id"] = state.id;
  row["reference"] = json_text(state.reference);
  row["published"] = state.published;
  row["confirmed"] = state.confirmed;
  row["errored"] = state.errored;
  return row;
}

json::object stream_row(const Call& call, const StreamConsumer& consumer) {
  const SubscriptionStats& state = *consumer.state;
  json::object properties;
  for (const auto& [key, value] : state.properties) properties[json_text(key)] = json_text(value);
  json::object row = place_of_user(call, consumer);
  row["subscription_id"] = state.id;
  row["properties"] = std::move(properties);
  row["credits"] = state.credits;
  row["consumed"] = state.consumed;
  row["offset"] = state.offset;
  row["next_offset"] = state.next;
  row["offset_lag"] = offset_lag(call, consumer.facts->vhost, state);
  row["active"] = state.is_active();
  row["activity_status"] = activity_text(state.activity);
  return row;
}

Answer list_stream_publishers(const Call& call, const StreamSelection& wanted) {
  return list_stream_users(call, stream_publishers(call, wanted));
}

Answer list_stream_consumers(const Call& call, const StreamSelection& wanted) {
  return list_stream_users(call, stream_consumers(call, wanted));
}

}  // namespace coney::management
