#pragma once
// A shovel: from a queue, an exchange or an address of AMQP 1.0 to another one.

#include "broker/bridge/bridge.h"

namespace coney {

std::unique_ptr<Bridge> make_shovel(const BridgeContext& context, const BridgePlan& plan);

}  // namespace coney
