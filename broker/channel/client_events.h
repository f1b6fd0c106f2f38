#pragma once
// What clients do, for the event exchange. Nothing is made while nobody listens. Used on the
// connection's shard.

#include <optional>
#include <string>

#include "broker/stats/stats_event.h"

namespace coney {

class ChannelHost;

// `refusal`: why the user was not let in.
void announce_login(ChannelHost& connection, bool is_tls,
                    const std::optional<std::string>& refusal);
void announce_connection_created(ChannelHost& connection, const ConnectionFacts& facts);
void announce_connection_closed(ChannelHost& connection);
void announce_channel(const char* key, ChannelHost& connection, ChannelNumber number);
void announce_consumer_created(ChannelHost& connection, ChannelNumber number,
                               const ConsumerFacts& facts);
void announce_consumer_deleted(ChannelHost& connection, ChannelNumber number,
                               const std::string& tag, const std::string& queue);
// What stands for RabbitMQ's process in events: no other connection or channel has the same.
std::string pid_of(ChannelHost& connection, ChannelNumber number = 0);

}  // namespace coney
