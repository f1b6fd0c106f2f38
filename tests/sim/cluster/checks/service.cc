// Does the cluster serve its clients again?

#include <algorithm>

#include "tests/sim/cluster/checks/audit.h"
#include "tests/sim/cluster/checks/probes.h"
#include "tests/sim/cluster/protocols/mqtt_checks.h"

namespace coney::sim::cluster {
namespace {

// The consumers settle everything at once now.
void check_acks_count(World& world, const Node& node) {
  const Queue* stuck = nullptr;
  const auto all_is_settled = [&] {
    Listing listing = existing_queues(node);
    const auto is_stuck = [&](const Queue& queue) {
      return listing[queue.name].unacknowledged != 0 && !queue.shovelled_to &&
             queue.last_delivery_at < now() - 100ms;
    };
    const auto found = std::ranges::find_if(world.queues, is_stuck);
    stuck = found == world.queues.end() ? nullptr : &*found;
    return !stuck;
  };
  if (!becomes_true(10s, all_is_settled, 1s)) violate(8, "acks for {} have no effect", stuck->name);
}

void await_all_nodes(World& world) {
  const Holding starting(world.disturbed);
  for (const Node& node : world.nodes) {
    if (becomes_true(90s, [&] { return node.is_up(); })) continue;
    violate(9, "{} does not come up", node.name());
  }
}

// A replica counts towards a majority only when its copy is complete, which takes long on a narrow
// link. The manual asks an operator to wait for that too.
void await_copies(const World& world) {
  const auto is_unfinished = [](const boost::json::value& replica) {
    const std::string_view state = replica.at("state").as_string();
    return replica.at("wanted").as_bool() && (state == "copying" || state == "behind");
  };
  const auto has_its_copies = [&](const Node& node) {
    const HttpAnswer replicas = node.get("/api/coney/nodes/" + node.name() + "/replicas");
    return replicas && std::ranges::none_of(replicas.body.as_array(), is_unfinished);
  };
  if (!becomes_true(90s, [&] { return std::ranges::all_of(world.nodes, has_its_copies); }, 1s))
    violate(9, "a node that has lost data does not get its replicas back");
}

}  // namespace

void check_service(World& world, Dice& dice) {
  if (world.disturbances != 0) {
    await_all_nodes(world);
    sleep(10s);
  }
  world.is_audited = true;
  Node& node = pick(dice, world.nodes);
  check_acks_count(world, node);
  const auto queues =
      queues_where(world, existing_queues(node), [](const QueueRow&) { return true; });
  probe_all(world, queues);
  probe_in_transaction(world, node, queues);
  probe_mqtt(world);
  while (world.awaited_checks.holders() != 0) sleep(100ms);
  if (world.nodes.size() < 3 || world.disturbances == 0 || dice.one_in(3)) return;
  if (world.has_lost_data()) await_copies(world);
  check_outage(world, dice);
  await_all_nodes(world);
  sleep(10s);
}

}  // namespace coney::sim::cluster
