// Guarantee 13: messages that are large in proportion to the windows of a simulated node.

#include "tests/sim/cluster/shortages/stage.h"

namespace coney::sim::cluster {
namespace {

constexpr std::size_t kBulky = 300 * kKilobyte;

void pass_through(World& world, Node& node, Queue& queue, int count) {
  with_client(node, [&](Client& client) {
    Publisher publisher(world, client);
    Consumer consumer(world, client, queue, {.prefetch = 1});
    for (int n = 0; n != count; ++n) {
      publisher.publish(route_to(queue), {.size = kBulky});
      if (!client.serve(now() + 10s, [&] { return consumer.unsettled() != 0; }))
        violate(7, "{} does not deliver", queue.name);
      consumer.ack_all();
    }
    client.close();
  });
}

void leave_follower_behind(World& world, Dice& dice) {
  const Cast cast = cast_of(world, dice);
  Queue& queue = plain_queue(world, dice, cast.first, QueueType::kQuorum);
  const Claim claim(world, cast.third);
  std::optional<NarrowLink> link;
  dice.one_in(2) ? cast.third.kill()
                 : void(link.emplace(world, cast.first, cast.third, 100 * kKilobyte));
  const MemoryWatch watch(world);
  pass_through(world, dice.one_in(2) ? cast.first : cast.second, queue, 40);
  watch.check_peak(7 * kMegabyte, "for a follower that is behind");
}

void catch_up_on_backlog(World& world, Dice& dice) {
  const Cast cast = cast_of(world, dice);
  Queue& queue = plain_queue(world, dice, cast.first, QueueType::kQuorum);
  const Claim claim(world, cast.third);
  std::optional<Cuts> cuts(std::in_place);
  cuts->isolate(world, cast.third);
  sleep(3s);
  publish_in_turn(world, cast.first, route_to(queue), 40, kBulky);
  const MemoryWatch watch(world);
  cuts.reset();
  insist_on(cast.first, {"transfer_leadership", queue.name, cast.third.name()});
  watch.check_peak(9 * kMegabyte, "while a follower caught up");
}

Route fan_of(World& world, Dice& dice, Node& node, QueueType type) {
  Route route{"amq.direct", fresh_name(dice, "fan"), {}};
  with_client(node, [&](Client& client) {
    for (int n = 0; n != 24; ++n) {
      const Queue* queue = route.queues.emplace_back(&plain_queue(world, dice, node, type));
      client.call<amqp::QueueBindOk>(amqp::QueueBind{0, queue->name, route.exchange, route.key});
    }
  });
  return route;
}

void fan_out_to_node(World& world, Dice& dice) {
  const Cast cast = cast_of(world, dice);
  const Route route = fan_of(world, dice, cast.first, QueueType::kClassic);
  const std::size_t count = pick(dice, {1U, 20U});
  const bool commits = dice.one_in(2);
  const NarrowLink link(world, cast.second, cast.first, 100 * kMegabyte);
  with_client(cast.second, [&](Client& client) {
    Publisher publisher(world, client,
                        commits ? Publisher::Mode::kTransactions : Publisher::Mode::kConfirmed);
    for (std::size_t n = 0; n != count; ++n) publisher.publish(route, {.size = kBulky / count});
    commits ? publisher.commit() : publisher.await_confirms();
  });
  if (link.carried() > 3 * kBulky)
    violate(13, "a link has carried {} bytes for messages of {}", link.carried(), kBulky);
}

void fan_out_batch_to_node(World& world, Dice& dice) {
  constexpr std::size_t kCount = 100, kSmall = 300;
  const Cast cast = cast_of(world, dice);
  const Route route = fan_of(world, dice, cast.first, QueueType::kClassic);
  const NarrowLink link(world, cast.second, cast.first, 100 * kMegabyte);
  with_client(cast.second, [&](Client& client) {
    Publisher publisher(world, client);
    for (std::size_t n = 0; n != kCount; ++n) publisher.publish(route, {.size = kSmall});
    publisher.await_confirms();
  });
  if (link.carried() > kCount * kSmall * route.queues.size() / 2)
    violate(13, "a link has carried {} bytes for {} small messages", link.carried(), kCount);
}

// Each shard has budgets of its own for uncommitted entries, and for those that a slow replica may
// still need.
unsigned most_shards(const World& world) {
  return std::ranges::max_element(world.nodes, {}, &Node::shards)->shards;
}

void fan_out_to_replicas(World& world, Dice& dice) {
  const Cast cast = cast_of(world, dice);
  const Route route = fan_of(world, dice, cast.first, QueueType::kQuorum);
  const MemoryWatch watch(world);
  publish_in_turn(world, pick(dice, world.nodes), route, 1, kBulky);
  watch.check_peak(13 * kMegabyte + 2 * kBulky * most_shards(world),
                   "for one message to many queues");
}

// The proxy of each queue sends the message, and the leaders' node has to join its pieces.
void fan_out_in_pieces(World& world, Dice& dice) {
  const Cast cast = cast_of(world, dice);
  const Route route = fan_of(world, dice, cast.first, QueueType::kQuorum);
  const NarrowLink link(world, cast.second, cast.first, 2 * kMegabyte);
  const MemoryWatch watch(world);
  publish_in_turn(world, cast.second, route, 1, 3 * kBulky);
  watch.check_peak((15 + std::max(most_shards(world), 3U)) * kMegabyte,
                   "for one message that travels to many queues");
}

// A queue without consumers has no need for its next message.
void fill_heads_of_many_queues(World& world, Dice& dice) {
  const Cast cast = cast_of(world, dice);
  Queues queues;
  for (int n = 0; n != 30; ++n)
    queues.push_back(&plain_queue(world, dice, cast.first,
                                  pick(dice, {QueueType::kClassic, QueueType::kQuorum})));
  const std::size_t before = cast.first.process()->memory;
  for (Queue* queue : queues)
    publish_in_turn(world, cast.first, route_to(*queue), dice.between(1, 2), 3 * kBulky);
  const auto is_freed = [&] { return cast.first.process()->memory < before + 12 * kMegabyte; };
  if (!becomes_true(30s, is_freed))
    violate(13, "{} keeps {} kB for queues without consumers", cast.first.name(),
            (cast.first.process()->memory - before) / kKilobyte);
  with_client(pick(dice, world.nodes), [&](Client& client) {
    for (Queue* queue : {queues.front(), queues.back()}) {
      Progress seen = queue->progress;
      const Time asked_at = now();
      ++queue->consumer_credit;
      const std::optional<Delivery> delivery = client.get(queue->name, false);
      if (!delivery) violate(8, "{} seems to be empty", queue->name);
      world.ledger.delivered(*queue, *delivery, seen, asked_at);
    }
  });
}

void expire_towards_dead_target(World& world, Dice& dice) {
  const Cast cast = cast_of(world, dice);
  Queue& target = plain_queue(world, dice, cast.first, QueueType::kQuorum);
  target.is_target = true;
  amqp::Table arguments;
  arguments.set("x-dead-letter-exchange", amqp::Value::text(""));
  arguments.set("x-dead-letter-routing-key", amqp::Value::text(target.name));
  Queue& source = plain_queue(world, dice, cast.first, QueueType::kClassic, arguments);
  source.dead_letter_queues.push_back(&target);
  with_client(cast.first, [&](Client& client) {
    Publisher publisher(world, client);
    // Messages expire only at the head, so the first message holds up the others.
    for (int n = 0; n != 60; ++n) {
      publisher.publish(route_to(source), {.size = kBulky, .expires = n != 0});
      publisher.await_confirms();
    }
    const Disturbance disturbance(world);
    Cuts cuts;
    cuts.isolate(world, cast.first);
    client.serve(now() + pick<Time>(dice, {1s, 4s}));
    const MemoryWatch watch(world);
    Consumer consumer(world, client, source, {});
    client.serve(now() + 5s);
    consumer.ack_all();
    client.close();
    watch.check_peak(12 * kMegabyte, "for dead letters that cannot leave");
  });
}

constexpr Shortage kMemoryShortages[] = {
    {"memory-follower-behind", leave_follower_behind},
    {"memory-catching-up", catch_up_on_backlog},
    {"memory-fanout", fan_out_to_node},
    {"memory-batch-fanout", fan_out_batch_to_node},
    {"memory-replicated-fanout", fan_out_to_replicas},
    {"memory-pieces", fan_out_in_pieces},
    // A node with room in its budget rightly keeps the next message of each queue.
    {"memory-heads", fill_heads_of_many_queues, 4 << 20},
    {"memory-dead-letters", expire_towards_dead_target},
};

}  // namespace

std::span<const Shortage> memory_shortages() {
  return kMemoryShortages;
}

}  // namespace coney::sim::cluster
