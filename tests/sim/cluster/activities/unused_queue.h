#pragma once
// Guarantee 2: a queue that ends for lack of use does not end under a new client.

#include "tests/sim/cluster/world.h"

namespace coney::sim::cluster {

// A leader finds its queue unused at about the time at which it is cut off. A client either is
// refused by the next leader, or keeps the queue for as long as its subscription lasts.
void return_to_unused_queue(World& world, Dice& dice);

}  // namespace coney::sim::cluster
