#pragma once
// Everything that the steps of one run share.

#include <deque>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "tests/sim/cluster/checks/ledger.h"
#include "tests/sim/cluster/client.h"
#include "tests/sim/cluster/plan.h"
#include "tests/sim/cluster/queue.h"

namespace coney::sim::cluster {

// Where publishers send to, and the queues that this reaches.
struct Route {
  std::string exchange, key;
  std::vector<Queue*> queues;
};

struct World {
  explicit World(const Plan& its_plan) : plan(its_plan), ledger(*this) {}

  // No fault and no operator has been at work since ten seconds before this time.
  bool is_calm_since(Time time) const { return disturbed.last_held() + 10s < time; }
  bool has_lost_data() const;
  // The queue's only replica may have been on a disk that was lost.
  bool may_have_lost(const Queue& queue) const;
  bool may_be_gone(const Queue& queue) const;
  // The queue was shrinking to one replica, or growing from one, when a disk was lost. It may have
  // lost its majority for good, and then it can only be deleted.
  bool may_be_stuck(const Queue& queue) const {
    return queue.was_reconfigured && may_have_lost(queue);
  }
  // Sessions end with this. While all is calm, the cluster has no reason to close one.
  void judge(const Closed& closed, Time session_began, const Queue* queue) const;

  Node& any_node(Dice& dice) { return pick(dice, nodes); }
  // Null if there is none.
  Queue* any_queue(Dice& dice, const std::function<bool(const Queue&)>& suits);
  // Starts a simulated thread of the clients' process.
  static os::Thread& start_thread(std::string name, std::function<void()> work);
  static void join(os::Thread& thread);

  const Plan& plan;
  std::deque<Node> nodes;
  std::vector<std::unique_ptr<Node>> single_nodes;  // to compare with; not part of the cluster
  std::deque<Queue> queues;
  std::vector<Route> routes;
  Ledger ledger;
  // By the section of exported definitions and the name: must the object be there at the end?
  std::map<std::pair<std::string, std::string>, bool> definitions;

  Condition disturbed;
  unsigned disturbances = 0;
  bool has_restarted = false;
  bool has_moved_clocks = false;
  Time busy_until{};     // Publishers stop then.
  bool is_over = false;  // Consumers stop, too.
};

// A fault or an operator's action lasts while this lives.
class Disturbance {
 public:
  explicit Disturbance(World& world) : holding_(world.disturbed) { ++world.disturbances; }

 private:
  Holding holding_;
};

}  // namespace coney::sim::cluster
