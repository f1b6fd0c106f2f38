#include "tests/sim/faults.h"

#include <numeric>

namespace coney::sim {

Faults::Faults(World& world, Cluster& cluster) : world_(world), cluster_(cluster) {
  Dice& dice = world.dice;
  for (unsigned& weight : weights_) weight = dice.percent(60) ? 1 + dice.below(10) : 0;
  weights_[static_cast<int>(Kind::kCrash)] += 1;
  const bool members_change = dice.percent(50);
  for (const Kind kind : {Kind::kAdd, Kind::kRemove, Kind::kReplace})
    if (!members_change) weights_[static_cast<int>(kind)] = 0;
  splits_at_changes_ = dice.percent(40);
  pause_ = dice.between(20, 400) * kMillisecond;

  NetworkHabits& network = world.network_habits;
  network.delay = dice.between(1, 10) * kMillisecond;
  network.late = dice.between(1, dice.percent(50) ? 50 : 500) * kMillisecond;
  network.late_percent = dice.percent(50) ? dice.below(40) : 0;
  network.loss_percent = dice.percent(50) ? dice.below(20) : 0;
  network.repeat_percent = dice.percent(50) ? dice.below(50) : 0;
  DiskHabits& disk = world.disk_habits;
  disk.sync = dice.between(1, 10) * kMillisecond;
  disk.slow_sync = dice.between(1, dice.percent(50) ? 50 : 3000) * kMillisecond;
  disk.slow_percent = dice.percent(50) ? dice.below(60) : 0;
  disk.fails_in = dice.percent(30) ? dice.between(200, 2000) : 0;
}

void Faults::begin() {
  next();
}

void Faults::end() {
  over_ = true;
  world_.trace.say(0, "the network is whole again");
  world_.network.heal();
  world_.network_habits = {};
  world_.disk_habits = {};
}

void Faults::next() {
  world_.schedule.after(1 + world_.dice.below(2 * pause_), [this] {
    if (over_) return;
    std::uint64_t drawn =
        world_.dice.below(std::accumulate(weights_.begin(), weights_.end(), std::uint64_t{0}));
    int kind = 0;
    for (; drawn >= weights_[static_cast<std::size_t>(kind)]; ++kind)
      drawn -= weights_[static_cast<std::size_t>(kind)];
    happen(static_cast<Kind>(kind));
    next();
  });
}

int Faults::any_member() {
  int number = 0;
  do {
    number = static_cast<int>(world_.dice.between(1, kNodes));
  } while (cluster_.node(number).member() == MemberId{});
  return number;
}

void Faults::happen(Kind kind) {
  const int one = any_member();
  const int other = any_member();
  switch (kind) {
    case Kind::kCrash:
      return crash(one);
    case Kind::kCutPair:
      world_.trace.say(one, "and node{} do not hear each other", other);
      world_.network.cut(one, other);
      return world_.network.cut(other, one);
    case Kind::kCutOneWay:
      world_.trace.say(one, "is not heard by node{}", other);
      return world_.network.cut(one, other);
    case Kind::kCutOff:
      return cut_off(one);
    case Kind::kSplit:
      return split(world_.dice.below(1U << kNodes));
    case Kind::kStall:
      return stall_leader();
    case Kind::kHeal:
      return heal();
    case Kind::kTransfer:
      return transfer();
    case Kind::kAllCrash:
      for (int number = 1; number <= kNodes; ++number) crash(number);
      return;
    case Kind::kCrashTwo:
      return crash_leader_and(one);
    case Kind::kAdd:
      for (int number = 1; number <= kNodes && cluster_.settled(); ++number)
        if (cluster_.node(number).member() == MemberId{}) return cluster_.add(number);
      return;
    case Kind::kRemove:
      if (cluster_.is_wanted(one) && cluster_.wanted_count() > 2 && !cluster_.is_replacing())
        cluster_.remove(one);
      return;
    case Kind::kReplace:
      if (cluster_.settled() && cluster_.wanted_count() > 2) cluster_.replace(one);
      return;
  }
}

void Faults::crash(int number, Time least_down) {
  Node& node = cluster_.node(number);
  if (!node.up()) return;
  node.crash("crashes");
  world_.schedule.after(least_down + world_.dice.below(2 * kSecond), [this, &node] {
    if (!over_) node.start();
  });
}

// So what the other had acknowledged has to be on its disk.
void Faults::crash_leader_and(int number) {
  Node* const leader = cluster_.leader();
  Node& other = cluster_.node(number);
  if (!leader || leader == &other) return;
  for (int one = 1; one <= kNodes; ++one)
    if (&cluster_.node(one) == leader) crash(one, kSecond);
  other.crash("crashes, and is back at once");
  other.start();
}

void Faults::cut_off(int node) {
  world_.trace.say(node, "is cut off");
  for (int other = 1; other <= kNodes; ++other) {
    world_.network.cut(node, other);
    world_.network.cut(other, node);
  }
}

// Two halves, each of which may hold a majority of some members. `half` has a bit for each node.
void Faults::split(std::uint64_t half) {
  const auto side = [half](int node) { return half >> (node - 1) & 1; };
  std::string others;
  for (int from = 1; from <= kNodes; ++from) {
    if (side(from) != 0) others += fmt::format(" {}", from);
    for (int to = 1; to <= kNodes; ++to)
      if (side(from) != side(to)) world_.network.cut(from, to);
  }
  world_.trace.say(0, "nodes{} hear only each other, and so do the rest", others);
  if (world_.dice.percent(50))
    world_.schedule.after(world_.dice.between(300, 1000) * kMillisecond, [this] { heal(); });
}

// It is back before its disk has done what it was given; others may have led meanwhile.
void Faults::stall_leader() {
  Node* const leader = cluster_.leader();
  if (!leader) return;
  const Time healed = world_.dice.between(300, 1000) * kMillisecond;
  leader->stall_disk(world_.schedule.now() + healed + world_.dice.below(300) * kMillisecond);
  for (int node = 1; node <= kNodes; ++node)
    if (&cluster_.node(node) == leader) cut_off(node);
  world_.schedule.after(healed, [this] { heal(); });
}

// Members are told different things by two leaders, if R2 lets them. For that, a change must reach
// at most one other member.
void Faults::change_members() {
  if (!cluster_.change_members() || !splits_at_changes_ || over_ || world_.dice.one_in(4)) return;
  std::uint64_t half = 1U << (any_member() - 1);
  for (int node = 1; node <= kNodes; ++node)
    if (&cluster_.node(node) == cluster_.leader()) half |= 1U << (node - 1);
  world_.network.heal();
  split(half);
  happen(Kind::kRemove);
}

void Faults::heal() {
  world_.trace.say(0, "all hear each other again");
  world_.network.heal();
}

void Faults::transfer() {
  Node* const leader = cluster_.leader();
  const MemberId to = cluster_.node(any_member()).member();
  if (!leader) return;
  if (leader->group()->transfer(to, world_.now()))
    world_.trace.say(0, "the lead is handed to member {}", static_cast<int>(to));
  leader->finish_turn();
}

int Faults::spare_node() {
  if (!cluster_.settled() || !world_.dice.percent(70)) return 0;
  return cluster_.wanted_count() >= 3 ? any_member() : 0;
}

}  // namespace coney::sim
