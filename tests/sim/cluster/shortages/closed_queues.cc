#include "tests/sim/cluster/shortages/closed_queues.h"

#include "tests/sim/cluster/shortages/stage.h"

namespace coney::sim::cluster {
namespace {

void declare_durable(Client& client, const std::string& queue) {
  client.call<amqp::QueueDeclareOk>(amqp::QueueDeclare{.queue = queue, .durable = true});
}

// Returns whether a queue has confirmed the message.
bool is_stored_in(Client& client, const std::string& queue) {
  std::optional<bool> is_confirmed;
  bool is_returned = false;
  client.when_confirmed = [&](std::uint64_t, bool, bool is_ack) { is_confirmed = is_ack; };
  client.on_return = [&](const Delivery&) { is_returned = true; };
  client.call<amqp::ConfirmSelectOk>(amqp::ConfirmSelect{});
  client.publish({.routing_key = queue, .mandatory = true}, {}, "kept");
  if (!client.serve(now() + 30s, [&] { return is_confirmed.has_value(); }))
    violate(7, "{} does not answer a publish", queue);
  return *is_confirmed && !is_returned;
}

bool is_declared(Client& client, const std::string& queue) try {
  client.call<amqp::QueueDeclareOk>(amqp::QueueDeclare{.queue = queue, .passive = true});
  return true;
} catch (const Closed& closed) {
  if (closed.code != 404) throw;
  return false;
}

}  // namespace

void delete_destination_of_shovel(World& world, Dice& dice) {
  const Cast cast = cast_of(world, dice);
  const std::string source = fresh_name(dice, "source"), target = fresh_name(dice, "target");
  const std::string path = "/api/parameters/shovel/%2F/" + source;
  const boost::json::object shovel{{"src-uri", "amqp://"},
                                   {"src-queue", source},
                                   {"dest-uri", "amqp://"},
                                   {"dest-queue", target},
                                   {"reconnect-delay", 1}};
  if (dice.one_in(2)) apply_policy(cast.first, target, {{"ha-mode", amqp::Value::text("all")}});
  with_client(cast.first, [&](Client& receiver) {
    declare_durable(receiver, source);
    declare_durable(receiver, target);
    if (!cast.second.request("PUT", path, boost::json::object{{"value", shovel}}))
      violate(7, "a shovel is refused");
    for (int round = 0; round != 6; ++round) {
      receiver.serve(now() + 3s);
      with_client(pick(dice, world.nodes), [&](Client& deleter) {
        deleter.call_aside(amqp::QueueDelete{.queue = target, .if_empty = true});
        deleter.serve(now() + os::draw(dice, 0ms, 3ms));
        receiver.publish({.routing_key = source}, {}, "shovelled");
        receiver.serve(now() + 1s);
        deleter.await_side_channels();
      });
      declare_durable(receiver, target);
      if (!becomes_true(20s, [&] { return receiver.get(target, true).has_value(); }))
        violate(2, "a shovel has lost a message as {} was deleted", target);
    }
    if (!cast.second.request("DELETE", path)) violate(7, "a shovel cannot be deleted");
    for (const std::string& queue : {source, target})
      receiver.call<amqp::QueueDeleteOk>(amqp::QueueDelete{.queue = queue});
  });
}

void restart_closed_queue(World& world, Dice& dice) {
  const Cast cast = cast_of(world, dice);
  Node &home = cast.first, &slow = cast.second;
  const std::string name = fresh_name(dice, "closed");
  const Disturbance disturbance(world);
  const Holding stalled(slow.stalled);
  with_client(home, [&](Client& client) { declare_durable(client, name); });
  bool is_stored = false;
  world.attempt(slow, [&](Client& deleter) {
    slow.machine().disk.health = os::Disk::Health::kSlow;
    // This change keeps the slow node from proposing the deletion at once.
    with_client(home, [&](Client& client) {
      client.send(amqp::QueueDeclare{.exclusive = true});
      client.serve(now() + 20ms);
      deleter.call_aside(amqp::QueueDelete{.queue = name, .if_empty = true});
      deleter.serve(now() + os::draw(dice, 20ms, 200ms));
      const Claim claim(world, home);
      note("kills {} after it has closed {}", home.name(), name);
      home.kill();
    });
    if (!becomes_true(60s, [&] { return home.is_up(); }))
      violate(7, "{} does not start", home.name());
    world.attempt(home, [&](Client& client) { is_stored = is_stored_in(client, name); });
    deleter.await_side_channels();
  });
  slow.machine().disk.health = os::Disk::Health::kSound;
  sleep(15s);
  with_client(home, [&](Client& client) {
    if (client.call<amqp::QueueDeleteOk>(amqp::QueueDelete{.queue = name}).message_count == 0 &&
        is_stored) {
      violate(2, "{} was deleted with a message that it had confirmed after a restart", name);
    }
  });
}

void replace_closed_queue(World& world, Dice& dice) {
  const std::string name = fresh_name(dice, "replaced");
  if (dice.one_in(2))
    apply_policy(pick(dice, world.nodes), name, {{"ha-mode", amqp::Value::text("all")}});
  with_client(pick(dice, world.nodes), [&](Client& consumer) {
    consumer.call<amqp::QueueDeclareOk>(
        amqp::QueueDeclare{.queue = name, .durable = true, .auto_delete = true});
    consumer.call<amqp::BasicConsumeOk>(amqp::BasicConsume{.queue = name, .consumer_tag = "c"});
    consumer.serve(now() + 1s);
    with_client(pick(dice, world.nodes), [&](Client& successor) {
      consumer.send(amqp::BasicCancel{"c", true});
      consumer.serve(now() + 1ms);
      const Time limit = now() + 30s;
      while (is_declared(successor, name)) {
        if (now() > limit) violate(7, "{} stays without a consumer", name);
      }
      successor.call<amqp::ChannelOpenOk>(amqp::ChannelOpen{});
      declare_durable(successor, name);
      successor.call<amqp::QueueDeleteOk>(amqp::QueueDelete{.queue = name});
    });
  });
}

}  // namespace coney::sim::cluster
