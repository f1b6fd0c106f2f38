// Does the cluster still have the messages of its clients, and does it count them correctly?

#include <algorithm>

#include "tests/sim/cluster/checks/audit.h"
#include "tests/sim/cluster/checks/bit_rot.h"
#include "tests/sim/cluster/checks/probes.h"
#include "tests/sim/cluster/consumer.h"
#include "tests/sim/cluster/protocols/protocol_choice.h"
#include "tests/sim/cluster/publisher.h"
#include "tests/sim/cluster/setup.h"
#include "tests/sim/cluster/streams/stream_checks.h"

namespace coney::sim::cluster {
namespace {

// The lengths that a node shows for a queue, and the deliveries so far.
struct Count {
  std::int64_t own = 0;
  std::int64_t with_sources = 0;  // Those of the queues that pass messages on to it are added.
  std::map<MessageId, Copy> copies;
};

// Messages are counted a moment late, and one that is passed on may be missed at both ends. So
// the counting goes on while the lengths change.
std::map<const Queue*, Count> count_messages(World& world, Dice& dice) {
  std::map<const Queue*, Count> counts;
  for (int round = 0, last_change = 0; round <= last_change + 1 && round != 10; ++round) {
    sleep(round == 0 ? 3s : 2s);
    Listing listing = existing_queues(world.any_node(dice));
    std::map<const Queue*, std::int64_t> sums;
    for (const Queue& queue : world.queues) {
      if (counts[&queue].own != listing[queue.name].messages) last_change = round;
      counts[&queue].own = listing[queue.name].messages;
      sums[&queue] += listing[queue.name].messages;
      for (const Queue* target : queue.targets()) sums[target] += listing[queue.name].messages;
    }
    for (const auto& [queue, sum] : sums) {
      counts[queue].with_sources = std::max(counts[queue].with_sources, sum);
    }
  }
  for (const Queue& queue : world.queues) counts[&queue].copies = queue.copies;
  return counts;
}

// Whether the queue has delivered fewer messages than it showed, and cannot have dropped the rest.
bool owes_messages(const World& world, const Queue& queue, Count& count) {
  const bool may_drop =
      queue.limits.any() || !queue.targets().empty() || world.ledger.has_expiring_messages();
  if (may_drop && !queue.is_stream()) return false;
  std::int64_t deliveries = 0;
  for (const auto& [id, copy] : queue.copies) {
    deliveries += copy.deliveries - count.copies[id].deliveries;
  }
  return deliveries < count.own;
}

// A queue that can be read now has never been deleted, whatever was tried.
void drain(World& world, Node& node, Queue& queue, Count& count) try {
  trace(Verbosity::kMessages, "drains {} at {}", queue.name, node.name());
  const Dice dice(static_cast<std::uint64_t>(now().count()));
  const std::unique_ptr<Session> session = ProtocolChoice::either_amqp(world, dice)(node);
  Session& client = *session;
  constexpr std::uint16_t kPrefetch = 50;
  Consumer consumer(world, client, queue, {.prefetch = kPrefetch});
  queue.drain_credit += kPrefetch;
  queue.may_vanish = false;
  const auto delivers_within = [&](Time time) {
    return client.serve(now() + time, [&] { return consumer.unsettled() != 0; });
  };
  // A slow thread or disk can hold up a backlog, so the messages that were counted get more time.
  while (delivers_within(300ms) || (owes_messages(world, queue, count) && delivers_within(3s))) {
    client.serve(now());
    consumer.ack_all();
  }
  client.close();
} catch (const Closed& closed) {
  if (closed.code == 404 && world.may_be_gone(queue)) return void(queue.was_not_found = true);
  violate(closed.code == 404 ? 4 : 7, "{} cannot be read at {}: {} {}", queue.name, node.name(),
          closed.code, closed.text);
}

void check_count(const World& world, const Queue& queue, Count& count) {
  if (queue.is_stream() || world.may_be_gone(queue)) return;
  std::int64_t distinct = 0;
  for (const auto& [id, copy] : queue.copies) {
    const bool was_drained = copy.deliveries != count.copies[id].deliveries;
    distinct += was_drained && !world.ledger[id].is_relayed ? 1 : 0;
  }
  if (distinct <= count.with_sources && !owes_messages(world, queue, count)) return;
  violate(9, "{} was shown with {} messages, {} with its sources, but had {}", queue.name,
          count.own, count.with_sources, distinct);
}

// The consumers have emptied most queues, but copies and new leaders are to meet messages that are
// paged out. That takes more than the window, and more than the chunks that a queue reads ahead.
void add_backlogs(World& world, Node& node) {
  if (world.plan.storage.queue_window > (256 << 10)) return;
  for (Queue& queue : world.queues) {
    if (!queue.settings.is_replicated() || queue.is_target || world.may_be_gone(queue) ||
        !queue.name.starts_with("q"))
      continue;
    // Over the slowest links, its dead letters would be on their way during both counts.
    if (!queue.targets().empty() && world.plan.system.network.window < (256 << 10)) continue;
    world.attempt(node, [&](Client& client) {
      Publisher publisher(world, client);
      for (int n = 0; n != 80; ++n) publisher.publish(route_to(queue), {.size = 30'000});
      publisher.await_confirms();
    });
  }
}

// No consumer can have seen these, so a quorum queue must deliver them without the flag.
void add_fresh_messages(World& world, Node& node) {
  sleep(100ms);  // The nodes may not have noticed yet that the last clients have gone.
  Queues queues = queues_where(world, existing_queues(node), [](const QueueRow&) { return true; });
  std::erase_if(queues, [](const Queue* queue) {
    return queue->settings.type != QueueType::kQuorum || queue->shovelled_to || queue->may_expire;
  });
  for (Queue* queue : queues) queue->undisturbed_since = now();
  probe_through(world, node, queues);
}

// Dead letters for a full queue are only tried again now and then.
void make_room_in_targets(World& world, Dice& dice) {
  for (Queue& queue : world.queues) {
    if (!queue.is_target || !queue.settings.has("overflow")) continue;
    queue.settings.policy.erase("max-length");
    queue.settings.policy.erase("max-length-bytes");
    apply_policy(world.any_node(dice), queue.name, queue.settings.policy);
  }
}

}  // namespace

// Dead letters, retries and delayed messages come after a while, at the latest after 33 seconds.
void check_messages(World& world, Dice& dice, bool may_flip_bits) {
  const bool changes_leaders = world.disturbances != 0 && world.nodes.size() > 1;
  if (changes_leaders) {
    Node& node = world.any_node(dice);
    add_fresh_messages(world, node);
    add_backlogs(world, node);
  }
  std::map<const Queue*, Count> counts = count_messages(world, dice);
  std::optional<BitRot> rot;
  if (may_flip_bits) rot.emplace(world, Dice(~world.plan.audit_seed));
  if (changes_leaders) change_leaders(world, dice);
  if (world.plan.has_streams) read_every_replica(world);
  make_room_in_targets(world, dice);
  const auto drain_all = [&] {
    for (Queue& queue : world.queues) {
      if (!queue.is_deleted) drain(world, world.any_node(dice), queue, counts[&queue]);
    }
    return !world.ledger.misses_messages();
  };
  becomes_true(45s, drain_all, 5s);
  world.ledger.check_nothing_is_lost();
  for (Queue& queue : world.queues) queue.undisturbed_since = os::kNever;
  for (const Queue& queue : world.queues) check_count(world, queue, counts[&queue]);
}

}  // namespace coney::sim::cluster
