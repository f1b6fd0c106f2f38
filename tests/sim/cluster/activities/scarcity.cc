// Narrow links and large messages, among the other faults and activities of a run.

#include "tests/sim/cluster/shortages/stage.h"

namespace coney::sim::cluster {
namespace {

void narrow_link(World& world, Dice& dice) {
  const Node& from = world.any_node(dice);
  const Node& to = other_node(world, dice, from);
  const NarrowLink link(world, from, to, pick(dice, {50U, 300U, 2000U}) * kKilobyte);
  sleep(os::draw(dice, 0s, world.plan.longest_fault));
  note("widens the link");
}

void publish_large_messages(World& world, Dice& dice) {
  const Route& route = world.any_route(dice);
  const Holding flooded(world.flooded);
  note("publishes large messages to '{}' with '{}'", route.exchange, route.key);
  world.attempt(world.any_node(dice), [&](Client& client) {
    Publisher publisher(world, client);
    for (int n = 0; n != 8 && now() < world.busy_until; ++n) {
      publisher.publish(route, {.size = pick(dice, {70U, 70U, 300U}) * kKilobyte});
      client.serve(now() + pick<Time>(dice, {0s, 500ms}));
      publisher.await_confirms(1);
    }
    publisher.await_confirms();
  });
}

constexpr Activity kScarcity[] = {
    {"large messages", 1, 0, publish_large_messages},
    {"narrow link", 1, Activity::kIsFault | Activity::kNeedsCluster, narrow_link},
};

}  // namespace

std::span<const Activity> scarcity_activities() {
  return kScarcity;
}

}  // namespace coney::sim::cluster
