#pragma once
// What methods of several AMQP classes need before they do anything: permissions, what they name,
// their arguments. Where a check fails the client is told, which closes its channel or connection,
// and the result is false, null or nothing. A permission check is also false, without an error, if
// a login backend has to be asked first: the channel then handles the frame again. Used on the
// connection's shard.

#include <optional>
#include <string>
#include <string_view>

#include "amqp/table.h"
#include "broker/channel/channel_client.h"
#include "broker/topology/catalog.h"

namespace coney {

bool check_access(ChannelClient& client, const Question& question);
// `kind`: "queue" or "exchange".
bool check_access(ChannelClient& client, Access access, std::string_view kind,
                  std::string_view name);
// For passive declares: any of the three permissions will do.
bool check_any_access(ChannelClient& client, std::string_view kind, std::string_view name);
// The question about a routing key of a topic exchange.
Question topic_question(ChannelClient& client, Access access, std::string_view exchange,
                        std::string_view routing_key);
// Whether a publish to the exchange needs a check of its routing key.
bool restricts_keys(ChannelClient& client, const ExchangeRecord& exchange);
bool check_not_default_exchange(ChannelClient& client, std::string_view name);

// Of a replicated queue.
ProtocolError has_no_leader(ChannelClient& client, std::string_view queue);
// The queue lives on a node that cannot be reached.
ProtocolError home_is_down(ChannelClient& client, const CatalogQueue& queue);
// A queue that is exclusive to another connection, or cannot be reached, is refused.
CatalogQueue* lookup_queue(ChannelClient& client, std::string_view name);
Exchange* lookup_exchange(ChannelClient& client, std::string_view name);
// The last declared queue for an empty name.
std::optional<std::string> queue_name(ChannelClient& client, std::string_view name);

std::optional<amqp::Table> argument_table(ChannelClient& client, std::string_view bytes);

}  // namespace coney
