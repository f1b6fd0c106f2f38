// A node starts without some of its segment files, and then leads their queues.

#include <algorithm>

#include "persistence/segments/chunk.h"
#include "tests/sim/cluster/activities/claim.h"
#include "tests/sim/cluster/checks/audit.h"
#include "tests/sim/cluster/checks/listing.h"
#include "tests/sim/cluster/publisher.h"
#include "tests/sim/cluster/setup.h"

namespace coney::sim::cluster {
namespace {
constexpr std::size_t kSize = 30'000;

void publish(World& world, Client& client, Queue& queue, std::uint64_t bytes) {
  Publisher publisher(world, client);
  for (std::uint64_t n = 0; n != bytes / kSize; ++n) {
    publisher.publish(route_to(queue), {.size = kSize});
    publisher.await_confirms();
  }
}

// The backlog is longer than the log, so that only segment files hold its first messages. A stream
// may have a limit that deletes earlier messages, but leaves room for the whole backlog.
const Queue& add_full_queue(World& world, Dice& dice, Node& node) {
  Queue& queue = new_queue(world, dice, pick(dice, {QueueType::kQuorum, QueueType::kStream}));
  const std::uint64_t backlog = 8 * world.plan.storage.log_file_bytes;
  const std::uint64_t limit = backlog + 2 * kChunkTargetBytes;
  const bool has_limit = queue.is_stream() && !dice.one_in(3);
  if (has_limit) {
    queue.settings.arguments.set("x-max-length-bytes",
                                 amqp::Value::int64(static_cast<std::int64_t>(limit)));
  }
  world.attempt(node, [&](Client& client) {
    declare(client, queue);
    queue.may_vanish = false;
    if (has_limit) {
      publish(world, client, queue, limit);
      queue.purged_at = now();
    }
    publish(world, client, queue, backlog);
  });
  return queue;
}

// Returns whether the node must notice the loss. A kill can leave the newest file unsynced.
bool restart_without_segments(World& world, Dice& dice, Node& node) {
  const Claim claim(world, node);
  const bool is_clean = dice.one_in(2);
  is_clean ? node.stop() : node.kill();
  node.has_lost_data = node.has_damaged_files = true;
  os::Disk& disk = node.machine().disk;
  const auto names = disk.list("/data/segments");
  for (const std::string& name : names) {
    if (dice.one_in(3)) continue;
    const std::string path = "/data/segments/" + name;
    const auto file = disk.find(path);
    note("removes or truncates {} at {}", path, node.name());
    dice.one_in(2) ? disk.remove(path) : disk.resize(*file, dice.between(0, file->cached.size));
  }
  return is_clean && !names.empty() && !disk.find("/data/segments/" + std::ranges::max(names));
}

}  // namespace

void lose_segments(World& world, Dice& dice) {
  Node& node = world.any_node(dice);
  const Queue& queue = add_full_queue(world, dice, node);
  sleep(2s);
  Listing listing = existing_queues(node);
  const QueueRow row = listing[queue.name];
  if (row.members.size() < 2 || !row.members.contains(node.name())) return;
  // An operator may have removed the other replicas of a queue.
  for (Queue& each : world.queues) each.was_single |= listing[each.name].members.size() == 1;
  const bool must_notice = restart_without_segments(world, dice, node);
  sleep(15s);
  const auto leads = [&] {
    return bool(node.control({"transfer_leadership", queue.name, node.name()}));
  };
  if (!becomes_true(20s, leads, 1s)) violate(9, "{} cannot lead {}", node.name(), queue.name);
  if (must_notice && !node.has_reported_incomplete_file())
    violate(2, "{} has not noticed a missing segment file", node.name());
  if (must_notice && !shows_finding(world.nodes.back(), "storage_damaged", node))
    violate(9, "no finding tells of the missing segment file of {}", node.name());
}

}  // namespace coney::sim::cluster
