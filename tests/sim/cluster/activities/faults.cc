// What goes wrong with machines, disks and the network. Each fault ends by itself.

#include <deque>
#include <optional>

#include "tests/sim/cluster/activities/claim.h"
#include "tests/sim/cluster/activities/wrong_clock.h"

namespace coney::sim::cluster {
namespace {

void let_it_last(const World& world, Dice& dice) {
  const Time longest = world.plan.longest_fault;
  sleep(dice.one_in(2) ? longest : os::draw(dice, 0s, longest));
}

// Writes pile up unsynced, and are lost when the power fails next.
void let_disk_lag(Node& node, Dice& dice) {
  os::Disk::Health& health = node.machine().disk.health;
  if (health != os::Disk::Health::kSound) return;
  const Holding stalled(node.stalled);
  note("the disk of {} lags", node.name());
  health = os::Disk::Health::kSlow;
  sleep(os::draw(dice, 0s, 1s));
  health = os::Disk::Health::kSound;
}

void bring_down(Node& node, Dice& dice) {
  const std::size_t way = pick<std::size_t>(dice, {0, 1, 1, 2});
  if (way == 1 && !dice.one_in(3)) let_disk_lag(node, dice);
  note("{} {}", std::array{"kills", "cuts the power of", "stops"}[way], node.name());
  way == 0 ? node.kill() : way == 1 ? node.cut_power() : node.stop();
  if (dice.one_in(4)) node.shards = static_cast<unsigned>(dice.between(1, 3));
}

void restart_node(World& world, Dice& dice) {
  Node* const node = unclaimed_node(world, dice);
  if (!node) return;
  const Claim claim(world, *node);
  bring_down(*node, dice);
  if (!dice.one_in(3)) let_it_last(world, dice);
  while (dice.one_in(4)) {
    note("starts {} for a moment", node->name());
    node->start();
    sleep(os::draw(dice, 0s, pick<Time>(dice, {30ms, 300ms, 2s})));
    bring_down(*node, dice);
  }
}

void restart_most_nodes(World& world, Dice& dice) {
  std::deque<Claim> claims;
  for (Node& node : world.nodes) {
    if (node.is_claimed || dice.one_in(4)) continue;
    claims.emplace_back(world, node);
    bring_down(node, dice);
  }
  let_it_last(world, dice);
  for (; !claims.empty(); sleep(os::draw(dice, 0s, 2s))) {
    dice.one_in(2) ? claims.pop_back() : claims.pop_front();
  }
}

void pause_node(World& world, Dice& dice) {
  Node* const node = unclaimed_node(world, dice);
  if (!node) return;
  const Pause pause(world, *node);
  let_it_last(world, dice);
}

// As with swapping or a limit on the processor, single threads stand still while others go on.
void overload_node(World& world, Dice& dice) {
  Node& node = world.any_node(dice);
  Time& stall = node.machine().longest_stall;
  if (stall != 0s) return;
  const Disturbance disturbance(world);
  const Holding stalled(node.stalled);
  const Time longest = stall = pick<Time>(dice, {200ms, 1500ms, 4s});
  note("threads of {} stall for up to {} s", node.name(), seconds(stall));
  let_it_last(world, dice);
  stall = 0s;
  sleep(longest);
  note("{} is no longer overloaded", node.name());
}

void cut_link(World& world, Dice& dice) {
  const Disturbance disturbance(world);
  Node& from = world.any_node(dice);
  Node& to = other_node(world, dice, from);
  const bool is_one_way = dice.one_in(2);
  note("cuts the link from {} to {}{}", from.name(), to.name(), is_one_way ? "" : " and back");
  Cuts cuts;
  is_one_way ? cuts.cut(from, to) : cuts.cut_both_ways(from, to);
  let_it_last(world, dice);
  note("mends the link");
}

void split_network(World& world, Dice& dice) {
  const Disturbance disturbance(world);
  Node& first = world.any_node(dice);
  Node& second = dice.one_in(3) ? world.any_node(dice) : first;
  note("cuts off {}{}", first.name(), &first == &second ? "" : " with " + second.name());
  Cuts cuts;
  for (const Node& other : world.nodes) {
    if (&other == &first || &other == &second) continue;
    cuts.cut_both_ways(first, other);
    cuts.cut_both_ways(second, other);
  }
  let_it_last(world, dice);
  note("mends the network");
}

void silence_connections(World& world, Dice& dice) {
  const Disturbance disturbance(world);
  Node& one = world.any_node(dice);
  Node& other = other_node(world, dice, one);
  note("leaves the connections between {} and {} half open", one.name(), other.name());
  os::system().network.silence_connections(one.machine(), other.machine());
}

void slow_link(World& world, Dice& dice) {
  const Disturbance disturbance(world);
  Node& from = world.any_node(dice);
  Node& to = other_node(world, dice, from);
  const Time delay = pick<Time>(dice, {50ms, 400ms, 1500ms});
  note("delays the link from {} to {} by {} s", from.name(), to.name(), seconds(delay));
  Delays delays;
  delays.add(from, to, delay);
  let_it_last(world, dice);
  note("ends the delay");
}

void upset_disk(World& world, Dice& dice) {
  using enum os::Disk::Health;
  Node& node = world.any_node(dice);
  os::Disk::Health& health = node.machine().disk.health;
  if (health != kSound) return;
  const Disturbance disturbance(world);
  const Holding stalled(node.stalled);
  health = pick(dice, {kSlow, kFull, kFailing});
  world.has_failed_writes |= health != kSlow;
  note("the disk of {} is {}", node.name(),
       health == kSlow   ? "slow"
       : health == kFull ? "full"
                         : "failing");
  let_it_last(world, dice);
  health = kSound;
  note("the disk of {} is sound", node.name());
  sleep(1500ms);  // A slow sync may be under way.
  if (!node.asks_for_restart()) return;
  becomes_true(300s, [&] { return !node.is_claimed; });
  if (!node.asks_for_restart()) return;
  const Claim claim(world, node);
  note("stops {}, as its log has asked", node.name());
  node.stop();
}

void lose_disk(World& world, Dice& dice) {
  Node* const node = unclaimed_node(world, dice);
  if (!node) return;
  const Claim claim(world, *node);
  bring_down(*node, dice);
  node->wipe();
  let_it_last(world, dice);
}

// A node cannot miss a file whose inventory entry a power loss has taken, so such a file stays.
void lose_log_files(World& world, Dice& dice) {
  Node* const node = unclaimed_node(world, dice);
  if (!node) return;
  std::optional<Claim> claim(std::in_place, world, *node);
  bring_down(*node, dice);
  node->has_lost_data = node->has_damaged_files = true;
  os::Disk& disk = node->machine().disk;
  const bool loses_all = dice.one_in(3);
  bool has_removed = false;
  for (const std::string& entry : disk.list("/data/inventory")) {
    const std::string path = "/data/wal/" + entry.substr(0, entry.find('-'));
    if (!disk.find(path) || (!loses_all && dice.one_in(2))) continue;
    note("removes {} at {}", path, node->name());
    has_removed |= disk.remove(path) == 0;  // A failing disk refuses.
  }
  let_it_last(world, dice);
  claim.reset();
  const bool is_back = becomes_true(5s, [&] { return node->is_up(); });
  if (has_removed && is_back && !node->has_reported_incomplete_file())
    violate(1, "{} serves without having noticed a missing log file", node->name());
}

// The nodes notice a copy only if it is older than two seconds, and if they were in touch then.
void restore_backup(World& world, Dice& dice) {
  Node* const node = unclaimed_node(world, dice);
  if (!node) return;
  note("takes a backup of {}", node->name());
  const os::Disk backup = node->machine().disk.copy();
  for (sleep(os::draw(dice, 1s, 5s)); dice.one_in(2); sleep(os::draw(dice, 1s, 3s))) {
    if (node->is_claimed) break;
    const Claim claim(world, *node);
    bring_down(*node, dice);
  }
  const Time earliest = now() + 4s;
  const auto is_ripe = [&] { return now() > earliest && world.disturbed.last_held() < now() - 5s; };
  if (!becomes_true(40s, is_ripe)) return;
  const Claim claim(world, *node);
  bring_down(*node, dice);
  note("restores the backup of {}", node->name());
  node->has_lost_data = true;
  node->machine().disk = backup.copy();
  node->machine().disk.health = os::Disk::Health::kSound;
  let_it_last(world, dice);
}

void step_clock(World& world, Dice& dice) {
  const Disturbance disturbance(world);
  Node& node = world.any_node(dice);
  const WrongClock wrong(world, node, pick<Time>(dice, {-1h, -5s, 5s, 1h}));
  let_it_last(world, dice);
}

constexpr unsigned kOfNode = Activity::kIsFault, kOfLinks = kOfNode | Activity::kNeedsCluster,
                   kOfData = kOfNode | Activity::kLosesDisk;

constexpr Activity kFaults[] = {
    {"restart a node", 6, kOfNode, restart_node},
    {"restart most nodes", 3, kOfNode, restart_most_nodes},
    {"pause", 3, kOfNode, pause_node},
    {"overload", 3, kOfNode, overload_node},
    {"cut a link", 3, kOfLinks, cut_link},
    {"split the network", 6, kOfLinks, split_network},
    {"half-open links", 1, kOfLinks, silence_connections},
    {"slow link", 1, kOfLinks, slow_link},
    {"upset a disk", 2, kOfNode, upset_disk},
    {"lose a disk", 2, kOfData, lose_disk},
    {"lose log files", 2, kOfData, lose_log_files},
    {"restore a backup", 3, kOfData, restore_backup},
    {"step a clock", 1, kOfNode, step_clock},
};

}  // namespace

std::span<const Activity> fault_activities() {
  return kFaults;
}

}  // namespace coney::sim::cluster
