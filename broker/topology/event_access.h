#pragma once
// Decides who may read amq.rabbitmq.event. Events describe all vhosts and users, and RabbitMQ has
// the exchange only if the operator enables a plugin. Coney always has the exchange, so permissions
// alone suffice only if the operator has asked for events. Pure.

#include <string>
#include <string_view>
#include <vector>

#include "broker/config/config.h"

namespace coney {

// Returns true if `exchange` is the event exchange, and a user with these tags may not bind to it.
bool is_closed_event_exchange(std::string_view exchange, const std::vector<std::string>& tags,
                              const Config& config);

}  // namespace coney
