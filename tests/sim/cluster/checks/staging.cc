#include "tests/sim/cluster/checks/staging.h"

#include <algorithm>

#include "tests/sim/cluster/setup.h"

namespace coney::sim::cluster {

void declare_at(World& world, Node& node, Queue& queue) {
  queue.settings.arguments.set("x-queue-leader-locator", amqp::Value::text("client-local"));
  note("declares {} {} at {}", queue.name, to_json(queue.settings.arguments), node.name());
  if (!world.attempt(node, [&](Client& client) { declare(client, queue); }))
    violate(7, "{} cannot be declared at {}", queue.name, node.name());
  queue.may_vanish = false;
}

void insist_on(Node& node, const std::vector<std::string>& command) {
  if (!becomes_true(
          30s, [&] { return bool(node.control(command)); }, 500ms))
    violate(7, "{} fails at {}", command.front(), node.name());
}

void begin_copy_to(const Node& node, const Queue& queue, const Node& asked) {
  const auto is_accepted = [&] {
    return bool(asked.request("POST", "/api/queues/quorum/%2F/" + queue.name + "/replicas/add",
                              boost::json::object{{"node", node.name()}}));
  };
  if (!becomes_true(30s, is_accepted, 500ms))
    violate(7, "{} gets no replica on {}", queue.name, node.name());
}

Queues surviving_queues(World& world, const std::vector<Node*>& leavers) {
  world.has_changed_all_members = true;
  for (Queue& queue : world.queues) queue.was_not_found = false;
  std::erase_if(world.definitions, [](const auto& each) {
    return each.second && each.first.starts_with("/api/queues/");
  });
  const Listing listing = existing_queues(*leavers.front());
  const auto leaves = [&](const std::string& name) {
    return std::ranges::count(leavers, name, &Node::name) != 0;
  };
  const auto is_doomed = [&](const QueueRow& row) {
    return std::ranges::all_of(row.members, leaves);
  };
  for (Queue* queue : queues_where(world, listing, is_doomed)) {
    queue->was_single = true;
    queue->home = nullptr;
  }
  return queues_where(world, listing, std::not_fn(is_doomed));
}

}  // namespace coney::sim::cluster
