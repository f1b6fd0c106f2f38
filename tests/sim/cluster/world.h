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

class TrackedName;

// Where publishers send to, and the queues that this reaches.
struct Route {
  std::string exchange, key;
  std::vector<Queue*> queues;
  bool is_relayed = false;    // See Message.
  bool numbers_keys = false;  // Each message adds a word of its own to the key.
};

struct World {
  explicit World(const Plan& its_plan) : plan(its_plan), ledger(*this) {}

  // No fault and no operator has been at work since ten seconds before this time.
  bool is_calm_since(Time time) const { return disturbed.last_held() + 10s < time; }
  // The same, but for one disturbance that the caller holds.
  bool is_only_disturbance(unsigned disturbances_before) const {
    return disturbed.holders() == 1 && disturbances == disturbances_before + 1;
  }
  bool has_changed_members(const Queue& queue) const {
    return has_changed_all_members || queue.has_changed_members;
  }
  bool has_lost_data() const;
  // The queue's only replica may have been on a disk that was lost.
  bool may_have_lost(const Queue& queue) const;
  bool may_be_gone(const Queue& queue) const;
  // Some offsets of the stream may have no message.
  bool may_have_holes(const Queue& stream) const;
  // Sessions end with this. While all is calm, the cluster has no reason to close one.
  void judge(const Closed& closed, Time session_began, const Queue* queue) const;

  // These three prefer the plan's focus.
  Node& any_node(Dice& dice) {
    return dice.percent(plan.node_focus_percent) ? nodes[plan.focused_node % nodes.size()]
                                                 : pick(dice, nodes);
  }
  const Route& any_route(Dice& dice) const {
    return dice.percent(plan.queue_focus_percent) ? routes.front() : pick(dice, routes);
  }
  // Null if there is none.
  Queue* any_queue(Dice& dice, const std::function<bool(const Queue&)>& suits);
  // Returns whether the session went through.
  bool attempt(Node& node, const std::function<void(Client&)>& session) const;
  // Starts a simulated thread of the clients' process.
  static os::Thread& start_thread(std::string name, std::function<void()> work);
  static void join(os::Thread& thread);

  const Plan& plan;
  std::deque<Node> nodes;
  std::optional<Node> single_node;  // to compare with; not part of the cluster
  std::optional<Node> old_broker;   // The cluster moves in from it.
  std::deque<Queue> queues;
  std::vector<Route> routes;
  Ledger ledger;
  // By its path in the HTTP API: must the object be there at the end?
  std::map<std::string, bool> definitions;
  // Queues that have to go by themselves, each with a test of whether it is due at the end.
  std::map<std::string, std::function<bool()>> temporary_queues;
  // Each check of convergence runs these, unless a disaster has cost a majority its data.
  std::vector<std::function<void()>> lasting_checks;
  // These hold after a disaster as well.
  std::vector<std::function<void()>> checks_after_disaster;
  // The hash of the bare message, for each message that was published in the format of AMQP 1.0.
  std::map<MessageId, std::size_t> bare_messages;
  std::vector<Queue*> partitions;  // Of the super stream, which a run with stream clients has.
  std::vector<std::shared_ptr<TrackedName>> tracked_names;
  // The login application does not answer for these users. True means that a node has asked.
  std::map<std::string, bool> held_logins;

  Condition disturbed;
  Condition removing_members;
  // Steps hold this until they have made their last check, and the audit keeps the calm so long.
  Condition awaited_checks;
  Condition flooded;       // A large backlog is being published, which can fill links and logs.
  Time slow_confirm_at{};  // When a publisher had last waited more than half a second.
  unsigned disturbances = 0;
  bool has_restarted = false;
  bool has_restored_most_disks = false;
  bool has_lost_only_log = false;  // The only node of some queues has lost a part of its log.
  bool has_failed_writes = false;
  bool has_moved_clocks = false;
  bool has_login_application = false;
  bool has_changed_all_members = false;
  Time busy_until{};                  // Publishers stop then.
  Time clients_left_at = os::kNever;  // From then on only the audit uses the queues.
  bool is_audited = false;            // The faults have ended, and all nodes serve.
  bool is_over = false;               // Consumers stop, too.
};

// A name that no other step uses.
std::string fresh_name(Dice& dice, std::string_view kind);

// A fault or an operator's action lasts while this lives.
class Disturbance {
 public:
  explicit Disturbance(World& world) : holding_(world.disturbed) { ++world.disturbances; }

 private:
  Holding holding_;
};

}  // namespace coney::sim::cluster
