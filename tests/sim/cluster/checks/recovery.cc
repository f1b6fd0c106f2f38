// Most disks are lost. The operator goes on with the last one, or with backups.

#include <algorithm>
#include <deque>

#include "tests/sim/cluster/activities/claim.h"
#include "tests/sim/cluster/checks/audit.h"
#include "tests/sim/cluster/checks/probes.h"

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
  if (survivor.process()) keeps_process ? void(survivor.control({"stop_app"})) : survivor.stop();
  if (!survivor.control({"recover_majority", "--yes"})) violate(9, "recover_majority fails");
  keeps_process ? void(survivor.control({"start_app"})) : survivor.start();
  if (!becomes_true(30s, [&] { return survivor.is_up(); })) {
    violate(9, "{} does not go on alone", survivor.name());
  }
}

// The nodes with the newest data give up their replicas. They are a minority of the cluster, but
// may be the majority of a queue that not all nodes have.
void excuse_small_queues(World& world) {
  Listing listing = existing_queues(world.nodes.front());
  for (Queue& queue : world.queues) {
    if (listing[queue.name].members.size() == world.nodes.size() && world.nodes.size() % 2 == 1)
      continue;
    queue.was_single = true;
    queue.was_reconfigured = queue.settings.is_replicated();
  }
}

// Messages from before may be lost, or be back.
void forget_messages(Queue& queue) {
  queue.purged_at = now();
  queue.copies.clear();
  queue.progress.clear();
  queue.offsets.clear();
}

void lose_oldest_log_files(World& world, Node& node, Dice& dice) {
  node.kill();
  node.has_lost_data = node.has_damaged_files = true;
  world.has_lost_only_log = true;
  for (const std::string& name : node.machine().disk.list("/data/wal")) {
    if (!name.ends_with(".wal")) continue;
    note("removes {} at {}", name, node.name());
    node.machine().disk.remove("/data/wal/" + name);
    if (dice.one_in(2)) break;
  }
  for (Queue& queue : world.queues) forget_messages(queue);
}

// The final audit expects these messages, whatever the node has lost before.
void confirm_and_restart(World& world, Node& node) {
  const auto everything = [](const QueueRow&) { return true; };
  sleep(10s);
  probe_through(world, node, queues_where(world, existing_queues(node), everything));
  node.kill();
  node.start();
  if (!becomes_true(30s, [&] { return node.is_up(); }))
    violate(9, "{} does not start again", node.name());
}

}  // namespace

void restore_most_disks(World& world, Dice& dice) {
  const auto everything = [](const QueueRow&) { return true; };
  std::map<std::string, os::Disk> backups;
  const Node* const spared =
      world.nodes.size() > 2 && dice.one_in(2) ? &world.any_node(dice) : nullptr;
  for (Node& node : world.nodes) {
    note("takes a backup of {}", node.name());
    if (&node != spared) backups.emplace(node.name(), node.machine().disk.copy());
    sleep(pick<Time>(dice, {0s, 500ms, 5s}));
    probe_through(world, node, queues_where(world, existing_queues(node), everything));
  }
  sleep(5s);
  world.has_restored_most_disks = world.has_changed_all_members = true;
  excuse_small_queues(world);
  std::deque<Claim> claims;
  for (Node& node : world.nodes) {
    claims.emplace_back(world, node);
    node.has_lost_data = true;
    node.cut_power();
    if (&node == spared) continue;
    note("restores the backup of {}", node.name());
    node.machine().disk = backups.at(node.name()).copy();
  }
  for (Queue& queue : world.queues) forget_messages(queue);
}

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
  const bool loses_log = dice.one_in(3);
  if (loses_log) lose_oldest_log_files(world, survivor, dice);
  recover(survivor, dice);
  if (loses_log) confirm_and_restart(world, survivor);
}

}  // namespace coney::sim::cluster
