// Guarantees 3, 8 and 9: consumers whose node, link or leader is slow or gone.

#include "tests/sim/cluster/activities/unused_queue.h"
#include "tests/sim/cluster/shortages/closed_queues.h"
#include "tests/sim/cluster/shortages/stage.h"

namespace coney::sim::cluster {
namespace {

void mirror(Node& node, const std::string& queue, amqp::Table& policy) {
  policy.set("ha-mode", amqp::Value::text("all"));
  if (!apply_policy(node, queue, policy)) violate(7, "{} cannot be mirrored", queue);
  sleep(3s);
}

// The next leader hears of the held messages over a narrow link, and has to read them from disk.
void hold_many_during_transfer(World& world, Dice& dice) {
  constexpr std::uint16_t kHeld = 6000;
  const Cast cast = cast_of(world, dice);
  Queue& queue = plain_queue(world, dice, cast.first, QueueType::kQuorum);
  with_client(cast.third, [&](Client& client) {
    Publisher publisher(world, client);
    for (int n = 0; n != kHeld; ++n) publisher.publish(route_to(queue), {.size = 100});
    publisher.await_confirms();
    Consumer consumer(world, client, queue, {.prefetch = 2 * kHeld});
    if (!client.serve(now() + 30s, [&] { return consumer.unsettled() == kHeld; }))
      violate(8, "{} does not deliver its backlog", queue.name);
    const NarrowLink link(world, cast.third, cast.second, 30 * kKilobyte);
    insist_on(cast.first, {"transfer_leadership", queue.name, cast.second.name()});
    if (client.serve(now() + 10s, [&] { return consumer.unsettled() > kHeld; }))
      violate(8, "{} has taken messages back in a planned change of leader", queue.name);
    consumer.ack_all();
    client.close();
  });
}

void displace_exclusive_consumer(World& world, Dice& dice) {
  const Cast cast = cast_of(world, dice);
  Queue& queue = plain_queue(world, dice, pick(dice, world.nodes), QueueType::kClassic);
  const Disturbance disturbance(world);
  mirror(cast.first, queue.name, queue.settings.policy);
  with_client(cast.third, [&](Client& client) {
    const Consumer displaced(world, client, queue, {.exclusive = true});
    std::optional<Cuts> cuts(std::in_place);
    cuts->isolate(world, cast.third);
    client.serve(now() + 8s);
    with_client(cast.first, [&](Client& other) {
      const Consumer standby(world, other, queue, {.exclusive = dice.one_in(2)});
      cuts.reset();
      other.serve(now() + pick<Time>(dice, {0s, 8s, 8s}));
      other.close();
    });
    probe_through(world, cast.first, {&queue});
    if (!client.serve(now() + 15s,
                      [&] { return client.was_cancelled || displaced.unsettled() != 0; }))
      violate(8, "an exclusive consumer of {} is neither served nor cancelled", queue.name);
  });
}

void lose_only_consumer(World& world, Dice& dice) {
  const Cast cast = cast_of(world, dice);
  const std::string name = fresh_name(dice, "abandoned");
  const Claim claim(world, cast.third);
  amqp::Table policy;
  mirror(cast.first, name, policy);
  with_client(pick(dice, world.nodes), [&](Client& client) {
    client.call<amqp::QueueDeclareOk>(
        amqp::QueueDeclare{.queue = name, .durable = true, .auto_delete = true});
  });
  sleep(os::draw(dice, 1s, 2s));
  with_client(cast.third, [&](Client& client) {
    client.call<amqp::BasicConsumeOk>(amqp::BasicConsume{.queue = name});
    sleep(20ms);
    cast.third.kill();
  });
  sleep(os::draw(dice, 0s, 5s));
  world.temporary_queues[name] = [] { return true; };
}

// The consumer comes before the other nodes have attached to the new queue's leader.
void lose_leader_with_first_consumer(World& world, Dice& dice) {
  const Cast cast = cast_of(world, dice);
  const std::string name = fresh_name(dice, "abandoned");
  const Claim claim(world, cast.third);
  amqp::Table policy;
  mirror(cast.first, name, policy);
  with_client(cast.third, [&](Client& client) {
    client.call<amqp::QueueDeclareOk>(
        amqp::QueueDeclare{.queue = name, .durable = true, .auto_delete = true});
    client.call<amqp::BasicConsumeOk>(amqp::BasicConsume{.queue = name});
    sleep(300ms);
    cast.third.kill();
  });
  world.temporary_queues[name] = [] { return true; };
}

void return_to_unused_queues(World& world, Dice& dice) {
  for (int n = 0; n != 4; ++n) replace_closed_queue(world, dice);
  delete_destination_of_shovel(world, dice);
  for (int n = 0; n != 3; ++n) restart_closed_queue(world, dice);
  for (int n = 0; n != 6; ++n) return_to_unused_queue(world, dice);
}

constexpr Shortage kConsumerShortages[] = {
    {"consumer-holds-many", hold_many_during_transfer},
    {"consumer-exclusive", displace_exclusive_consumer},
    {"consumer-auto-delete", lose_only_consumer},
    {"consumer-of-new-queue", lose_leader_with_first_consumer},
    {"consumer-of-unused-queue", return_to_unused_queues},
};

}  // namespace

std::span<const Shortage> consumer_shortages() {
  return kConsumerShortages;
}

}  // namespace coney::sim::cluster
