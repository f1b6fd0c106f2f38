// A node starts without some of its segment files, and then leads their queues.

#include "tests/sim/cluster/activities/claim.h"
#include "tests/sim/cluster/checks/audit.h"
#include "tests/sim/cluster/checks/listing.h"
#include "tests/sim/cluster/publisher.h"
#include "tests/sim/cluster/setup.h"

namespace coney::sim::cluster {
namespace {

// The messages must not reach a queue that has no other replica, or a stream with retention.
bool can_be_repaired(const World& world, const Queue& queue, const QueueRow& row) {
  return row.members.size() > 1 && queue.name.starts_with("q") && !queue.is_target &&
         queue.targets().empty() && !queue.may_drop && !queue.has_unknown_policy &&
         !world.may_be_gone(queue);
}

// The backlogs are longer than a small log, so that only segment files hold their first messages.
void fill_queues(World& world, Node& node) {
  Listing listing = existing_queues(node);
  for (Queue& queue : world.queues) {
    if (!can_be_repaired(world, queue, listing[queue.name])) continue;
    world.attempt(node, [&](Client& client) {
      Publisher publisher(world, client);
      for (int n = 0; n != 50; ++n) {
        publisher.publish(route_to(queue), {.size = 30'000});
        publisher.await_confirms();
      }
    });
  }
}

}  // namespace

void lose_segments(World& world, Dice& dice) {
  Node& node = world.any_node(dice);
  fill_queues(world, node);
  sleep(2s);
  const Claim claim(world, node);
  dice.one_in(2) ? node.stop() : node.kill();
  node.has_lost_data = true;
  os::Disk& disk = node.machine().disk;
  for (const std::string& name : disk.list("/data/segments")) {
    if (dice.one_in(3)) continue;
    const std::string path = "/data/segments/" + name;
    const auto file = disk.find(path);
    note("removes or truncates {} at {}", path, node.name());
    dice.one_in(2) ? disk.remove(path) : disk.resize(*file, dice.between(0, file->cached.size));
  }
}

}  // namespace coney::sim::cluster
