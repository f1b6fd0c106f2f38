// All disks but one are lost, and the operator goes on with the node that has it.

#include <algorithm>
#include <deque>

#include "tests/sim/cluster/activities/claim.h"
#include "tests/sim/cluster/checks/audit.h"
#include "tests/sim/cluster/checks/listing.h"

namespace coney::sim::cluster {
namespace {

void excuse_queues_elsewhere(World& world, const Node& survivor) {
  Listing listing = existing_queues(survivor);
  world.has_changed_all_members = true;
  for (Queue& queue : world.queues) {
    queue.was_not_found = false;
    if (listing[queue.name].members.contains(survivor.name())) continue;
    queue.was_single = true;
    queue.home = nullptr;
  }
  std::erase_if(world.definitions, [](const auto& each) {
    return each.second && each.first.starts_with("/api/queues/");
  });
}

// The empty nodes may found a new cluster. The survivor must not take that for its own removal.
void start_empty_nodes(World& world, Node& survivor, Dice& dice) {
  if (!dice.one_in(3)) survivor.cut_power();
  for (Node& node : world.nodes) {
    if (&node != &survivor) node.start();
  }
  sleep(5s);
  if (!survivor.process()) survivor.start();
  sleep(15s);
  if (survivor.was_told_to_erase()) {
    violate(5, "{} has the only copy, and its log advises to erase it", survivor.name());
  }
}

void wipe_others(World& world, const Node& survivor) {
  for (Node& node : world.nodes) {
    if (&node == &survivor) continue;
    node.cut_power();
    node.wipe();
  }
}

void recover(Node& survivor, Dice& dice) {
  const bool keeps_process = survivor.is_up() && dice.one_in(2);
  keeps_process ? void(survivor.control({"stop_app"})) : survivor.stop();
  if (!survivor.control({"recover_majority", "--yes"})) violate(9, "recover_majority fails");
  keeps_process ? void(survivor.control({"start_app"})) : survivor.start();
  if (!becomes_true(30s, [&] { return survivor.is_up(); })) {
    violate(9, "{} does not go on alone", survivor.name());
  }
}

}  // namespace

void lose_most_disks(World& world, Dice& dice) {
  Node& survivor = world.any_node(dice);
  note("all nodes but {} lose their disks", survivor.name());
  excuse_queues_elsewhere(world, survivor);
  std::deque<Claim> claims;
  for (Node& node : world.nodes) claims.emplace_back(world, node);
  wipe_others(world, survivor);
  if (dice.one_in(2)) {
    start_empty_nodes(world, survivor, dice);
    wipe_others(world, survivor);
  }
  recover(survivor, dice);
}

}  // namespace coney::sim::cluster
