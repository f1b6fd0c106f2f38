#pragma once
// What clients do, for the event exchange. Nothing is made while nobody listens. Used on the
// connection's shard.

#include <optional>
#include <string>

#include "broker/model/stats/stats_event.h"

namespace coney {

class ClientConnection;

// `refusal`: why the user was not let in.
void announce_login(ClientConnection& connection, bool is_tls,
                    const std::optional<std::string>& refusal);
void announce_connection_created(ClientConnection& connection, const ConnectionFacts& facts);
void announce_connection_closed(ClientConnection& connection);
void announce_channel(const char* key, ClientConnection& connection, ChannelNumber number);
void announce_consumer_created(ClientConnection& connection, ChannelNumber number,
                               const ConsumerFacts& facts);
void announce_consumer_deleted(ClientConnection& connection, ChannelNumber number,
                               const std::string& tag, const std::string& queue);
// What stands for RabbitMQ's process in events: no other connection or channel has the same.
std::string pid_of(ClientConnection& connection, ChannelNumber number = 0);

}  // namespace coney
