#pragma once
// Groups with a single active consumer. Their members come and go, and some answer the hand-over
// late or never. Without faults no member is told to begin while another may still be reading, and
// when the faults have ended each stream has exactly one active member, which reads to the end.

#include "tests/sim/cluster/world.h"

namespace coney::sim::cluster {

// Both are activities that linger.
void share_stream(World& world, Dice& dice);
void share_super_stream(World& world, Dice& dice);

}  // namespace coney::sim::cluster
