// A cluster moves to new machines, or shrinks. Only one node goes at a time, so a replicated queue
// must keep its messages even if none of its first replicas is left in the end.

#include <algorithm>
#include <deque>

#include "tests/sim/cluster/activities/claim.h"
#include "tests/sim/cluster/checks/audit.h"
#include "tests/sim/cluster/checks/staging.h"
#include "tests/sim/cluster/publisher.h"

namespace coney::sim::cluster {
namespace {

// The last messages are still on their way when this returns.
void publish_for_a_moment(World& world, Dice& dice, Node& node, const Queues& queues) {
  world.attempt(node, [&](Client& client) {
    Publisher publisher(world, client);
    for (int n = pick(dice, {0, 10, 10}); n != 0; --n) {
      for (Queue* queue : queues) publisher.publish(route_to(*queue), {});
      client.serve(now() + 2ms);
    }
  });
}

void take_out(Dice& dice, Node& leaver, Node& stayer, bool forgets) {
  const bool resets = forgets && dice.one_in(3);
  note("{} {}", leaver.name(), resets ? "leaves" : "goes for good");
  if (resets) {
    insist_on(leaver, {"stop_app"});
    insist_on(leaver, {"reset"});
  }
  (leaver.*pick(dice, {&Node::kill, &Node::cut_power, &Node::stop}))();
  leaver.wipe();
  sleep(pick<Time>(dice, {0s, 5s}));
  if (forgets && !resets) insist_on(stayer, {"forget_cluster_node", leaver.name()});
  if (!dice.one_in(4)) return;
  sleep(os::draw(dice, 0s, 2s));
  note("cuts the power of {} for a moment", stayer.name());
  stayer.cut_power();
  stayer.start();
}

}  // namespace

void replace_nodes(World& world, Dice& dice) {
  std::deque<Claim> claims;
  for (Node& node : world.nodes) claims.emplace_back(world, node);
  const bool shrinks = dice.one_in(2);
  const std::size_t size = world.nodes.size(), first = dice.below(size);
  for (std::size_t n = first; n != first + size - (shrinks ? 1 : 0); ++n) {
    Node &leaver = world.nodes[n % size], &stayer = world.nodes[(n + 1) % size];
    const Queues queues = surviving_queues(world, {&leaver});
    if (dice.one_in(2)) hold_messages(world, leaver, queues);
    publish_for_a_moment(world, dice, dice.one_in(2) ? leaver : stayer, queues);
    take_out(dice, leaver, stayer, shrinks || size == 2 || dice.one_in(2));
    if (!shrinks) leaver.start();
    sleep(15s);
    probe_all(world, queues);
  }
}

}  // namespace coney::sim::cluster
