// Does the cluster serve its clients while a part of it is away, and answer when most of it is?

#include <algorithm>

#include "tests/sim/cluster/activities/claim.h"
#include "tests/sim/cluster/checks/audit.h"
#include "tests/sim/cluster/checks/probes.h"
#include "tests/sim/cluster/protocols/mqtt_checks.h"
#include "tests/sim/cluster/publisher.h"
#include "tests/sim/cluster/setup.h"

namespace coney::sim::cluster {
namespace {

void probe_with_link_cut(World& world, Dice& dice) {
  Node& node = world.any_node(dice);
  Node& other = other_node(world, dice, node);
  const Listing listing = existing_queues(node);
  const Disturbance disturbance(world);
  note("cuts the link between {} and {}", node.name(), other.name());
  Cuts cuts;
  cuts.cut_both_ways(node, other);
  sleep(10s);
  probe_all(world, queues_where(world, listing, [](const QueueRow&) { return true; }));
  probe_mqtt(world);
}

Queue& declare_another_queue(World& world, Dice& dice, Node& node, QueueType type) {
  Queue& queue = new_queue(world, dice, type);
  if (!world.attempt(node, [&](Client& client) { declare(client, queue); })) {
    violate(7, "{} cannot be declared at {}", queue.name, node.name());
  }
  queue.may_vanish = false;
  return queue;
}

void await_start(const Node& node) {
  const auto is_up = [&] { return node.is_up(); };
  if (!becomes_true(20s, is_up, 1ms)) violate(9, "{} does not come up", node.name());
}

void kill_and_start(World& world, const std::vector<Node*>& nodes) {
  for (Node* node : nodes) {
    const Claim claim(world, *node);
    note("kills {}", node->name());
    node->kill();
  }
  for (const Node* node : nodes) await_start(*node);
}

// No command without --force may take a queue's running majority, even if nodes restart before
// the change is complete.
void change_replicas(World& world, Dice& dice) {
  std::vector<const Activity*> urn;
  for (const Activity& activity : operator_activities()) {
    if ((activity.traits & Activity::kChangesReplicas) == 0) continue;
    urn.insert(urn.end(), activity.weight, &activity);
  }
  for (std::uint64_t n = dice.between(1, 6); n != 0; --n) {
    pick(dice, urn)->run(world, dice);
    const unsigned percent = pick(dice, {0U, 40U, 100U});
    std::vector<Node*> killed;
    for (Node& node : world.nodes) {
      if (!node.is_claimed && dice.percent(percent)) killed.push_back(&node);
    }
    kill_and_start(world, killed);
  }
}

void probe_with_nodes_down(World& world, Dice& dice) {
  const Listing listing = existing_queues(world.any_node(dice));
  std::deque<Claim> claims;
  std::set<std::string> down;
  const std::size_t count = dice.one_in(4) ? 0 : (world.nodes.size() - 1) / 2;
  while (down.size() != count) {
    Node* const node = unclaimed_node(world, dice);
    if (!node) continue;
    claims.emplace_back(world, *node);
    const auto viewer = down.empty() ? watch_probes(world, *node) : nullptr;
    note("cuts the power of {}", node->name());
    node->cut_power();
    down.insert(node->name());
  }
  if (!world.has_lost_data() && !dice.one_in(4)) {
    sleep(pick<Time>(dice, {0s, 4s, 4s}));
    change_replicas(world, dice);
  }
  sleep(10s);
  Queues queues = queues_where(world, listing, [&](const QueueRow& row) {
    const auto is_down = [&](const std::string& name) { return down.contains(name); };
    const auto lost = static_cast<std::size_t>(std::ranges::count_if(row.members, is_down));
    return 2 * lost < row.members.size();
  });
  // A queue that is declared while nodes are down has to work as well.
  for (Node& node : world.nodes) {
    if (node.process())
      queues.push_back(&declare_another_queue(world, dice, node, QueueType::kQuorum));
  }
  probe_all(world, queues);
  probe_mqtt(world);
}

// The first start shows how long a start takes, so that SIGTERM can hit any part of a later one.
void restart_with_interruptions(Node& node, Dice& dice) {
  const auto restart = [&node] {
    note("restarts {}", node.name());
    node.stop();
    node.start();
  };
  restart();
  const Time began = now();
  await_start(node);
  const Time duration = now() - began;
  if (dice.one_in(2)) return;
  restart();
  for (std::uint64_t n = dice.between(1, 4); n != 0; --n) {
    sleep(os::draw(dice, 0s, duration));
    restart();
  }
  await_start(node);
}

// A node that says that it has started serves every queue at once, also that of a distant node.
void probe_after_restarts(World& world, Dice& dice) {
  for (Node& node : world.nodes) declare_another_queue(world, dice, node, QueueType::kClassic);
  for (Node& node : world.nodes) {
    const Listing listing = existing_queues(node);
    const Claim claim(world, node);
    const Node& far = other_node(world, dice, node);
    Time& delay = os::system().network.route(far.machine(), node.machine()).delay;
    // With the smallest window a distant link would carry a backlog for many seconds.
    const Time distant = world.plan.system.network.window > (8 << 10) ? 100ms : delay;
    const Time usual = std::exchange(delay, pick<Time>(dice, {delay, distant}));
    restart_with_interruptions(node, dice);
    if (node.has_used_detour())
      sleep(3s);  // The change to the direct link nacks what is under way.
    // A queue with two replicas has lost its majority in an earlier restart, and may still elect.
    const auto is_elsewhere = [&](const QueueRow& row) {
      return !row.members.contains(node.name()) && row.members.size() != 2;
    };
    Queues queues = queues_where(world, listing, is_elsewhere);
    // A replicated queue lets its publisher wait, and the later probes would not come at once.
    std::ranges::stable_sort(queues, {},
                             [](const Queue* queue) { return queue->settings.is_replicated(); });
    probe_through(world, node, queues);
    delay = usual;
    sleep(1s);
  }
}

using Request = void (*)(Client& client, const std::string& queue);

constexpr Request kRequests[] = {
    [](Client& client, const std::string& queue) { client.get(queue, false); },
    [](Client& client, const std::string& queue) {
      client.call<amqp::BasicConsumeOk>(amqp::BasicConsume{.queue = queue, .consumer_tag = "c"});
      client.call<amqp::BasicCancelOk>(amqp::BasicCancel{"c"});
    },
    [](Client& client, const std::string& queue) {
      client.call<amqp::QueuePurgeOk>(amqp::QueuePurge{.queue = queue});
    },
    [](Client& client, const std::string& queue) {
      client.call<amqp::QueueDeclareOk>(amqp::QueueDeclare{.queue = queue, .passive = true});
    },
    [](Client& client, const std::string& queue) {
      client.call<amqp::QueueBindOk>(amqp::QueueBind{0, queue, "amq.direct", queue});
    },
    [](Client& client, const std::string& queue) {
      client.call<amqp::TxSelectOk>(amqp::TxSelect{});
      client.publish({.routing_key = queue}, {.delivery_mode = 2}, "");
      client.call<amqp::TxCommitOk>(amqp::TxCommit{});
    },
    [](Client& client, const std::string& queue) {
      client.call<amqp::QueueDeleteOk>(amqp::QueueDelete{.queue = queue});
    },
};

// The channels wait side by side, and a channel that needs none of the queues does not wait at all.
void ask_on_many_channels(Client& client, const std::vector<std::string>& queues) {
  const Time began = now();
  for (const std::string& queue : queues) {
    client.call_aside(amqp::QueueDeclare{.queue = queue, .passive = true});
  }
  client.call<amqp::BasicQosOk>(amqp::BasicQos{});
  if (now() > began + 3s)
    violate(7, "a channel at {} has waited for the queues of other channels", client.node().name());
  client.await_side_channels();
}

// Each request has a queue of its own. The client checks that it is answered in time.
void ask_without_majority(World& world, Dice& dice) {
  Node& node = world.any_node(dice);
  std::vector<std::string> names;
  for (std::size_t n = 0; n != std::size(kRequests); ++n) {
    const QueueType type = pick(dice, {QueueType::kClassic, QueueType::kQuorum});
    const Queue queue{fresh_name(dice, "asked"), {type, draw_arguments(dice, type, "")}};
    world.attempt(world.any_node(dice), [&](Client& client) { declare(client, queue); });
    names.push_back(queue.name);
  }
  sleep(pick<Time>(dice, {500ms, 3s}));
  std::deque<Claim> claims;
  for (Node& other : world.nodes) {
    if (&other == &node) continue;
    claims.emplace_back(world, other);
    other.cut_power();
  }
  note("cuts the power of all nodes but {}", node.name());
  if (world.nodes.size() > 3) {
    Node& other = other_node(world, dice, node);
    note("starts {}, which finds no majority", other.name());
    other.start();
  }
  std::vector<os::Thread*> askers;
  for (std::size_t n = 0; n != names.size(); ++n) {
    askers.push_back(&World::start_thread("asker", [&, n, delay = os::draw(dice, 0s, 5s)] {
      sleep(delay);
      world.attempt(node, [&](Client& client) { kRequests[n](client, names[n]); });
    }));
  }
  world.attempt(node, [&](Client& client) { ask_on_many_channels(client, names); });
  for (os::Thread* asker : askers) World::join(*asker);
}

}  // namespace

void check_outage(World& world, Dice& dice) {
  pick(dice, {probe_with_link_cut, probe_with_link_cut, probe_with_nodes_down,
              probe_with_nodes_down, probe_with_nodes_down, probe_after_restarts,
              probe_after_restarts, ask_without_majority})(world, dice);
}

}  // namespace coney::sim::cluster
