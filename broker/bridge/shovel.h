#pragma once
// A shovel: from a queue or an exchange to a queue or an exchange.

#include "broker/bridge/bridge.h"

namespace coney {

std::unique_ptr<Bridge> make_shovel(const BridgeContext& context, const BridgePlan& plan);

}  // namespace coney
