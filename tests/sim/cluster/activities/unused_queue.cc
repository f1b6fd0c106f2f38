#include "tests/sim/cluster/activities/unused_queue.h"

#include "tests/sim/cluster/activities/claim.h"
#include "tests/sim/cluster/setup.h"

namespace coney::sim::cluster {

void return_to_unused_queue(World& world, Dice& dice) {
  constexpr auto kExpiry = 3000ms;
  const bool expires = dice.one_in(3), auto_deletes = !expires && dice.one_in(2);
  const std::string name = fresh_name(dice, "unused");
  const std::string arguments = encoded({{"x-queue-type", amqp::Value::text("quorum")},
                                         {"x-expires", amqp::Value::int64(kExpiry.count())}});
  Node &home = world.any_node(dice), &node = other_node(world, dice, home);
  if (!expires && !apply_policy(home, name, {{"ha-mode", amqp::Value::text("all")}})) return;
  world.attempt(home, [&](Client& last) {
    amqp::QueueDeclare declare{.queue = name, .durable = true, .auto_delete = auto_deletes};
    if (expires) declare.arguments = arguments;
    last.call<amqp::QueueDeclareOk>(declare);
    if (expires) {
      world.temporary_queues[name] = [] { return true; };
    } else if (auto_deletes) {
      last.call<amqp::BasicConsumeOk>(amqp::BasicConsume{.queue = name, .consumer_tag = "c"});
    }
    last.serve(now() + kExpiry - os::draw(dice, 0s, 1s));
    // A quiescent group would elect a leader only when its links have ended.
    if (!expires) last.call<amqp::QueuePurgeOk>(amqp::QueuePurge{.queue = name});
    world.attempt(node, [&](Client& next) {
      const unsigned before = world.disturbances;
      const bool is_alone = world.disturbed.holders() == 0;
      const Disturbance disturbance(world);
      note("cuts off {} as {} becomes unused", home.name(), name);
      const auto give_up = [&] {
        if (auto_deletes) last.send(amqp::BasicCancel{.consumer_tag = "c", .no_wait = true});
        if (!expires && !auto_deletes)
          last.send(amqp::QueueDelete{.queue = name, .if_unused = true, .no_wait = true});
        last.serve(now() + os::draw(dice, 0ms, 3ms));
      };
      const bool gives_up_first = dice.one_in(2);
      if (gives_up_first) give_up();
      std::optional<Cuts> cuts(std::in_place);
      cuts->isolate(world, home);
      if (!gives_up_first) give_up();
      next.call<amqp::BasicConsumeOk>(amqp::BasicConsume{.queue = name});
      next.serve(now() + pick(dice, {0ms, 0ms, 2000ms}));
      cuts.reset();
      next.serve(now() + 4s);
      if (next.was_cancelled && is_alone && world.is_only_disturbance(before))
        violate(2, "{} is deleted while it is in use", name);
    });
  });
}

}  // namespace coney::sim::cluster
