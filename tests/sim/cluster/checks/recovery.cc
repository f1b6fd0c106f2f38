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
  }
}

// Messages from before may be lost, or be back.
void forget_messages(Queue& queue) {
  queue.purged_at = now();
  queue.copies.clear();
  queue.progress.clear();
  queue.offsets.clear();
}

// The zeros behind the records are spared, and so is the format version, which would end the start.
void flip_bits(os::Inode& file, Dice& dice) {
  constexpr std::size_t kMagicAndVersion = 16;
  const unsigned percent = pick(dice, {2U, 10U, 50U});
  for (const auto& [number, page] : file.cached.pages) {
    const std::size_t end = std::string_view(page->data(), page->size()).find_last_not_of('\0') + 1;
    if (end <= kMagicAndVersion || !dice.percent(percent)) continue;
    file.cached.writable(number)[dice.between(kMagicAndVersion, end - 1)] ^= 1;
  }
  file.durable = file.cached;
}

std::vector<std::string> log_files(const Node& node) {
  std::vector<std::string> paths;
  for (const std::string& name : node.machine().disk.list("/data/wal")) {
    if (name.ends_with(".wal")) paths.push_back("/data/wal/" + name);
  }
  return paths;
}

void damage_log(World& world, Node& node, Dice& dice, const std::vector<std::string>& paths) {
  node.has_damaged_files = world.has_lost_only_log = true;
  os::Disk& disk = node.machine().disk;
  const bool removes = dice.one_in(2);
  for (const std::string& path : paths) {
    if (!disk.find(path) || dice.one_in(3)) continue;
    note("{} {} at {}", removes ? "removes" : "damages", path, node.name());
    removes ? void(disk.remove(path)) : flip_bits(*disk.find(path), dice);
  }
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

// Each start begins a new log file, so the damage spares the messages that are confirmed after it.
void damage_older_log_files(World& world, Dice& dice) {
  Node& node = world.any_node(dice);
  const Claim claim(world, node);
  Listing listing = existing_queues(node);
  const auto is_only_here = [&](const QueueRow& row) {
    return row.members == std::set{node.name()};
  };
  const Queues exposed = queues_where(world, listing, is_only_here);
  node.stop();
  const std::vector<std::string> paths = log_files(node);
  for (Queue* queue : exposed) forget_messages(*queue);
  node.start();
  sleep(10s);
  probe_through(world, node, exposed);
  node.kill();
  damage_log(world, node, dice, paths);
  node.start();
  if (!becomes_true(30s, [&] { return node.is_up(); }))
    violate(9, "{} does not start with a damaged log", node.name());
  confirm_and_restart(world, node);
}

void lose_most_disks(World& world, Dice& dice) {
  Node& survivor = world.any_node(dice);
  note("all nodes but {} lose their disks", survivor.name());
  excuse_queues_elsewhere(world, survivor);
  std::deque<Claim> claims;
  for (Node& node : world.nodes) claims.emplace_back(world, node);
  hold_messages(
      world, other_node(world, dice, survivor),
      queues_where(world, existing_queues(survivor), [](const QueueRow&) { return true; }));
  wipe_others(world, survivor);
  if (dice.one_in(2)) {
    start_empty_nodes(world, survivor, dice);
    wipe_others(world, survivor);
  }
  const bool loses_log = dice.one_in(2);
  if (loses_log) {
    survivor.kill();
    survivor.has_lost_data = true;
    damage_log(world, survivor, dice, log_files(survivor));
    for (Queue& queue : world.queues) forget_messages(queue);
  }
  recover(survivor, dice);
  if (loses_log) confirm_and_restart(world, survivor);
}

}  // namespace coney::sim::cluster
