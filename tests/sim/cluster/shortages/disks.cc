// Disks of finite size, which publishers or other programs fill (guarantee 14).

#include <filesystem>

#include "tests/sim/cluster/activities/claim.h"
#include "tests/sim/cluster/checks/staging.h"
#include "tests/sim/cluster/consumer.h"
#include "tests/sim/cluster/publisher.h"
#include "tests/sim/cluster/setup.h"
#include "tests/sim/cluster/shortages/shortage.h"
#include "tests/sim/cluster/shortages/stage.h"

namespace coney::sim::cluster {
namespace {

constexpr std::size_t kDiskMessage = 30'000;
constexpr std::uint64_t kDefaultFreeLimit = 50'000'000;

// While this lives, the node's disk is finite, and is shared with the file of another program.
class SharedDisk {
 public:
  SharedDisk(World& world, Node& node)
      : claim_(world, node), node_(node), disk_(node.machine().disk) {
    disk_.capacity = 1 << 30;
  }
  SharedDisk(const SharedDisk&) = delete;
  SharedDisk& operator=(const SharedDisk&) = delete;
  ~SharedDisk() {
    disk_.remove("/filler");
    disk_.capacity = os::Disk::kBoundless;
  }

  void leave_free(std::uint64_t bytes) {
    if (!disk_.find("/filler")) disk_.create("/filler");  // A power cut may have taken it.
    os::Inode& filler = *disk_.find("/filler");
    disk_.resize(filler, filler.cached.size + disk_.free_bytes() -
                             bytes / os::Inode::kPage * os::Inode::kPage);
  }

  // The broker leaves this to the kernel's periodic writeback, which the simulated disk lacks.
  void write_back_reserve() {
    for (const std::string& name : disk_.list("/data/reserve")) {
      if (const auto piece = disk_.find("/data/reserve/" + name)) disk_.sync(*piece);
    }
    disk_.sync_directory("/data/reserve");
  }

  std::uint64_t reserve() const { return bytes_in("/data/reserve"); }

  void expect_reserve(std::uint64_t bytes) const {
    if (!becomes_true(10s, [&] { return reserve() >= bytes; }))
      violate(14, "{} has only {} bytes of its reserve", node_.name(), reserve());
  }

  // A quarter of each segment may be dead, and the log keeps two small files.
  void expect_no_more_than(std::uint64_t messages) const {
    const std::uint64_t most = messages * kDiskMessage * 4 / 3 + (640 << 10);
    const auto stored = [this] { return bytes_in("/data/wal") + bytes_in("/data/segments"); };
    if (becomes_true(30s, [&] { return stored() <= most; }, 200ms)) return;
    violate(14, "{} keeps {} bytes for {} messages, {} of them in its log", node_.name(), stored(),
            messages, bytes_in("/data/wal"));
  }

 private:
  std::uint64_t bytes_in(const std::filesystem::path& folder) const {
    if (!disk_.is_directory(folder)) return 0;
    std::uint64_t bytes = 0;
    for (const std::string& name : disk_.list(folder))
      bytes += disk_.find(folder / name)->cached.size;
    return bytes;
  }

