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
  amqp::Table policy = draw_policy(dice, settings.type, queue->name, pick(dice, {0U, 0U, 10U}));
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
  queue->was_reconfigured = queue->has_unknown_policy = true;
  if (apply_policy(world.any_node(dice), queue->name, policy)) queue->has_unknown_policy = false;
}

void add_members(World& world, Dice& dice) {
  Queue* const queue = queue_with_members(world, dice);
  if (!queue) return;
  const Disturbance disturbance(world);
  const std::string& to = world.any_node(dice).name();
  const bool grows_all = dice.one_in(4);
  for (Queue& each : world.queues) each.has_changed_members |= grows_all || &each == queue;
  Node& node = world.any_node(dice);
  grows_all ? node.control({"grow", to, "all"}) : node.control({"add_member", queue->name, to});
}

// Guarantee 5: without --force, the replicas that remain have a majority that runs.
void check_majority_remains(World& world, const QueueRow& before, const Node& removed, Time began) {
  std::size_t remaining = 0, dead = 0;
  for (const Node& node : world.nodes) {
    if (&node == &removed || !before.members.contains(node.name())) continue;
    ++remaining;
    if (node.down_since() < began - 5s) ++dead;
  }
  if (!before.members.contains(removed.name()) || 2 * (remaining - dead) > remaining) return;
  violate(5, "{} has lost its majority by delete_member without --force", before.name);
}

void remove_members(World& world, Dice& dice) {
  Queue* const queue = queue_with_members(world, dice);
  if (!queue) return;
  const Disturbance disturbance(world);
  Node& node = world.any_node(dice);
  const Node& from = world.any_node(dice);
  const bool shrinks_all = dice.one_in(4);
  const bool is_first_change = !queue->has_changed_members;
  for (Queue& each : world.queues) each.has_changed_members |= shrinks_all || &each == queue;
  if (shrinks_all) return void(node.control({"shrink", from.name()}));
  const unsigned disturbances = world.disturbances;
  const Listing before = list_queues(node).value_or(Listing{});
  const Time began = now();
  const bool is_removed = bool(node.control({"delete_member", queue->name, from.name()}));
  if (is_removed && is_first_change && world.disturbances == disturbances &&
      before.contains(queue->name)) {
    check_majority_remains(world, before.at(queue->name), from, began);
  }
}

void purge_queue(World& world, Dice& dice) {
  Queue* const queue = world.any_queue(dice, [](const Queue& each) { return !each.is_stream(); });
  if (!queue) return;
  const Disturbance disturbance(world);
  const Time began = now();
  const Time former = std::exchange(queue->purged_until, os::kNever);
  if (!world.any_node(dice).control({"purge_queue", queue->name})) return;
  world.ledger.purged(*queue, began);
  if (former != os::kNever && queue->purged_until == os::kNever) queue->purged_until = now();
}

void delete_queue(World& world, Dice& dice) {
  Queue* const queue =
      world.any_queue(dice, [](const Queue& each) { return each.name != "q.loaded"; });
  if (!queue) return;
  const Disturbance disturbance(world);
  queue->may_vanish = true;
  if (world.any_node(dice).control({"delete_queue", queue->name})) queue->is_deleted = true;
}

void drain_node(World& world, Dice& dice) {
  Node* const node = unclaimed_node(world, dice);
  if (!node) return;
  const Claim claim(world, *node);
  node->control({"drain"});
  sleep(os::draw(dice, 0s, 3s));
  if (dice.one_in(2) || !node->control({"revive"})) node->stop();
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

// A node that is forgotten while it is only cut off has to find that out.
void replace_node(World& world, Dice& dice) {
  Node* const node = unclaimed_node(world, dice);
  if (!node) return;
  const Claim claim(world, *node);
  const bool is_cut_off = dice.one_in(3);
  note("{} {}", is_cut_off ? "cuts off" : "cuts the power of", node->name());
  std::optional<Cuts> cuts;
  is_cut_off ? cuts.emplace().isolate(world, *node) : node->cut_power();
  sleep(4s);
  node->has_lost_data = true;
  const unsigned disturbances = world.disturbances;
  const bool is_forgotten =
      bool(other_node(world, dice, *node).control({"forget_cluster_node", node->name()}));
  cuts.reset();
  const bool is_alone_at_work = world.disturbed.holders() == 1;
  if (is_cut_off && is_forgotten && !becomes_true(15s, [&] { return !node->is_up(); }) &&
      is_alone_at_work && world.disturbances == disturbances) {
    violate(9, "{} still serves clients although it was forgotten", node->name());
  }
  node->kill();
  node->wipe();
  sleep(os::draw(dice, 0s, 5s));
}

void administer(World& world, Dice& dice) {
  const bool is_user = dice.one_in(2);
  const std::pair<std::string, std::string> key(is_user ? "users" : "vhosts",
                                                fmt::format("made.{}", dice.below(1'000'000'000)));
  const std::string& name = key.second;
  Node& node = world.any_node(dice);
  if (!(is_user ? node.control({"add_user", name, name}) : node.control({"add_vhost", name})))
    return;
  if (dice.one_in(2)) return void(world.definitions[key] = true);
  const std::string vhost = is_user ? "/" : name, user = is_user ? name : "guest";
  world.any_node(dice).control({"set_permissions", "-p", vhost, user, ".*", ".*", ".*"});
  sleep(os::draw(dice, 0s, 2s));
  if (world.any_node(dice).control({is_user ? "delete_user" : "delete_vhost", name})) {
    world.definitions[key] = false;
  }
}

void import_definitions(World& world, Dice& dice) {
  Queue& queue = world.queues.emplace_back(
      Queue{fmt::format("imported.{}", dice.below(1'000'000'000)), {QueueType::kQuorum}});
  queue.may_vanish = true;
  queue.was_single = world.nodes.size() == 1;
  const std::string text = fmt::format(
      R"({{"queues": [{{"name": "{0}", "vhost": "/", "durable": true, "auto_delete": false,
                        "arguments": {{"x-queue-type": "quorum"}}}}],
           "bindings": [{{"source": "amq.topic", "vhost": "/", "destination": "{0}",
                          "destination_type": "queue", "routing_key": "#", "arguments": {{}}}}]}})",
      queue.name);
  if (world.any_node(dice).control({"import_definitions", "-"}, text)) queue.may_vanish = false;
}

constexpr Activity kOperations[] = {
    {"change a policy", 4, 0, change_policy},
    {"transfer leadership", 4, Activity::kNeedsCluster, transfer_leadership},
    {"add members", 2, Activity::kNeedsCluster | Activity::kRemovesReplicas, add_members},
    {"remove members", 3, Activity::kRemovesReplicas, remove_members},
    {"purge", 2, 0, purge_queue},
    {"delete a queue", 1, 0, delete_queue},
    {"drain", 2, 0, drain_node},
    {"stop and start the app", 1, 0, stop_and_start_app},
    {"leave and join", 1, Activity::kLosesDisk, leave_and_join},
    {"replace a node", 2, Activity::kLosesDisk, replace_node},
    {"users and vhosts", 2, 0, administer},
    {"import definitions", 1, 0, import_definitions},
};

}  // namespace

std::span<const Activity> operator_activities() {
  return kOperations;
}

}  // namespace coney::sim::cluster
