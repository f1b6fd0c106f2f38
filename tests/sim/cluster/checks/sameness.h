#pragma once
// Guarantee 11: one random program runs on a replicated queue through two nodes of the cluster, and
// on a node that is alone. The clients must see the same.

#include "tests/sim/cluster/world.h"

namespace coney::sim::cluster {

void compare_with_one_node(World& world, Dice& dice);

}  // namespace coney::sim::cluster
