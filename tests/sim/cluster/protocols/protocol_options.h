#pragma once
// Random settings of AMQP 1.0, MQTT, STOMP and the stream protocol. The keys come from the broker's
// own tables.

#include <string>

#include "tests/sim/cluster/plan.h"

namespace coney::sim::cluster {

// Returns lines of rabbitmq.conf. Throws std::invalid_argument if a key of the broker has no entry
// here.
std::string draw_protocol_options(Dice& dice);

}  // namespace coney::sim::cluster
