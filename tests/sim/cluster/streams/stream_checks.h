#pragma once
// What the set-up, the audit and the backups do in a run with stream clients.

#include "tests/sim/cluster/world.h"

namespace coney::sim::cluster {

inline constexpr std::string_view kSuperStream = "orders";

// Creates kSuperStream, and adds its partitions and the routes to them to the world.
void add_super_stream(World& world, Dice& dice);
// Leaves messages, a stored offset and perhaps a publishing id in every stream, which the audit
// expects to find. REQUIRES: all is calm.
void use_streams_once(World& world, Dice& dice, Node& node);
// Guarantees 1 and 2: reads every stream from its beginning at every node, and so from every
// replica. REQUIRES: the faults have ended.
void read_every_replica(World& world);
// The restored node has the messages, offsets and publishing ids that the stream had when the
// backup began. Throws Closed if it refuses the client.
void check_restored_stream(World& world, Node& spare, Queue& stream, Time began);
// Returns the body of the first message in entries of the stream protocol.
std::string first_body_in(std::string_view entries);

}  // namespace coney::sim::cluster
