// An operator backs up a busy node, and starts a spare machine from the backup.

#include "persistence/directory/data_directory.h"
#include "tests/sim/cluster/activities/claim.h"
#include "tests/sim/cluster/checks/listing.h"
#include "tests/sim/cluster/streams/stream_checks.h"

namespace coney::sim::cluster {
namespace {

using Expected = std::map<std::string, std::vector<MessageId>>;  // By queue.

// Only while all is calm is it certain which replicas the node has.
std::vector<Queue*> queues_in_backup(World& world, const Node& node, Listing& listing, Time began) {
  std::vector<Queue*> queues;
  if (world.has_lost_data()) return queues;
  const bool is_calm = world.is_calm_since(began - 3s) && world.flooded.first_held() > now();
  for (Queue& queue : world.queues) {
    if (!queue.is_durable || queue.may_expire || queue.may_vanish) continue;
    if (queue.home == &node || (is_calm && listing[queue.name].members.contains(node.name())))
      queues.push_back(&queue);
  }
  return queues;
}

Expected expected_by_get(const World& world, const std::vector<Queue*>& queues, Time began) {
  Expected expected;
  for (const Queue* queue : queues) {
    if (!queue->is_stream() && !queue->settings.has("single-active-consumer"))
      expected[queue->name] = world.ledger.undelivered(*queue, began);
  }
  return expected;
}

// The machine gets a copy of the whole disk, which has the backup, and loses the data directory.
Node& start_spare(const World& world, Dice& dice, const Node& source, const std::string& backup) {
  const std::string secret = dice.one_in(2) ? "cluster.secret = of the restored cluster\n" : "";
  // The simulated threads of a node refer to it until the run ends.
  Node& spare =
      *new Node(fresh_name(dice, "spare"), world.plan.configuration + secret, world.plan.storage);
  spare.machine().disk = source.machine().disk.copy();
  spare.machine().disk.health = os::Disk::Health::kSound;
  spare.machine().spawn([] { return DataDirectory::open("/data")->clear() ? 0 : 1; }).await_end();
  spare.restores = backup;
  spare.shards = pick(dice, {1U, 2U});
  spare.start();
  if (dice.one_in(2)) {
    sleep(os::draw(dice, 0s, pick<Time>(dice, {20ms, 300ms})));
    spare.cut_power();
    spare.start();
  }
  if (!becomes_true(60s, [&] { return spare.is_up(); }))
    violate(9, "a restored node does not come up");
  return spare;
}

void check_restored(const World& world, Node& spare, const Expected& expected) {
  Client client(spare);
  for (const auto& [queue, ids] : expected) {
    if (ids.empty()) continue;
    note("looks for {} messages in the restored {}", ids.size(), queue);
    std::set<MessageId> missing(ids.begin(), ids.end());
    while (!missing.empty()) {
      const auto delivery = client.get(queue, true);
      if (!delivery) {
        violate(1, "the backup lacks {} messages of {}, first {}", missing.size(), queue,
                *missing.begin());
      }
      missing.erase(world.ledger.id_of(*delivery));
    }
  }
  client.close();
}

void back_up_and_restore(World& world, Dice& dice) {
  Node& node = world.any_node(dice);
  // The shovels of a restored node would take messages from the cluster.
  if (!node.is_up() || std::ranges::any_of(world.queues, &Queue::shovelled_to)) return;
  const bool is_calm = world.is_calm_since(now());
  // The list is empty if a fault meets the request.
  Listing listing = is_calm ? list_queues(node).value_or(Listing()) : Listing();
  const std::string backup = "/" + fresh_name(dice, "backup");
  const Time began = now();
  const CommandResult taken = node.control({"backup", backup});
  const bool is_behind =
      taken.errors.find("has not caught up") != std::string::npos &&
      (world.flooded.first_held() <= now() || world.slow_confirm_at > began - 10s);
  if (!taken && !is_behind && world.is_calm_since(began))
    violate(6, "a backup fails: {}", taken.errors);
  if (!taken || node.has_lost_data) return;
  Node& spare = start_spare(world, dice, node, backup);
  try {
    const std::vector<Queue*> queues = queues_in_backup(world, node, listing, began);
    check_restored(world, spare, expected_by_get(world, queues, began));
    for (Queue* queue : queues) {
      if (world.plan.has_streams && queue->is_stream())
        check_restored_stream(world, spare, *queue, began);
    }
  } catch (const Closed& closed) {
    violate(1, "a restored node refuses a client: {} {}", closed.code, closed.text);
  }
  spare.stop();
}

constexpr Activity kBackups[] = {{"back up and restore", 1, 0, back_up_and_restore}};

}  // namespace

std::span<const Activity> backup_activities() {
  return kBackups;
}

}  // namespace coney::sim::cluster
