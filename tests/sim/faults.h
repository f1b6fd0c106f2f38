#pragma once
// What goes wrong in a trial: each has some kinds of faults, more or less often, and lacks others,
// so that no kind hides what another would show.

#include <cstdint>

#include "tests/sim/cluster.h"

namespace coney::sim {

class Faults {
 public:
  // Chooses the trial's kinds, and the habits of network and disk.
  Faults(World& world, Cluster& cluster);

  void begin();
  // No new ones; the network is whole, disks are quick. Nodes that are down stay down.
  void end();
  // Lets the leader take a step towards the wanted members; the network may break at that moment.
  void change_members();
  bool splits_at_changes() const { return splits_at_changes_; }
  // A member that may stay down without harm, or 0: the others have a majority of any members that
  // may be in force.
  int spare_node();

 private:
  enum class Kind : std::uint8_t {
    kCrash,
    kCutPair,
    kCutOneWay,
    kCutOff,
    kSplit,
    kStall,
    kHeal,
    kTransfer,
    kAllCrash,
    kCrashTwo,
    kAdd,
    kRemove,
    kReplace
  };
  static constexpr int kKinds = 13;

  void next();
  void happen(Kind kind);
  void crash(int node, Time least_down = kMillisecond);
  void crash_leader_and(int node);
  void cut_off(int node);
  void split(std::uint64_t half);
  void stall_leader();
  void heal();
  void transfer();
  int any_member();

  World& world_;
  Cluster& cluster_;
  std::array<unsigned, kKinds> weights_{};
  Time pause_ = 0;
  bool splits_at_changes_ = false;
  bool over_ = false;
};

}  // namespace coney::sim
