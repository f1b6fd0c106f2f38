#include "tests/sim/cluster/checks/hand_over.h"

namespace coney::sim::cluster {
namespace {

constexpr std::uint64_t kHandedOver = 20;

amqp::Table draw_single_active_arguments(Dice& dice) {
  using amqp::Value;
  amqp::Table arguments{{"x-queue-type", Value::text(pick(dice, {"classic", "quorum"}))},
                        {"x-single-active-consumer", Value::boolean(true)}};
  if (dice.one_in(3)) {
    arguments.set("x-group-by", Value::text("routing-key"));
    arguments.set("x-group-max-unacked", Value::int64(pick(dice, {-1, 1, 3})));
  }
  if (dice.one_in(4)) arguments.set("x-delivery-time-header", Value::text("eta"));
  if (dice.one_in(4)) arguments.set("x-delivery-rate", Value::text("50/s"));
  return arguments;
}

void subscribe_with_prefetch(Client& client, Dice& dice, const std::string& queue) {
  client.limit_unsettled(pick<std::uint16_t>(dice, {1, 4, 10}), false);
  client.call<amqp::BasicConsumeOk>(amqp::BasicConsume{.queue = queue});
}

void hand_over(World& world, Dice& dice, Client& publisher, const std::string& queue) {
  Client first(pick(dice, world.nodes)), second(pick(dice, world.nodes));
  const std::uint64_t of_first = dice.between(1, 6);
  std::uint64_t next = 0;
  const auto take = [&](Client& client, const Delivery& delivery) {
    if (delivery.body != std::to_string(next++))
      violate(11, "{} delivers message {} in place of {}", queue, delivery.body, next - 1);
    client.send(amqp::BasicAck{delivery.tag});
  };
  first.on_delivery = [&](const Delivery& delivery) {
    if (next < of_first) take(first, delivery);
  };
  second.on_delivery = [&](const Delivery& delivery) { take(second, delivery); };
  subscribe_with_prefetch(first, dice, queue);
  subscribe_with_prefetch(second, dice, queue);
  for (std::uint64_t n = 0; n != kHandedOver; ++n)
    publisher.publish({.routing_key = queue}, {.delivery_mode = 2}, std::to_string(n));
  publisher.serve(now());
  first.serve(now() + 60s, [&] { return next == of_first; });
  first.close();
  if (!second.serve(now() + 60s, [&] { return next == kHandedOver; }))
    violate(8, "the next active consumer of {} does not get message {}", queue, next);
}

}  // namespace

void hand_over_in_order(World& world, Dice& dice) {
  const std::string queue = fresh_name(dice, "handed");
  const std::string arguments = encoded(draw_single_active_arguments(dice));
  note("hands {} over to another consumer", queue);
  world.attempt(world.any_node(dice), [&](Client& client) {
    client.call<amqp::QueueDeclareOk>(
        amqp::QueueDeclare{.queue = queue, .durable = true, .arguments = arguments});
    hand_over(world, dice, client, queue);
    client.call<amqp::QueueDeleteOk>(amqp::QueueDelete{.queue = queue});
  });
}

}  // namespace coney::sim::cluster
