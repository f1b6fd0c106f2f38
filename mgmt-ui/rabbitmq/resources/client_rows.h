#pragma once
// What a connection, a channel and a consumer look like in the API, alone and in lists.

#include <boost/json.hpp>

#include "mgmt-ui/http/listing/columns.h"
#include "mgmt-ui/http/routing/call.h"
#include "mgmt-ui/views/health/client_views.h"
#include "mgmt-ui/views/health/queue_views.h"
#include "mgmt-ui/views/stats/stats_tables.h"

namespace coney::management {

ClientNameView client_name_view(const ConnectionFacts& connection);
// "user_provided_name", where the client has given one, and the "container_id" of AMQP 1.0.
void put_client_name(const ConnectionFacts& connection, boost::json::object& to);
// "AMQP 0-9-1", "MQTT 3-1-1", "Web STOMP 1.2" and so on.
std::string protocol_text(const ConnectionFacts& connection);
std::string_view connection_state_text(ConnectionState state);
// Names and address, as rows of others show them.
boost::json::object connection_details(const ConnectionStats& connection);

// `alone`: shown by itself.
boost::json::object connection_row(const Call& call, const ConnectionStats& connection,
                                   const Columns& columns, bool alone);
// A channel, as rows of others show it.
boost::json::object channel_details(const Call& call, const ConnectionStats& connection,
                                    ChannelNumber number);
boost::json::object channel_row(const Call& call, const ChannelStats& channel,
                                const Columns& columns);
// And what is shown of a channel by itself.
void put_channel_consumers(const Call& call, const ChannelStats& channel, boost::json::object& row);
boost::json::object consumer_row(const Call& call, const ConsumerStats& consumer);
LinkConsumersView link_consumers_of(const Call& call, QueueId queue);
// For how many milliseconds a message of the queue may be held without an acknowledgement: what the
// consumer asks for, else the queue, else the node. 0 and none: there is no limit.
std::optional<std::int64_t> acknowledgement_timeout(const Call& call, std::string_view vhost,
                                                    std::string_view queue,
                                                    std::optional<std::int64_t> of_consumer);

// Those who may not see everything see their own connections.
bool sees(const Call& call, const ConnectionFacts& connection);
inline bool sees(const Call& call, const ConnectionStats& connection) {
  return sees(call, *connection.facts);
}

// The first blocked connections that the caller sees, each by the name that its client has given
// it, or else by its own. Without statistics there are none.
std::vector<std::string> blocked_connection_names(const Call& call, std::size_t most);

}  // namespace coney::management
