#pragma once
// What is checked after the faults, in this order.

#include "tests/sim/cluster/world.h"

namespace coney::sim::cluster {

// Guarantees 7 and 8, while consumers are still there: every queue confirms through every node and
// serves its consumers. In some runs it goes on with check_outage().
void check_service(World& world, Dice& dice);
// Guarantees 5 to 7 with a link cut, or with a minority or a majority down. The nodes are starting
// when it returns. REQUIRES: all is calm, and there are at least three nodes.
void check_outage(World& world, Dice& dice);
// Guarantee 8: gives the lead of the replicated queues to one node, while a consumer holds some of
// their messages. In some runs that node first copies the queues anew, or a node is then cut off
// for a moment. REQUIRES: all is calm.
void change_leaders(World& world, Dice& dice);
// Guarantees 1, 2 and 4: takes every message out of every queue, and compares with its length.
// Bits flip only in runs with `may_flip_bits`, which needs whole segment files at all nodes.
void check_messages(World& world, Dice& dice, bool may_flip_bits = true);
// Guarantees 4, 8 and 9: the nodes agree, and nothing is left behind.
void check_convergence(World& world);
// Guarantee 5: destroys all disks but one, and recovers as the manual says. The nodes are starting
// when it returns. REQUIRES: all is calm, and there are several nodes.
void lose_most_disks(World& world, Dice& dice);
// Guarantees 1 and 7: replaces or removes several nodes in turn. Empty nodes are starting in their
// places when this returns. REQUIRES: all is calm, and there are several nodes.
void replace_nodes(World& world, Dice& dice);
// Guarantees 1, 2 and 8: destroys as many nodes as the cluster can spare, which is too many for
// some queues. Empty nodes are starting when it returns. REQUIRES: all is calm, and there are at
// least three nodes.
void lose_majority_of_queues(World& world, Dice& dice);
// Guarantee 1: damages old log files of one node. Queues without other replicas must keep their
// later messages. REQUIRES: all is calm, and the cluster is no pair.
void damage_older_log_files(World& world, Dice& dice);
// Guarantee 1: puts back backups that were taken one after the other, at all nodes or all but one.
// The nodes are starting when it returns. REQUIRES: all is calm, and there are several nodes.
void restore_most_disks(World& world, Dice& dice);
// Guarantee 2: fills a new replicated queue, removes or truncates segment files of one node, and
// makes that node the leader. REQUIRES: all is calm, and the other queues have been drained.
void lose_segments(World& world, Dice& dice);
// Guarantees 1, 2 and 4: stages one fault at the moment at which it is most dangerous, which random
// steps rarely hit. All nodes serve when it returns. REQUIRES: all is calm, there are several
// nodes, and none has lost data.
void run_drill(World& world, Dice& dice);
// Guarantee 10: idle nodes are idle, and SIGTERM ends them.
void check_rest(World& world);

}  // namespace coney::sim::cluster
