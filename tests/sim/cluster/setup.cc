#include "tests/sim/cluster/setup.h"

#include "tests/sim/cluster/protocols/protocol_choice.h"
#include "tests/sim/cluster/publisher.h"
#include "tests/sim/cluster/streams/stream_checks.h"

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

// A node that has lost its disk must not give up on its cluster, however long it is cut off.
std::string configuration(const Plan& plan) {
  std::string text = plan.configuration +
                     "cluster.secret = of this simulated cluster\n"
                     "cluster_formation.discovery_retry_limit = unlimited\n";
  for (std::size_t n = 1; n <= plan.nodes; ++n) {
    text += fmt::format("cluster_formation.classic_config.nodes.{0} = rabbit@node{0}\n", n);
  }
  return text;
}

// As an installer does it: any node comes first, and has to serve before the others are started.
void start_one_node_first(World& world, Dice dice, const std::string& text) {
  Node& first = world.any_node(dice);
  first.configure(text + "cluster_formation.discovery_retry_limit = 2\n");
  first.start();
  if (!becomes_true(30s, [&] { return first.is_up(); })) {
    violate(9, "{} does not serve alone after its discovery retries", first.name());
  }
  first.configure(text);
}

// The nodes are in the middle of a rotation: each proves one of two secrets, and accepts both.
void mix_secrets(World& world, Dice dice, const std::string& text) {
  for (Node& node : world.nodes) {
    const bool is_new = dice.one_in(2);
    node.configure(text + fmt::format("cluster.{} = the next secret of the cluster\n"
                                      "cluster.{} = of this simulated cluster\n",
                                      is_new ? "secret" : "accepted_secret",
                                      is_new ? "accepted_secret" : "secret"));
  }
}

void add_node(World& world, Dice& dice, const std::string& text, bool has_skew) {
  const std::string host = fmt::format("node{}", world.nodes.size() + 1);
  Node& node = world.nodes.emplace_back(host, text, world.plan.storage);
  node.disturbed = &world.disturbed;
  // Many shards take long to simulate, so only every fourth seed has them.
  node.shards =
      world.plan.setup_seed % 4 == 3 ? pick(dice, {4U, 4U, 7U, 16U}) : pick(dice, {1U, 2U, 2U, 3U});
  if (has_skew) node.machine().set_skew(pick(dice, {-100, 100, 1000}));
  if (has_skew) node.machine().step_wall_clock(os::draw(dice, -50ms, 50ms));
  node.install(std::string(kFirstDefinitions));
}

void start_nodes(World& world, Dice& dice) {
  for (const Node& node : world.nodes) {
    const os::Machine& last = world.nodes.back().machine();
    if (&node.machine() == &last) break;
    os::system().network.route(node.machine(), last).delay = world.plan.distance;
    os::system().network.route(last, node.machine()).delay = world.plan.distance;
  }
  for (Node& node : world.nodes) {
    sleep(os::draw(dice, 0s, 300ms));
    if (!node.process()) node.start();
  }
  if (!becomes_true(30s, [&] { return std::ranges::all_of(world.nodes, &Node::is_up); })) {
    violate(9, "the cluster does not form");
  }
}

// The queues get their replicas while the steps begin.
void grow_into_cluster(World& world, Dice& dice) {
  Node& first = world.nodes.front();
  world.attempt(first, [&](Client& client) {
    Publisher publisher(world, client);
    for (std::uint64_t n = pick(dice, {0U, 10U, 300U}); n != 0; --n) {
      publisher.publish(world.any_route(dice), {.size = 200});
    }
    publisher.await_confirms();
  });
  if (world.plan.has_streams) use_streams_once(world, dice, first);
  const Disturbance disturbance(world);
  world.has_restarted = true;
  note("{} becomes the first node of a cluster", first.name());
  first.stop();
  first.configure(configuration(world.plan));
  start_nodes(world, dice);
  while (world.nodes.size() != world.plan.nodes) {
    add_node(world, dice, configuration(world.plan), false);
  }
  start_nodes(world, dice);
}

void form_cluster(World& world, Dice& dice) {
  std::string text = configuration(world.plan);
  const bool loads_definitions = dice.one_in(6);
  const bool has_skew = dice.one_in(3);
  if (loads_definitions) text += "load_definitions = /definitions.json\n";
  while (world.nodes.size() != world.plan.nodes) add_node(world, dice, text, has_skew);
  Dice variation(world.plan.setup_seed + 1);
  const std::uint64_t way = variation.below(10);
  if (way == 0) start_one_node_first(world, variation, text);
  if (way == 1) mix_secrets(world, variation, text);
  start_nodes(world, dice);
  if (!loads_definitions) return;
  sleep(10s);  // The queue has one replica until the other nodes have joined.
  const amqp::Table arguments{{"x-queue-type", Value::text("quorum")}};
  Queue& queue = world.queues.emplace_back(Queue{"q.loaded", {QueueType::kQuorum, arguments}});
  note_settings(world, queue);
  world.routes.push_back(route_to(queue));
}

