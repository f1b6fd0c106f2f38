#pragma once
// What a session of AMQP 1.0 and its links look like in the API. The fields are those of RabbitMQ
// 4.3, and `channel_name`. Pure.

#include <boost/json.hpp>

#include "mgmt-ui/views/stats/stats_tables.h"

namespace coney::management {

// REQUIRES: the channel has a session.
boost::json::object session_row(const ChannelStats& channel);

}  // namespace coney::management
