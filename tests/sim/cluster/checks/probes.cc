#include "tests/sim/cluster/checks/probes.h"

#include "tests/sim/cluster/consumer.h"
#include "tests/sim/cluster/publisher.h"

namespace coney::sim::cluster {
namespace {

using Probes = std::vector<std::pair<Queue*, MessageId>>;

bool may_refuse(const Queue& queue) {
  return queue.settings.has("overflow");
}

void probe(World& world, Node& node, const Queues& queues, Probes& probes) try {
  Client client(node);
  Publisher publisher(world, client);
  for (Queue* queue : queues) {
    const MessageId id = publisher.publish(route_to(*queue), {});
    const bool is_answered = client.serve(now() + 3s, [&] { return publisher.unanswered() == 0; });
    const bool is_confirmed = world.ledger[id].confirmed_at != os::kNever;
    if (is_confirmed) probes.emplace_back(queue, id);
    if (is_confirmed || (is_answered && (may_refuse(*queue) || queue->may_expire))) continue;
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
    const auto is_settled = [probed = queue, message = id] {
      return probed->serving_consumers == 0 || probed->copies[message].deliveries != 0;
    };
    if (queue->limits.any() || queue->shovelled_to || becomes_true(30s, is_settled)) continue;
    if (queue->last_delivery_at > now() - 1s) continue;  // It still has a backlog.
    violate(8, "a consumer of {} is neither given message {} nor cancelled", queue->name, id);
  }
}

}  // namespace

Queues queues_where(World& world, const Listing& listing,
                    const std::function<bool(const QueueRow&)>& holds) {
  Queues queues;
  for (Queue& queue : world.queues) {
    const auto row = listing.find(queue.name);
    if (row != listing.end() && holds(row->second)) queues.push_back(&queue);
  }
  return queues;
}

void probe_through(World& world, Node& node, const Queues& queues) {
  Probes probes;
  probe(world, node, queues, probes);
}

void probe_in_transaction(World& world, Node& node, const Queues& queues) try {
  Client client(node);
  Publisher publisher(world, client, Publisher::Mode::kTransactions);
  for (Queue* queue : queues) {
    if (!may_refuse(*queue) && !queue->may_expire) publisher.publish(route_to(*queue), {});
  }
  publisher.commit();
} catch (const Closed& closed) {
  violate(7, "{} does not commit a transaction: {} {}", node.name(), closed.code, closed.text);
}

void hold_messages(World& world, Node& node, const Queues& queues) {
  for (Queue* queue : queues) {
    if (queue->is_stream()) continue;
    World::start_thread("holder", [&world, &node, queue] {
      world.attempt(node, [&](Client& client) {
        Consumer consumer(world, client, *queue, {.prefetch = 3});
        client.serve(now() + 2s);
      });
    });
  }
  sleep(500ms);
}

void probe_all(World& world, const Queues& queues) {
  Probes probes;
  for (Node& node : world.nodes) {
    if (node.process()) probe(world, node, queues, probes);
  }
  check_consumers_get(probes);
}

}  // namespace coney::sim::cluster