// A small target is often full, so that the dead letters for it have to wait.
enum class Role : std::uint8_t { kSource, kTarget, kSmallTarget };

Queue& add_queue(World& world, Dice& dice, std::string name, Odds odds, Role role) {
  using enum QueueType;
  const bool is_target = role != Role::kSource;
  QueueType type = is_target ? pick(dice, {kClassic, kQuorum})
                             : pick(dice, {kClassic, kQuorum, kQuorum, kStream});
  if (!is_target && !dice.one_in(4)) type = world.plan.common_type.value_or(type);
  if (world.plan.has_streams && name == "q1") type = kStream;
  Queue& queue = world.queues.emplace_back(Queue{std::move(name), Settings{type}});
  queue.is_target = is_target;
  const bool by_policy = dice.one_in(3);
  queue.settings.arguments = draw_arguments(dice, type, queue.name, by_policy ? Odds{} : odds);
  if (by_policy) queue.settings.policy = draw_policy(dice, type, queue.name, odds);
  if (role == Role::kSmallTarget) {
    queue.settings.policy.set("max-length", Value::int64(20));
    queue.settings.policy.set("overflow", Value::text("reject-publish"));
  }
  Dice variation(~world.plan.setup_seed + world.queues.size());
  if (variation.one_in(4)) draw_distant_limits(variation, queue.settings);
  if (type == kClassic && dice.percent(world.plan.mirrored_percent)) {
    draw_mirroring(dice, world.plan.nodes, queue.settings.policy);
  } else if (type == kClassic && !is_target) {
    queue.is_durable = !dice.one_in(5);
  }
  Node& node = world.any_node(dice);
  const bool may_be_elsewhere = world.plan.configuration.find("locator") != std::string::npos ||
                                queue.settings.has("queue-leader-locator") ||
                                queue.settings.has("queue-master-locator");
  if (!queue.settings.is_replicated() && !may_be_elsewhere) queue.home = &node;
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

void add_exchange(Client& client, const std::string& name, std::string_view type,
                  const amqp::Table& arguments = {}) {
  const std::string table = encoded(arguments);
  client.call<amqp::ExchangeDeclareOk>(
      amqp::ExchangeDeclare{.exchange = name, .type = type, .durable = true, .arguments = table});
}

void bind_queues(Client& client, const Route& route) {
  const std::string key = route.numbers_keys ? route.key + ".#" : route.key;
  for (const Queue* queue : route.queues) {
    client.call<amqp::QueueBindOk>(amqp::QueueBind{0, queue->name, route.exchange, key});
  }
}

void add_dead_letter_queues(World& world, Dice& dice, Client& client, Queue& queue) {
  for (std::uint64_t n = dice.between(1, 2); n != 0; --n) {
    const bool is_small = queue.settings.keeps_dead_letters() && dice.one_in(2);
    Queue& target = add_queue(world, dice, fmt::format("{}.dead{}", queue.name, n), {},
                              is_small ? Role::kSmallTarget : Role::kTarget);
    queue.dead_letter_queues.push_back(&target);
  }
  add_exchange(client, "dead." + queue.name, "fanout");
  bind_queues(client, {"dead." + queue.name, "", queue.dead_letter_queues});
}

// In some runs the messages reach the route's exchange by way of another one.
void add_fanout(World& world, Dice& dice, Client& client, Route route) {
  const std::string type = pick(dice, {"fanout", "direct", "topic", "headers", "x-regex"});
  route.numbers_keys = type != "direct" && type != "x-regex";
  add_exchange(client, route.exchange, type);
  bind_queues(client, route);
  const std::uint64_t way = dice.below(4);
  if (way == 0) {
    add_exchange(client, "first", "direct", {{"alternate-exchange", Value::text(route.exchange)}});
  } else if (way == 1) {
    add_exchange(client, "first", "fanout");
    client.call<amqp::ExchangeBindOk>(amqp::ExchangeBind{0, route.exchange, "first"});
  }
  if (way <= 1) route.exchange = "first";
  world.routes.push_back(route);
}

void add_relay(World& world, Dice& dice, Client& client, const Route& route) {
  if (dice.one_in(3)) {
    add_exchange(client, route.exchange, "x-message-deduplication",
                 {{"x-cache-size", Value::int64(100)}});
  } else {
    add_exchange(client, route.exchange, "x-delayed-message",
                 {{"x-delayed-type", Value::text("direct")}});
  }
  bind_queues(client, route);
  world.routes.push_back(route);
}

void add_shovel(World& world, Dice& dice, Queue& source) {
  source.shovelled_to = &add_queue(world, dice, source.name + ".shovelled", {}, Role::kTarget);
  amqp::Table shovel{{"src-prefetch-count", Value::int64(20)},
                     {"reconnect-delay", Value::int64(1)}};
  const auto add_end = [&](const std::string& end, const std::string& queue) {
    const bool is_direct = dice.one_in(2) || world.nodes.front().expects_proxy_header();
    const bool is_amqp10 = dice.one_in(3);
    shovel.set(end + "uri", Value::text(is_direct ? "amqp://"
                                                  : "amqp://guest:guest@" +
                                                        world.any_node(dice).machine().name() +
                                                        "?heartbeat=10"));
    shovel.set(end + "protocol", Value::text(is_amqp10 ? "amqp10" : "amqp091"));
    shovel.set(end + (is_amqp10 ? "address" : "queue"),
               Value::text(is_amqp10 ? "/queues/" + queue : queue));
    shovel.set(end + "predeclared", Value::boolean(true));
  };
  add_end("src-", source.name);
  add_end("dest-", source.shovelled_to->name);
  source.consumer_credit += 1000;  // It connects again and again.
  const CommandResult set =
      world.any_node(dice).control({"set_parameter", "shovel", source.name, to_json(shovel)});
  if (!set) violate(11, "a shovel is refused: {}", set.errors);
  if (!source.is_stream()) return;
  // The shovel begins at the stream's end, and learns from a message where that is.
  sleep(3s);
  world.attempt(world.nodes.front(), [&](Client& client) {
    Publisher publisher(world, client);
    publisher.publish(route_to(source), {});
    publisher.await_confirms();
  });
  sleep(1s);
}

void add_topology(World& world, Dice& dice) {
  Client client(world.any_node(dice));
  const Odds odds{pick(dice, {0U, 4U, 10U, 20U}), world.plan.common_key, world.plan.rule_percent};
  Route fanout{"spread", "a.b"}, relayed{"later", "a.b", {}, true};
  for (std::uint64_t n = 1, count = dice.between(1, world.plan.favours_streams ? 2 : 5); n <= count;
       ++n) {
    Queue& queue = add_queue(world, dice, fmt::format("q{}", n), odds, Role::kSource);
    world.routes.push_back(route_to(queue));
    if (queue.settings.has("dead-letter-exchange"))
      add_dead_letter_queues(world, dice, client, queue);
    if ((!queue.is_stream() || world.plan.has_streams) && dice.one_in(12))
      add_shovel(world, dice, queue);
    if (dice.one_in(2)) fanout.queues.push_back(&queue);
    const bool may_refuse = queue.settings.has("overflow");
    if (!may_refuse && dice.one_in(8)) relayed.queues.push_back(&queue);
  }
  if (!fanout.queues.empty()) add_fanout(world, dice, client, fanout);
  if (!relayed.queues.empty()) add_relay(world, dice, client, relayed);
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

Queue& new_queue(World& world, Dice& dice, std::optional<QueueType> wanted) {
  const QueueType type = wanted.value_or(pick(dice, {QueueType::kClassic, QueueType::kQuorum}));
  Queue& queue = world.queues.emplace_back(Queue{fresh_name(dice, "new"), Settings{type}});
  queue.settings.arguments = draw_arguments(dice, type, queue.name);
  queue.may_vanish = true;
  note_settings(world, queue);
  return queue;
}

void note_settings(const World& world, Queue& queue) {
  queue.limits.tighten(queue.settings);
  queue.rules.note(queue.settings);
  queue.may_expire |= queue.settings.limit("expires").has_value();
  queue.was_single |= world.nodes.size() == 1 || queue.settings.replicas(world.nodes.size()) == 1;
}

void set_up(World& world) {
  Dice dice(world.plan.setup_seed);
  if (world.plan.begins_alone) {
    add_node(world, dice, world.plan.configuration, false);
    start_nodes(world, dice);
  } else {
    form_cluster(world, dice);
  }
  try {
    add_topology(world, dice);
  } catch (const Closed& closed) {
    // With slow disks a queue may expire before it is bound.
    const auto expiring = std::ranges::find_if(world.queues, &Queue::may_expire);
    world.judge(closed, now(), expiring == world.queues.end() ? nullptr : &*expiring);
  }
  if (world.plan.has_streams) add_super_stream(world, dice);
  if (world.plan.is_mixed) bind_routes_to_topics(world);
  if (world.nodes.size() != world.plan.nodes) grow_into_cluster(world, dice);
}

}  // namespace coney::sim::cluster
