#pragma once
// Clients of all nodes declare, use and delete the same few queues at once. Nobody can say which
// messages are owed, but every request is answered, and in the end no queue has a client left.

#include "tests/sim/cluster/world.h"

namespace coney::sim::cluster {

void be_a_crowd(World& world, Dice& dice);

}  // namespace coney::sim::cluster
