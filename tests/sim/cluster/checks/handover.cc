// A message that a follower lacks is missed only when that follower leads.

#include <algorithm>

#include "tests/sim/cluster/activities/claim.h"
#include "tests/sim/cluster/checks/audit.h"
#include "tests/sim/cluster/checks/listing.h"
#include "tests/sim/cluster/consumer.h"

namespace coney::sim::cluster {
namespace {

// The node's new replica begins with a snapshot.
void copy_anew(World& world, Dice& dice, const Queue& queue, Node& node) {
  const QueueRow row = existing_queues(node)[queue.name];
  if (row.members.size() < 3 || !row.members.contains(node.name())) return;
  if (!world.any_node(dice).control({"delete_member", queue.name, node.name()})) return;
  sleep(pick<Time>(dice, {0s, 20ms, 1s, 1s}));
  if (world.any_node(dice).control({"add_member", queue.name, node.name()})) return;
  if (world.may_be_gone(queue)) return;
  violate(9, "{} does not get its replica of {} back", node.name(), queue.name);
}

// Returns the message that has come twice, if any has.
std::optional<MessageId> hold_during(World& world, Client& client, Queue& queue,
                                     std::uint16_t prefetch,
                                     const std::function<void()>& handover) {
  queue.undisturbed_since = os::kNever;
  Consumer consumer(world, client, queue, {.prefetch = prefetch});
  client.serve(now() + 100ms);
  const std::map<MessageId, Copy> before = queue.copies;
  const std::vector<MessageId> held = consumer.unsettled_messages();
  handover();
  consumer.ack_all();
  client.serve(now() + 100ms);
  client.on_delivery = [](const Delivery&) {};
  client.close();
  for (const MessageId id : held) {
    const bool has_come_again = queue.copies[id].deliveries != before.at(id).deliveries;
    if (has_come_again && !world.ledger[id].is_relayed) return id;
  }
  return std::nullopt;
}

void hand_over(World& world, Dice& dice, Queue& queue, Node& node) {
  const auto leads = [&] {
    return bool(node.control({"transfer_leadership", queue.name, node.name()}));
  };
  const auto transfer = [&] {
    const QueueRow row = existing_queues(node)[queue.name];
    if (row.members.size() < 2 || !row.members.contains(node.name())) return;
    if (becomes_true(20s, leads, 300ms) || world.may_be_gone(queue)) return;
    violate(9, "the replica of {} at {} does not become able to lead", queue.name, node.name());
  };
  const bool may_repeat = queue.is_stream() || queue.is_target || queue.shovelled_to;
  if (may_repeat || world.may_be_gone(queue) || dice.one_in(2)) return transfer();
  world.attempt(world.any_node(dice), [&](Client& client) {
    const std::uint16_t prefetch = pick<std::uint16_t>(dice, {3, 60});
    if (const std::optional<MessageId> id = hold_during(world, client, queue, prefetch, transfer)) {
      violate(8, "{} has taken message {} back in a planned change of leader", queue.name, *id);
    }
  });
}

// The consumers may lose what they hold, but the queues have to take their acks and go on.
void hold_while_cut_off(World& world, Node& node, const std::vector<Queue*>& queues) {
  for (Queue& queue : world.queues) queue.undisturbed_since = os::kNever;
  const Time end = now() + 4s;
  std::vector<os::Thread*> holders;
  holders.reserve(queues.size());
  for (Queue* queue : queues) {
    holders.push_back(&World::start_thread("holder", [&, queue] {
      world.attempt(node, [&](Client& client) {
        hold_during(world, client, *queue, 3, [&] { client.serve(end + 3s); });
      });
    }));
  }
  sleep(300ms);
  note("cuts off {}", node.name());
  std::optional<Cuts> cuts(std::in_place);
  cuts->isolate(world, node);
  sleep(end - now());
  cuts.reset();
  for (os::Thread* holder : holders) World::join(*holder);
  sleep(end + 10s - now());
}

}  // namespace

void change_leaders(World& world, Dice& dice) {
  const auto refilled = std::ranges::find_if(world.nodes, &Node::has_lost_data);
  Node& node = refilled != world.nodes.end() ? *refilled : pick(dice, world.nodes);
  const bool copies = refilled == world.nodes.end() && !dice.one_in(3);
  const Disturbance disturbance(world);
  std::vector<Queue*> consumable;
  for (Queue& queue : world.queues) {
    if (!queue.settings.is_replicated() || queue.is_deleted || !queue.name.starts_with("q"))
      continue;
    if (copies && queue.settings.type != QueueType::kClassic) copy_anew(world, dice, queue, node);
    hand_over(world, dice, queue, node);
    if (!queue.is_stream() && !queue.shovelled_to) consumable.push_back(&queue);
  }
  if (dice.one_in(6)) hold_while_cut_off(world, pick(dice, world.nodes), consumable);
}

}  // namespace coney::sim::cluster
