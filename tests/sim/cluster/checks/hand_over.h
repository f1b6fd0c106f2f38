#pragma once
// The successor of a single active consumer gets the remaining messages in order, whatever was on
// its way when its predecessor left.

#include "tests/sim/cluster/world.h"

namespace coney::sim::cluster {

// REQUIRES: the plan has no faults.
void hand_over_in_order(World& world, Dice& dice);

}  // namespace coney::sim::cluster
