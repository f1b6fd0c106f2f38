#include "tests/sim/trial.h"

#include "tests/sim/faults.h"
#include "tests/sim/numbers.h"

namespace coney::sim {
namespace {

constexpr Time kFaults = 10 * kSecond;
constexpr Time kHealed = 10 * kSecond;  // then at the latest

class Trial {
 public:
  explicit Trial(const TrialOptions& options)
      : world_(options.seed, options.trace),
        load_(prepared(world_, options)),
        cluster_(world_, members_at_first(), [this] { return load_.make_machine(); }),
        faults_(world_, cluster_) {
    if (options.reuse_ids) cluster_.reuse_ids();
  }

  void run() {
    load_.begin(cluster_);
    reconcile();
    faults_.begin();
    world_.schedule.run_until(kFaults);
    const int down = faults_.spare_node();
    faults_.end();
    if (down != 0) cluster_.node(down).crash("stays down");
    start_all_but(down);
    wait("a majority confirms nothing",
         [&, before = load_.confirmed()] { return load_.confirmed() > before + 3; });
    start_all_but(0);
    wait("the members are not those that are wanted", [&] { return cluster_.settled(); });
    load_.stop();
    wait("members do not apply the same", [&] { return all_applied(); });
    load_.check(cluster_);
  }

  void describe() {
    for (int number = 1; number <= kNodes; ++number) cluster_.node(number).describe();
  }

  TrialResult result() const { return {{}, load_.confirmed(), world_.history.leaders()}; }

 private:
  int members_at_first() {
    if (world_.dice.percent(50)) return 3;
    // Only with an even number of members can two changes leave majorities that do not overlap.
    return world_.dice.percent(40) ? 4 : static_cast<int>(world_.dice.between(1, kNodes));
  }

  static World& prepared(World& world, const TrialOptions& options) {
    world.options.heartbeat = 50;
    world.options.election = 250;
    world.options.install = 1000;
    world.options.in_flight = 16;
    world.options.trailing = 24;
    world.options.limits = {.kept = 2000, .kept_for_catching_up = 20'000};
    if (options.seed % 2 == 0) world.options.limits.window = 400;
    if (options.seed % 3 == 0) world.options.repeated = 0;
    world.options.kept_when_shared = world.dice.one_in(2) ? 20 : 0;
    world.options.quiesce_after = world.dice.one_in(2) ? 5 : 0;
    world.options.slowdown = 3;
    world.options.rules = options.raft;
    return world;
  }

  void reconcile() {
    // Some trials ask a new leader for a change before it can have committed an entry.
    world_.schedule.after((faults_.splits_at_changes() ? 2 : 50) * kMillisecond, [this] {
      faults_.change_members();
      reconcile();
    });
  }

  void start_all_but(int down) {
    for (int number = 1; number <= kNodes; ++number)
      if (number != down) cluster_.node(number).start();
  }

  template <typename Done>
  void wait(const char* otherwise, Done done) {
    const Time end = world_.schedule.now() + kHealed;
    while (!done()) {
      if (world_.schedule.now() >= end) throw Violation(otherwise);
      world_.schedule.run_until(world_.schedule.now() + 20 * kMillisecond);
    }
  }

  bool all_applied() {
    Node* const leader = cluster_.leader();
    if (!leader || leader->group()->applied() != leader->group()->last()) return false;
    for (int number = 1; number <= kNodes; ++number) {
      Node& node = cluster_.node(number);
      if (node.member() == MemberId{}) continue;
      if (!node.up() || node.group()->applied() != leader->group()->applied()) return false;
    }
    return true;
  }

  World world_;
  NumbersLoad load_;
  Cluster cluster_;
  Faults faults_;
};

}  // namespace

TrialResult run_trial(const TrialOptions& options) {
  Trial trial(options);
  try {
    trial.run();
  } catch (const Violation& violation) {
    trial.describe();
    TrialResult result = trial.result();
    result.violation = violation.what();
    return result;
  }
  return trial.result();
}

}  // namespace coney::sim
