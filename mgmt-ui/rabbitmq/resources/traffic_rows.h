#pragma once
// Who publishes where and who takes from what, in the rows of single queues, exchanges and
// channels: RabbitMQ's fields with rates_mode = detailed, and of a queue `publisher_details`, the
// channels whose messages have come to it, by whichever exchange.

#include <boost/json.hpp>

#include "mgmt-ui/http/routing/call.h"
#include "mgmt-ui/views/stats/stats_tables.h"

namespace coney::management {

// Of each list at most so many, those with the most messages.
inline constexpr std::size_t kMostTrafficRows = 1000;

void put_queue_traffic(const Call& call, QueueId queue, boost::json::object& to);
void put_exchange_traffic(const Call& call, const ExchangeRecord& exchange,
                          boost::json::object& to);
void put_channel_traffic(const Call& call, const ChannelStats& channel, boost::json::object& to);

}  // namespace coney::management
