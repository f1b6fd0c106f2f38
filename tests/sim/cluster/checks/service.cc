// Does the cluster serve its clients again, also while a minority of it is away?

#include <algorithm>

#include "tests/sim/cluster/activities/claim.h"
#include "tests/sim/cluster/checks/audit.h"
#include "tests/sim/cluster/checks/listing.h"
#include "tests/sim/cluster/publisher.h"
#include "tests/sim/cluster/setup.h"

namespace coney::sim::cluster {
namespace {

using Probes = std::vector<std::pair<Queue*, MessageId>>;

bool may_refuse(const Queue& queue) {
  return queue.settings.has("overflow");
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

void probe_in_transaction(World& world, Node& node, const std::vector<Queue*>& queues) try {
  Client client(node);
  Publisher publisher(world, client, true);
  for (Queue* queue : queues) {
    if (!may_refuse(*queue) && !queue->may_expire) publisher.publish(route_to(*queue), {});
  }
  publisher.commit();
} catch (const Closed& closed) {
  violate(7, "{} does not commit a transaction: {} {}", node.name(), closed.code, closed.text);
}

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

// With a TTL of 0, a message is owed to a consumer only if that has room for it at that moment.
void check_consumers_get(const Probes& probes) {
  for (const auto& [queue, id] : probes) {
    const auto is_settled = [queue = queue, id = id] {
      return queue->serving_consumers == 0 || queue->copies[id].deliveries != 0;
    };
    if (queue->may_drop || queue->shovelled_to || becomes_true(30s, is_settled)) continue;
    if (queue->last_delivery_at > now() - 1s) continue;  // It still has a backlog.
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
    // A node that starts declares the queues of its definitions file again.
    (queue.name == "q.loaded" ? queue.may_vanish : queue.is_deleted) = true;
  }
}

void probe_with_link_cut(World& world, Dice& dice) {
  Node& node = world.any_node(dice);
  Node& other = other_node(world, dice, node);
  const Listing listing = existing_queues(node);
  const Disturbance disturbance(world);
  note("cuts the link between {} and {}", node.name(), other.name());
  Cuts cuts;
  cuts.cut_both_ways(node, other);
  sleep(10s);
  probe_all(world, queues_where(world, listing, [](const QueueRow&) { return true; }));
}

// A queue that is declared while nodes are down has to work as well.
Queue& declare_another_queue(World& world, Dice& dice, Node& node) {
  Queue& queue = new_queue(world, dice, QueueType::kQuorum);
  if (!world.attempt(node, [&](Client& client) { declare(client, queue); })) {
    violate(7, "{} cannot be declared at {}", queue.name, node.name());
  }
  queue.may_vanish = false;
  return queue;
}

void probe_with_nodes_down(World& world, Dice& dice) {
  const Listing listing = existing_queues(world.any_node(dice));
  std::deque<Claim> claims;
  std::set<std::string> down;
  while (2 * (down.size() + 1) < world.nodes.size()) {
    Node* const node = unclaimed_node(world, dice);
    if (!node) continue;
    claims.emplace_back(world, *node);
    note("cuts the power of {}", node->name());
    node->cut_power();
    down.insert(node->name());
  }
  sleep(10s);
  std::vector<Queue*> queues = queues_where(world, listing, [&](const QueueRow& row) {
    const auto is_down = [&](const std::string& name) { return down.contains(name); };
    const auto lost = static_cast<std::size_t>(std::ranges::count_if(row.members, is_down));
    return 2 * lost < row.members.size();
  });
  for (Node& node : world.nodes) {
    if (node.process()) queues.push_back(&declare_another_queue(world, dice, node));
  }
  probe_all(world, queues);
}

// A node that says that it has started serves every queue at once.
void probe_after_restart(World& world, Dice& dice) {
  Node& node = pick(dice, world.nodes);
  const Listing listing = existing_queues(node);
  const Claim claim(world, node);
  note("restarts {}", node.name());
  node.stop();
  node.start();
  if (!becomes_true(
          20s, [&] { return node.is_up(); }, 1ms)) {
    violate(9, "{} does not come up", node.name());
  }
  const auto is_elsewhere = [&](const QueueRow& row) { return !row.members.contains(node.name()); };
  Probes probes;
  probe(world, node, queues_where(world, listing, is_elsewhere), probes);
}

}  // namespace

void check_service(World& world, Dice& dice) {
  if (world.disturbances != 0) {
    await_all_nodes(world);
    delete_stuck_queues(world, dice);
    sleep(10s);
  }
  world.is_audited = true;
  Node& node = pick(dice, world.nodes);
  check_acks_count(world, node);
  const auto queues =
      queues_where(world, existing_queues(node), [](const QueueRow&) { return true; });
  probe_all(world, queues);
  probe_in_transaction(world, node, queues);
  if (world.nodes.size() < 3 || world.disturbances == 0 || dice.one_in(3)) return;
  pick(dice, {probe_with_link_cut, probe_with_nodes_down, probe_after_restart})(world, dice);
  await_all_nodes(world);
  sleep(10s);
}

}  // namespace coney::sim::cluster
