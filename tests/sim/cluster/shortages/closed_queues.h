#pragma once
// Queues that have closed and await their deletion. By guarantee 2, a deletion on condition that
// the queue is empty costs no message.

#include "tests/sim/cluster/world.h"

namespace coney::sim::cluster {

// The destination of a shovel is deleted again and again while a message is on its way.
void delete_destination_of_shovel(World& world, Dice& dice);
// A queue without replicas agrees to a deletion at a node with a slow disk, and then restarts.
void restart_closed_queue(World& world, Dice& dice);
// A client declares an auto-delete queue with other flags as soon as it is told that it is missing.
void replace_closed_queue(World& world, Dice& dice);

}  // namespace coney::sim::cluster
