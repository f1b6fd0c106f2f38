#include "tests/sim/cluster/setup.h"

#include "tests/sim/cluster/publisher.h"

namespace coney::sim::cluster {
namespace {

using amqp::Value;

// With load_definitions, the file has to bring the user and the vhost.
constexpr std::string_view kFirstDefinitions = R"({
  "vhosts": [{"name": "/"}],
  "users": [{"name": "guest", "password": "guest", "tags": ["administrator"]}],
  "permissions": [{"user": "guest", "vhost": "/", "configure": ".*", "write": ".*", "read": ".*"}],
  "queues": [{"name": "q.loaded", "vhost": "/", "durable": true, "auto_delete": false,
              "arguments": {"x-queue-type": "quorum"}}]})";

std::string configuration(std::size_t nodes) {
  std::string text = "loopback_users = none\ncluster.secret = of this simulated cluster\n";
  for (std::size_t n = 1; n <= nodes; ++n) {
    text += fmt::format("cluster_formation.classic_config.nodes.{0} = rabbit@node{0}\n", n);
  }
  return text;
}

void start_nodes(World& world, Dice& dice) {
  std::string text = configuration(world.plan.nodes);
  if (dice.one_in(4)) text += "queue_leader_locator = balanced\n";
  const bool loads_definitions = dice.one_in(6);
  const bool has_skew = dice.one_in(3);
  if (loads_definitions) text += "load_definitions = /definitions.json\n";
  for (std::size_t n = 1; n <= world.plan.nodes; ++n) {
    Node& node = world.nodes.emplace_back(fmt::format("node{}", n), text, world.plan.storage);
    node.shards = pick(dice, {1U, 2U, 2U, 3U});
    if (has_skew) node.machine().set_skew(pick(dice, {-100, 100, 1000}));
    if (has_skew) node.machine().step_wall_clock(os::draw(dice, -50ms, 50ms));
    node.install(std::string(kFirstDefinitions));
  }
  for (Node& node : world.nodes) {
    sleep(os::draw(dice, 0s, 300ms));
    node.start();
  }
  if (!becomes_true(30s, [&] { return std::ranges::all_of(world.nodes, &Node::is_up); })) {
    violate(9, "the cluster does not form");
  }
  if (!loads_definitions) return;
  sleep(10s);  // The queue has one replica until the other nodes have joined.
  const amqp::Table arguments{{"x-queue-type", Value::text("quorum")}};
  Queue& queue = world.queues.emplace_back(Queue{"q.loaded", {QueueType::kQuorum, arguments}});
  note_settings(world, queue);
  world.routes.push_back(route_to(queue));
}

Queue& add_queue(World& world, Dice& dice, std::string name, unsigned percent, bool is_target) {
  using enum QueueType;
  const QueueType type = is_target
                             ? pick(dice, {kClassic, kQuorum})
                             : pick(dice, {kClassic, kClassic, kQuorum, kQuorum, kQuorum, kStream});
  Queue& queue = world.queues.emplace_back(Queue{std::move(name), Settings{type}});
  queue.is_target = is_target;
  const bool by_policy = dice.one_in(3);
  queue.settings.arguments = draw_arguments(dice, type, queue.name, by_policy ? 0 : percent);
  if (by_policy) queue.settings.policy = draw_policy(dice, type, queue.name, percent);
  if (type == kClassic && dice.one_in(2)) {
    draw_mirroring(dice, world.nodes.size(), queue.settings.policy);
  } else if (type == kClassic && !is_target) {
    queue.is_durable = !dice.one_in(5);
  }
  Node& node = world.any_node(dice);
  if (!queue.settings.is_replicated()) queue.home = &node;
  note_settings(world, queue);
  note("{} at {}: {}arguments {}, policy {}", queue.name, node.name(),
       queue.is_durable ? "" : "transient, ", to_json(queue.settings.arguments),
       to_json(queue.settings.policy));
  if (!queue.settings.policy.empty()) {
    const CommandResult set = apply_policy(node, queue.name, queue.settings.policy);
    if (!set) violate(11, "a policy is refused: {}", set.errors);
  }
  Client client(node);
  declare(client, queue);
  client.close();
  return queue;
}

