// An operator with coneyctl, who does not know which faults are under way.

#include "tests/sim/cluster/activities/claim.h"
#include "tests/sim/cluster/checks/listing.h"
#include "tests/sim/cluster/setup.h"

namespace coney::sim::cluster {
namespace {

Queue* replicated_queue(World& world, Dice& dice) {
  return world.any_queue(dice, [](const Queue& queue) { return queue.settings.is_replicated(); });
}

// The members of a mirrored queue follow its policy.
Queue* queue_with_members(World& world, Dice& dice) {
  return world.any_queue(
      dice, [](const Queue& queue) { return queue.settings.type != QueueType::kClassic; });
}

// The operator tries another node if the first one is down.
Node& node_to_work_at(World& world, Dice& dice) {
  Node* node = &pick(dice, world.nodes);
  for (int tries = 0; tries != 3 && !node->is_up(); ++tries) node = &pick(dice, world.nodes);
  return *node;
}

std::set<std::string> running_nodes(const Node& node) {
  std::set<std::string> names;
  const HttpAnswer rows = node.get("/api/nodes?columns=name,running");
  if (!rows) return names;
  for (const boost::json::value& row : rows.body.as_array()) {
    if (row.at("running").as_bool()) names.emplace(row.at("name").as_string());
  }
  return names;
}

// Guarantee 5: a command without --force does not drop running replicas in favour of those that the
// node knows to be away. Returns whether the command has succeeded.
bool keep_majority(World& world, Node& node, const Queue& queue,
                   const std::function<CommandResult()>& command) {
  // One disturbance may end a node more than once.
  const auto count_events = [&world] {
    unsigned events = world.disturbances;
    for (const Node& each : world.nodes) events += 2 * each.starts() + (each.process() ? 0 : 1);
    return events;
  };
  const unsigned events = count_events();
  // An earlier command, which was judged while more nodes ran, may take effect during this one.
  const bool is_first = world.removing_members.holders() == 0;
  const Holding removing(world.removing_members);
  const std::set<std::string> running = running_nodes(node);
  // The others notice only after some seconds that a node has lost its power.
  const bool knows_truth = std::ranges::all_of(world.nodes, [&](const Node& each) {
    return !running.contains(each.name()) || each.up_since() < now();
  });
  // The metadata leader decides, and may notice a little later that a node is silent.
  if (running.size() != world.nodes.size()) sleep(500ms);
  const QueueRow before = list_queues(node).value_or(Listing{})[queue.name];
  if (!command()) return false;
  const QueueRow after = list_queues(node).value_or(Listing{})[queue.name];
  // A node is away for a moment when a direct link replaces its detour.
  const auto is_running_again = [&] {
    return list_queues(node).value_or(Listing{})[queue.name].state == "running";
  };
  if (is_first && knows_truth && before.state == "running" && after.state == "minority" &&
      after.members.size() < before.members.size() && running_nodes(node) == running &&
      count_events() == events && !becomes_true(500ms, is_running_again, 100ms)) {
    violate(5, "{} has lost its majority by a command without --force", queue.name);
  }
  return true;
}

void transfer_leadership(World& world, Dice& dice) {
  const Disturbance disturbance(world);
  const Queue* const queue = replicated_queue(world, dice);
  Node& node = world.any_node(dice);
  if (!queue || dice.one_in(4)) return void(node.control({"rebalance", "all"}));
  node.control({"transfer_leadership", queue->name, world.any_node(dice).name()});
}

void change_policy(World& world, Dice& dice) {
  Queue* const queue =
      world.any_queue(dice, [](const Queue& each) { return !each.has_unknown_policy; });
  if (!queue) return;
  const Disturbance disturbance(world);
  Settings& settings = queue->settings;
  amqp::Table policy = draw_policy(dice, settings.type, queue->name,
                                   {pick(dice, {0U, 0U, 10U}), {}, world.plan.rule_percent});
  // Arguments that clients rely on stay.
  for (const char* key : {"overflow", "dead-letter-strategy", "dead-letter-exchange",
                          "dead-letter-routing-key", "initial-cluster-size"}) {
    const amqp::Value* const former = settings.policy.find(key);
    former ? policy.set(key, *former) : void(policy.erase(key));
  }
  const bool may_mirror = settings.type == QueueType::kClassic && queue->is_durable;
  if (may_mirror && (settings.has("ha-mode") ? dice.one_in(3) : !dice.one_in(3))) {
    draw_mirroring(dice, world.nodes.size(), policy);
  }
  if (policy.empty() && settings.policy.empty()) return;
  settings.policy = policy;
  note_settings(world, *queue);
  if (may_mirror) queue->home = nullptr;
  queue->has_unknown_policy = true;
  Node& node = node_to_work_at(world, dice);
  const auto apply = [&] { return apply_policy(node, queue->name, policy); };
  if (keep_majority(world, node, *queue, apply)) queue->has_unknown_policy = false;
}

// A command for all queues also concerns those that are declared while it is under way.
void note_change_of_members(World& world, Queue& queue, bool concerns_all) {
  (concerns_all ? world.has_changed_all_members : queue.has_changed_members) = true;
}

void add_members(World& world, Dice& dice) {
  Queue* const queue = queue_with_members(world, dice);
  if (!queue) return;
  const Disturbance disturbance(world);
  const std::string& to = world.any_node(dice).name();
  const bool grows_all = dice.one_in(4);
  note_change_of_members(world, *queue, grows_all);
  Node& node = node_to_work_at(world, dice);
  grows_all ? node.control({"grow", to, "all"}) : node.control({"add_member", queue->name, to});
}

void remove_members(World& world, Dice& dice) {
  Queue* const queue = queue_with_members(world, dice);
  if (!queue) return;
  const Disturbance disturbance(world);
  Node& node = node_to_work_at(world, dice);
  const Node& from = pick(dice, world.nodes);
  const bool shrinks_all = dice.one_in(4);
  note_change_of_members(world, *queue, shrinks_all);
  for (Queue& each : world.queues) {
    if (each.settings.is_replicated() && (shrinks_all || &each == queue)) each.home = nullptr;
  }
  keep_majority(world, node, *queue, [&] {
    return shrinks_all ? node.control({"shrink", from.name()})
                       : node.control({"delete_member", queue->name, from.name()});
  });
}

void purge_queue(World& world, Dice& dice) {
  Queue* const queue = world.any_queue(dice, [](const Queue& each) { return !each.is_stream(); });
  if (!queue) return;
  const Disturbance disturbance(world);
  const Time began = now();
  ++queue->open_purges;
  if (!world.any_node(dice).control({"purge_queue", queue->name})) return;
  world.ledger.purged(*queue, began);
  queue->end_purge();
}

void delete_queue(World& world, Dice& dice) {
  Queue* const queue =
      world.any_queue(dice, [](const Queue& each) { return each.name != "q.loaded"; });
  if (!queue) return;
  const Disturbance disturbance(world);
  queue->may_vanish = true;
  Node& node = world.any_node(dice);
  const auto delete_by_amqp = [&](Client& client) {
    client.call<amqp::QueueDeleteOk>(amqp::QueueDelete{.queue = queue->name});
    note("has deleted {} at {}", queue->name, node.name());
  };
  queue->is_deleted |= dice.one_in(2) ? world.attempt(node, delete_by_amqp)
                                      : bool(node.control({"delete_queue", queue->name}));
}

void drain_node(World& world, Dice& dice) {
  Node* const node = unclaimed_node(world, dice);
  if (!node) return;
  const Claim claim(world, *node);
  Node& entry = dice.one_in(2) ? *node : node_to_work_at(world, dice);
  // A relayed request that has timed out could still arrive after the revival.
  if (!entry.control({"drain", "-n", node->name()}) && &entry != node) return node->stop();
  sleep(os::draw(dice, 0s, 3s));
  if (dice.one_in(2) || !node->control({"revive"})) node->stop();
}

// The simulated nodes keep no lines, so this checks only that the stream is served.
void follow_log(World& world, Dice& dice) {
  const Time began = now();
  Node &entry = world.any_node(dice), &source = pick(dice, world.nodes);
  const CommandResult result =
      entry.control({"log_tail_stream", "-q", "-d", "3", "-n", source.name()});
  if (world.is_calm_since(began) && !result)
    violate(6, "{} cannot follow the log of {}: {}", entry.name(), source.name(), result.errors);
}

void stop_and_start_app(World& world, Dice& dice) {
  Node* const node = unclaimed_node(world, dice);
  if (!node) return;
  const Claim claim(world, *node);
  const bool is_stopped = bool(node->control({"stop_app"}));
  sleep(os::draw(dice, 0s, world.plan.longest_fault));
  if (!is_stopped || !node->control({"start_app"})) node->stop();
}

void leave_and_join(World& world, Dice& dice) {
  Node* const node = unclaimed_node(world, dice);
  if (!node) return;
  const Claim claim(world, *node);
  if (!node->control({"stop_app"})) return node->stop();
  node->has_lost_data = true;
  const bool is_back = node->control({"reset"}) &&
                       node->control({"join_cluster", other_node(world, dice, *node).name()}) &&
                       node->control({"start_app"});
  if (is_back) return;
  node->stop();
  node->wipe();
}

// A node that is forgotten while it is only cut off has to find that out, once nothing else is in
// its way. The caller holds one disturbance.
void await_withdrawal(const World& world, const Node& node) {
  Time quiet_since = now();
  unsigned disturbances = world.disturbances;
  becomes_true(60s, [&] {
    const bool has_news = std::exchange(disturbances, world.disturbances) != world.disturbances;
    if (has_news || world.disturbed.holders() != 1) quiet_since = now();
    if (!node.is_up() || now() < quiet_since + 15s) return !node.is_up();
    violate(9, "{} still serves clients although it was forgotten", node.name());
  });
}

void replace_node(World& world, Dice& dice) {
  Node* const node = unclaimed_node(world, dice);
  if (!node) return;
  const Claim claim(world, *node);
  const bool is_cut_off = dice.one_in(2);
  note("{} {}", is_cut_off ? "cuts off" : "cuts the power of", node->name());
  std::optional<Cuts> cuts;
  is_cut_off ? cuts.emplace().isolate(world, *node) : node->cut_power();
  sleep(4s);
  node->has_lost_data = true;
  const bool is_forgotten =
      bool(other_node(world, dice, *node).control({"forget_cluster_node", node->name()}));
  cuts.reset();
  if (is_cut_off && is_forgotten) await_withdrawal(world, *node);
  node->kill();
  node->wipe();
  sleep(os::draw(dice, 0s, 5s));
}

constexpr Activity kOperations[] = {
    {"change a policy", 6, Activity::kChangesReplicas, change_policy},
    {"transfer leadership", 4, Activity::kNeedsCluster, transfer_leadership},
    {"add members", 2, Activity::kNeedsCluster | Activity::kChangesReplicas, add_members},
    {"remove members", 4, Activity::kRemovesReplicas | Activity::kChangesReplicas, remove_members},
    {"purge", 2, 0, purge_queue},
    {"delete a queue", 2, 0, delete_queue},
    {"drain", 2, 0, drain_node},
    {"follow a log", 1, Activity::kNeedsCluster, follow_log},
    {"stop and start the app", 1, 0, stop_and_start_app},
    {"leave and join", 1, Activity::kLosesDisk, leave_and_join},
    {"replace a node", 2, Activity::kLosesDisk, replace_node},
};

}  // namespace

std::span<const Activity> operator_activities() {
  return kOperations;
}

}  // namespace coney::sim::cluster
