#pragma once
// Guarantee 2: the deletion of a queue on condition that it is empty costs no message.

#include "tests/sim/cluster/world.h"

namespace coney::sim::cluster {

// The destination of a shovel is deleted again and again while a message is on its way.
void delete_destination_of_shovel(World& world, Dice& dice);
// A queue without replicas agrees to a deletion at a node with a slow disk, and then restarts.
void restart_closed_queue(World& world, Dice& dice);

}  // namespace coney::sim::cluster
