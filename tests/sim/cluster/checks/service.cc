// Does the cluster serve its clients again, and does it still have their messages?

#include <algorithm>

#include "tests/sim/cluster/activities/claim.h"
#include "tests/sim/cluster/checks/audit.h"
#include "tests/sim/cluster/checks/listing.h"
#include "tests/sim/cluster/consumer.h"
#include "tests/sim/cluster/publisher.h"

namespace coney::sim::cluster {
namespace {

using Probes = std::vector<std::pair<Queue*, MessageId>>;

bool may_refuse(const Queue& queue) {
  return queue.settings.has("overflow");
}

Listing existing_queues(Node& node) {
  std::optional<Listing> listing = list_queues(node);
  if (!listing) violate(6, "{} cannot list the queues", node.name());
  return std::move(*listing);
}

void probe(World& world, Node& node, const std::vector<Queue*>& queues, Probes& probes) try {
  Client client(node);
  Publisher publisher(world, client);
  for (Queue* queue : queues) {
    const MessageId id = publisher.publish(route_to(*queue), {});
    const bool is_answered = client.serve(now() + 3s, [&] { return publisher.unanswered() == 0; });
    const bool is_confirmed = world.ledger[id].confirmed_at != os::kNever;
    if (is_confirmed) probes.emplace_back(queue, id);
    if (is_confirmed || (is_answered && (may_refuse(*queue) || queue->settings.has("expires"))))
      continue;
    violate(7, "{} {} message {} through {}", queue->name,
            is_answered ? "refuses" : "does not confirm", id, node.name());
  }
  client.close();
} catch (const Closed& closed) {
  violate(7, "{} does not serve a publisher: {} {}", node.name(), closed.code, closed.text);
}

// With a TTL of 0, a message is owed to a consumer only if that has room for it at that moment.
void check_consumers_get(const Probes& probes) {
  for (const auto& [queue, id] : probes) {
    const auto is_settled = [queue = queue, id = id] {
      return queue->serving_consumers == 0 || queue->copies[id].deliveries != 0;
    };
    if (queue->may_drop || queue->shovelled_to || becomes_true(30s, is_settled)) continue;
    violate(8, "a consumer of {} is neither given message {} nor cancelled", queue->name, id);
  }
}

void probe_all(World& world, const std::vector<Queue*>& queues) {
  Probes probes;
  for (Node& node : world.nodes) {
    if (node.process()) probe(world, node, queues, probes);
  }
  check_consumers_get(probes);
}

std::vector<Queue*> queues_where(World& world, const Listing& listing,
                                 const std::function<bool(const QueueRow&)>& holds) {
  std::vector<Queue*> queues;
  for (Queue& queue : world.queues) {
    const auto row = listing.find(queue.name);
    if (row != listing.end() && holds(row->second)) queues.push_back(&queue);
  }
  return queues;
}

void await_all_nodes(World& world) {
  const Holding starting(world.disturbed);
  for (const Node& node : world.nodes) {
    if (becomes_true(90s, [&] { return node.is_up(); })) continue;
    violate(9, "{} does not come up", node.name());
  }
}

void delete_stuck_queues(World& world, Dice& dice) {
  for (Queue& queue : world.queues) {
    if (!world.may_be_stuck(queue) || queue.is_deleted) continue;
    const Disturbance disturbance(world);
    const auto is_deleted = [&] {
      Node& node = world.any_node(dice);
      return node.control({"delete_queue", queue.name}) ||
             !existing_queues(node).contains(queue.name);
    };
    if (!becomes_true(20s, is_deleted, 2s)) violate(6, "{} cannot be deleted", queue.name);
    queue.is_deleted = true;
  }
}

void probe_during_fault(World& world, Dice& dice) {
  Node& node = world.any_node(dice);
  const bool is_down = dice.one_in(2);
  const auto keeps_majority = [&](const QueueRow& row) {
    return !is_down || row.members.size() >= 3;
  };
  const auto queues = queues_where(world, existing_queues(node), keeps_majority);
  const Claim claim(world, node);
  Cuts cuts;
  if (is_down) {
    note("cuts the power of {}", node.name());
    node.cut_power();
  } else {
    Node& other = other_node(world, dice, node);
    note("cuts the link between {} and {}", node.name(), other.name());
    cuts.cut_both_ways(node, other);
  }
  sleep(10s);
  std::vector<Queue*> lasting;
  std::ranges::copy_if(queues, std::back_inserter(lasting),
                       [](const Queue* queue) { return queue->is_durable; });
  probe_all(world, lasting);
}

void drain(World& world, Node& node, Queue& queue) try {
  Client client(node);
  Consumer consumer(world, client, queue, {.prefetch = 50});
  while (client.serve(now() + 300ms, [&] { return consumer.unsettled() != 0; })) {
    client.serve(now());
    consumer.ack_all();
  }
  client.close();
} catch (const Closed& closed) {
  if (closed.code == 404 && world.may_be_gone(queue)) return;
  violate(closed.code == 404 ? 4 : 7, "{} cannot be read at {}: {} {}", queue.name, node.name(),
          closed.code, closed.text);
}

}  // namespace

void check_service(World& world, Dice& dice) {
  if (world.disturbances != 0) {
    await_all_nodes(world);
    delete_stuck_queues(world, dice);
    sleep(10s);
  }
  const Listing listing = existing_queues(world.any_node(dice));
  probe_all(world, queues_where(world, listing, [](const QueueRow&) { return true; }));
  if (world.nodes.size() < 3 || world.disturbances == 0 || !dice.one_in(3)) return;
  probe_during_fault(world, dice);
  await_all_nodes(world);
  sleep(10s);
}

// Dead letters, retries and delayed messages come after a while, at the latest after 33 seconds.
void check_messages(World& world, Dice& dice) {
  const auto drain_all = [&] {
    for (Queue& queue : world.queues) {
      if (!queue.is_deleted) drain(world, world.any_node(dice), queue);
    }
    return !world.ledger.misses_messages();
  };
  becomes_true(45s, drain_all, 5s);
  world.ledger.check_nothing_is_lost();
}

}  // namespace coney::sim::cluster