void add_exchange(Client& client, const Route& route, std::string_view type,
                  const amqp::Table& arguments = {}) {
  const std::string table = encoded(arguments);
  client.call<amqp::ExchangeDeclareOk>(amqp::ExchangeDeclare{
      .exchange = route.exchange, .type = type, .durable = true, .arguments = table});
  for (const Queue* queue : route.queues) {
    client.call<amqp::QueueBindOk>(amqp::QueueBind{0, queue->name, route.exchange, route.key});
  }
}

void add_dead_letter_queues(World& world, Dice& dice, Client& client, Queue& queue) {
  for (std::uint64_t n = dice.between(1, 2); n != 0; --n) {
    Queue& target = add_queue(world, dice, fmt::format("{}.dead{}", queue.name, n), 0, true);
    queue.dead_letter_queues.push_back(&target);
  }
  add_exchange(client, {"dead." + queue.name, "", queue.dead_letter_queues}, "fanout");
}

void add_shovel(World& world, Dice& dice, Queue& source) {
  source.shovelled_to = &add_queue(world, dice, source.name + ".shovelled", 0, true);
  const auto uri = [&] {
    return dice.one_in(2) ? "amqp://"
                          : "amqp://guest:guest@" + world.any_node(dice).machine().name();
  };
  const amqp::Table shovel{{"src-uri", Value::text(uri())},
                           {"src-queue", Value::text(source.name)},
                           {"src-predeclared", Value::boolean(true)},
                           {"src-prefetch-count", Value::int64(20)},
                           {"dest-uri", Value::text(uri())},
                           {"dest-queue", Value::text(source.shovelled_to->name)},
                           {"dest-predeclared", Value::boolean(true)},
                           {"reconnect-delay", Value::int64(1)}};
  source.consumer_credit += 1000;  // It connects again and again.
  const CommandResult set =
      world.any_node(dice).control({"set_parameter", "shovel", source.name, to_json(shovel)});
  if (!set) violate(11, "a shovel is refused: {}", set.errors);
}

void add_topology(World& world, Dice& dice) {
  Client client(world.any_node(dice));
  const unsigned percent = pick(dice, {0U, 4U, 10U, 20U});
  Route fanout{"spread", "a.b"}, delayed{"later", "a.b"};
  for (std::uint64_t n = 1, count = dice.between(1, 5); n <= count; ++n) {
    Queue& queue = add_queue(world, dice, fmt::format("q{}", n), percent, false);
    world.routes.push_back(route_to(queue));
    if (queue.settings.has("dead-letter-exchange"))
      add_dead_letter_queues(world, dice, client, queue);
    if (!queue.is_stream() && dice.one_in(12)) add_shovel(world, dice, queue);
    if (dice.one_in(2)) fanout.queues.push_back(&queue);
    const bool may_refuse = queue.settings.has("overflow");
    if (!may_refuse && dice.one_in(12)) delayed.queues.push_back(&queue);
  }
  if (!fanout.queues.empty()) {
    add_exchange(client, world.routes.emplace_back(fanout),
                 pick(dice, {"fanout", "direct", "topic"}));
  }
  if (!delayed.queues.empty()) {
    add_exchange(client, world.routes.emplace_back(delayed), "x-delayed-message",
                 {{"x-delayed-type", Value::text("direct")}});
  }
  client.close();
}

}  // namespace

void declare(Client& client, const Queue& queue) {
  const std::string arguments = encoded(queue.settings.arguments);
  client.call<amqp::QueueDeclareOk>(
      amqp::QueueDeclare{.queue = queue.name, .durable = queue.is_durable, .arguments = arguments});
}

CommandResult apply_policy(Node& node, const std::string& queue, const amqp::Table& policy) {
  if (policy.empty()) return node.control({"clear_policy", queue});
  return node.control(
      {"set_policy", "--apply-to", "queues", queue, "^" + queue + "$", to_json(policy)});
}

void note_settings(const World& world, Queue& queue) {
  queue.may_drop |= queue.settings.drops_messages();
  queue.may_vanish |= queue.settings.has("expires");
  queue.was_single |= queue.settings.replicas(world.nodes.size()) == 1;
}

void set_up(World& world) {
  Dice dice(world.plan.setup_seed);
  start_nodes(world, dice);
  try {
    add_topology(world, dice);
  } catch (const Closed& closed) {
    world.judge(closed, now(), nullptr);
  }
}

}  // namespace coney::sim::cluster