  const Claim claim_;
  const Node& node_;
  os::Disk& disk_;
};

Queue& add_queue_for_disk(World& world, Dice& dice, Node& leader, bool is_replicated) {
  const QueueType type = !is_replicated && dice.one_in(3)
                             ? QueueType::kClassic
                             : pick(dice, {QueueType::kQuorum, QueueType::kStream});
  Queue& queue = new_queue(world, dice, type);
  if (type != QueueType::kClassic) {
    queue.settings.arguments.set(
        queue.is_stream() ? "x-initial-cluster-size" : "x-quorum-initial-group-size",
        amqp::Value::int64(is_replicated ? 3 : 1));
  }
  note_settings(world, queue);
  declare_at(world, leader, queue);
  return queue;
}

// The queues take turns. Returns false if the publisher is stopped before the end.
bool publish_to_disk(World& world, Node& node, const Queues& queues, std::uint64_t messages) {
  Client client(node);
  Publisher publisher(world, client);
  const auto is_answered = [&](std::size_t but_for) {
    return client.serve(now() + 5s, [&] { return publisher.unanswered() <= but_for; });
  };
  for (std::uint64_t n = 0; n != messages; ++n) {
    publisher.publish(route_to(*queues[n % queues.size()]), {.size = kDiskMessage});
    // The rate is scaled down with the reserve.
    client.serve(now() + 2ms);
    if (!is_answered(8)) return false;
  }
  return is_answered(0);
}

void consume_from_disk(World& world, Node& node, Queue& queue) {
  Client client(node);
  Consumer consumer(world, client, queue, {.prefetch = 5});
  while (client.serve(now() + 5s, [&] { return consumer.unsettled() != 0; })) consumer.ack_all();
  client.close();
}

void remove_from_disk(World& world, Dice& dice, Queue& queue) {
  Node& node = pick(dice, world.nodes);
  const bool deletes = queue.is_stream() || dice.one_in(3);
  if (!deletes && dice.one_in(2)) return consume_from_disk(world, node, queue);
  const Time began = now();
  queue.may_vanish = deletes;
  ++queue.open_purges;
  if (!node.control({deletes ? "delete_queue" : "purge_queue", queue.name}))
    violate(14, "{} cannot be emptied while a disk is full", queue.name);
  queue.is_deleted = deletes;
  if (!deletes) world.ledger.purged(queue, began);
  queue.end_purge();
}

void restart_on_full_disk(Dice& dice, Node& node, SharedDisk& disk) {
  disk.write_back_reserve();
  note("restarts {}", node.name());
  (node.*pick(dice, {&Node::stop, &Node::kill, &Node::cut_power}))();
  disk.leave_free(0);
  node.start();
  if (!becomes_true(30s, [&] { return node.is_up(); }))
    violate(14, "{} does not start on a full disk", node.name());
  sleep(10s);
}

void declare_during_full_disk(World& world, Dice& dice, const Node& full) {
  for (std::uint64_t n = dice.between(1, 4); n != 0; --n) {
    const Queue& queue = add_queue_for_disk(world, dice, pick(dice, world.nodes), false);
    if (!becomes_true(10s, [&] { return existing_queues(full).contains(queue.name); }, 500ms))
      violate(14, "{} does not learn of {}", full.name(), queue.name);
  }
}

// A queue that stays may share the files, which then have to be compacted. The other program may
// keep taking all space that becomes free.
void empty_full_disk(World& world, Dice& dice) {
  Node &node = pick(dice, world.nodes), &leader = dice.one_in(2) ? node : pick(dice, world.nodes);
  const bool is_replicated = &leader != &node || dice.one_in(3);
  Queues queues{&add_queue_for_disk(world, dice, leader, is_replicated)};
  if (dice.one_in(2)) queues.push_back(&add_queue_for_disk(world, dice, leader, is_replicated));
  const std::uint64_t messages = dice.between(50, 120);
  if (!publish_to_disk(world, leader, queues, messages * queues.size()))
    violate(7, "{} stops confirming", leader.name());

  note("another program fills the disk of {}", node.name());
  SharedDisk disk(world, node);
  disk.leave_free(0);
  bool keeps_filling = dice.one_in(3);
  os::Thread& filler = World::start_thread("filler", [&] {
    while (keeps_filling) {
      disk.leave_free(0);
      sleep(3s);
    }
  });
  if (dice.one_in(2)) restart_on_full_disk(dice, node, disk);
  declare_during_full_disk(world, dice, node);
  remove_from_disk(world, dice, *queues.front());
  disk.expect_no_more_than(messages * (queues.size() - 1));
  keeps_filling = false;
  World::join(filler);
  if (dice.one_in(4)) restart_on_full_disk(dice, node, disk);
  disk.leave_free(2 * world.plan.storage.reserve_bytes);
  disk.expect_reserve(world.plan.storage.reserve_bytes);
}

// The publisher has to be stopped in time, and to be served again once the queue is empty.
void publish_towards_limit(World& world, Dice& dice, Node& node, Node& leader,
                           std::uint64_t limit) {
  const std::uint64_t reserve = world.plan.storage.reserve_bytes, room = 5 << 20;
  Queue& queue = add_queue_for_disk(world, dice, leader, &leader != &node || dice.one_in(3));
  Queue& next = add_queue_for_disk(world, dice, leader, true);
  SharedDisk disk(world, node);
  insist_on(node, {"set_disk_free_limit", std::to_string(limit)});
  disk.leave_free(limit + room);
  // The node makes more room by giving back its log files. A follower may be left behind instead.
  if (publish_to_disk(world, leader, {&queue}, (limit + 3 * room) / kDiskMessage) &&
      &leader == &node)
    violate(14, "{} takes more messages than fit on its disk", node.name());
  if (becomes_true(5s, [&] { return node.machine().disk.free_bytes() < limit / 3; }, 200ms))
    violate(14, "the disk of {} has run far below its limit", node.name());
  disk.expect_reserve(limit == 0 ? reserve / 2 : reserve);
  remove_from_disk(world, dice, queue);
  disk.expect_reserve(reserve);
  if (!becomes_true(20s, [&] { return publish_to_disk(world, leader, {&next}, 1); }))
    violate(14, "publishers stay blocked after the disk of {} was emptied", node.name());
  insist_on(node, {"set_disk_free_limit", std::to_string(kDefaultFreeLimit)});
}

void fill_disk_of_follower(World& world, Dice& dice) {
  Node &node = pick(dice, world.nodes), &leader = other_node(world, dice, node);
  // A node looks at its disk every 25 ms. If the alarm ends, a copy without a delay can write more
  // than this small limit in that time. With the delay, it gets one part of 1 MiB.
  Delays delays;
  delays.add(node, leader, 25ms);
  publish_towards_limit(world, dice, node, leader, 6 << 20);
}

void fill_disk_without_limit(World& world, Dice& dice) {
  Node& node = pick(dice, world.nodes);
  publish_towards_limit(world, dice, node, node, 0);
}

// No alarm can come between the messages of a transaction.
void commit_more_than_fits(World& world, Dice& dice) {
  Node &node = pick(dice, world.nodes), &leader = pick(dice, world.nodes);
  Queue& queue = add_queue_for_disk(world, dice, leader, true);
  SharedDisk disk(world, node);
  world.attempt(leader, [&](Client& client) {
    Publisher publisher(world, client, Publisher::Mode::kTransactions);
    for (int n = 0; n != 300; ++n) publisher.publish(route_to(queue), {.size = kDiskMessage});
    client.serve(now() + 2s);
    disk.leave_free(0);
    publisher.commit();
  });
  remove_from_disk(world, dice, queue);
  disk.expect_no_more_than(0);
}

// Guarantee 6: the node lags behind the other nodes' definitions all the time, and still answers.
void declare_at_slow_disk(World& world, Dice& dice) {
  const Cast cast = cast_of(world, dice);
  const Disturbance disturbance(world);
  const auto declare_at = [&](Node& node) {
    world.attempt(node, [&](Client& client) {
      client.call<amqp::ExchangeDeclareOk>(amqp::ExchangeDeclare{
          .exchange = fresh_name(dice, "slow"), .type = "fanout", .durable = true});
    });
  };
  os::Disk::Health& health = cast.third.machine().disk.health;
  health = os::Disk::Health::kSlow;
  os::Thread& others = World::start_thread("other declarations", [&] {
    for (; health == os::Disk::Health::kSlow; sleep(50ms)) declare_at(cast.first);
  });
  sleep(3s);
  declare_at(cast.third);
  health = os::Disk::Health::kSound;
  World::join(others);
}

constexpr Shortage kDiskShortages[] = {
    {"disk-slow", declare_at_slow_disk},
    {"disk-transaction", commit_more_than_fits},
    {"disk-filled-by-others", empty_full_disk},
    {"disk-of-follower", fill_disk_of_follower},
    {"disk-without-limit", fill_disk_without_limit},
};

}  // namespace

std::span<const Shortage> disk_shortages() {
  return kDiskShortages;
}

}  // namespace coney::sim::cluster
