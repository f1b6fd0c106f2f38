// Each drill brings about one coincidence on purpose. The audit that follows finds what was lost.

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <deque>

#include "tests/sim/cluster/activities/claim.h"
#include "tests/sim/cluster/checks/audit.h"
#include "tests/sim/cluster/checks/staging.h"
#include "tests/sim/cluster/consumer.h"
#include "tests/sim/cluster/publisher.h"
#include "tests/sim/cluster/setup.h"

namespace coney::sim::cluster {
namespace {

using Health = os::Disk::Health;

// Unsynced writes pile up before the power fails, or the node is cut off, or its disk is full.
void take_away(World& world, Dice& dice, Node& node) {
  const Claim claim(world, node);
  const Holding stalled(node.stalled);
  Cuts cuts;
  Health& health = node.machine().disk.health;
  health = pick(dice, {Health::kSlow, Health::kSlow, Health::kSound, Health::kFull});
  world.has_failed_writes |= health == Health::kFull;
  note("{} is in trouble", node.name());
  if (health == Health::kSound) cuts.isolate(world, node);
  sleep(os::draw(dice, 300ms, 3s));
  note("cuts the power of {}", node.name());
  node.cut_power();
  health = Health::kSound;
  sleep(pick<Time>(dice, {0s, 5s, 5s}));
}

// Returns a queue with at-least-once dead letters, which has a target at every node.
Queue& add_dead_letter_source(World& world, Dice& dice) {
  Queue& source = new_queue(world, dice, QueueType::kQuorum);
  amqp::Table& arguments = source.settings.arguments;
  arguments.set("x-dead-letter-strategy", amqp::Value::text("at-least-once"));
  arguments.set("x-overflow", amqp::Value::text("reject-publish"));
  arguments.set("x-dead-letter-exchange", amqp::Value::text("amq.direct"));
  declare_at(world, pick(dice, world.nodes), source);
  for (Node& node : world.nodes) {
    Queue& target =
        new_queue(world, dice, dice.one_in(4) ? QueueType::kQuorum : QueueType::kClassic);
    target.is_target = true;
    declare_at(world, node, target);
    world.attempt(node, [&](Client& client) {
      client.call<amqp::QueueBindOk>(amqp::QueueBind{0, target.name, "amq.direct", source.name});
      source.dead_letter_queues.push_back(&target);
    });
  }
  return source;
}

void lose_target_of_dead_letters(World& world, Dice& dice) {
  Queue& source = add_dead_letter_source(world, dice);
  Node& node = pick(dice, world.nodes);
  sleep(1s);
  os::Thread& rejecter = World::start_thread("rejecter", [&] {
    world.attempt(node, [&](Client& client) {
      Publisher publisher(world, client);
      Consumer consumer(world, client, source, {});
      for (int n = 0; n != 80; ++n) {
        publisher.publish(route_to(source), {});
        client.serve(now() + 100ms);
        while (consumer.unsettled() != 0) consumer.settle(Verdict::kReject);
      }
    });
  });
  take_away(world, dice, other_node(world, dice, node));
  World::join(rejecter);
}

// Whatever the answer is, the queue must afterwards be gone or work.
void delete_without_majority(World& world, Dice& dice) {
  Node& node = pick(dice, world.nodes);
  Queues queues{&new_queue(world, dice, QueueType::kClassic),
                &new_queue(world, dice, QueueType::kQuorum)};
  for (Queue* queue : queues) declare_at(world, node, *queue);
  probe_through(world, node, queues);
  const Claim claim(world, node);
  note("cuts off {}", node.name());
  Cuts cuts;
  cuts.isolate(world, node);
  sleep(pick<Time>(dice, {0s, 4s}));
  for (Queue* queue : queues) {
    queue->may_vanish = true;
    queue->is_deleted = world.attempt(node, [&](Client& client) {
      client.call<amqp::QueueDeleteOk>(amqp::QueueDelete{.queue = queue->name});
    });
  }
}

// So many nodes start without their log files that the rest is no majority. They must wait, and
// lose nothing once the files are back.
void put_log_files_back(World& world, Dice& dice) {
  Queue& queue = new_queue(world, dice);
  declare_at(world, pick(dice, world.nodes), queue);
  probe_all(world, {&queue});
  std::deque<Claim> claims;
  std::vector<Node*> nodes;
  while (2 * nodes.size() < world.nodes.size()) {
    Node* const node = unclaimed_node(world, dice);
    if (!node) continue;
    claims.emplace_back(world, *nodes.emplace_back(node));
    node->kill();
  }
  const auto move_files = [](const Node& node, bool is_back) {
    note("{} the log files of {}", is_back ? "puts back" : "hides", node.name());
    os::Disk& disk = node.machine().disk;
    for (const std::string& name : disk.list("/data/wal")) {
      const std::string path = "/data/wal/" + name;
      if (!is_back) disk.rename(path, path + "~");
      if (path.ends_with("~")) disk.rename(path, path.substr(0, path.size() - 1));
    }
  };
  for (Node* node : nodes) {
    move_files(*node, false);
    node->start();
  }
  sleep(pick<Time>(dice, {2s, 15s}));
  for (Node* node : nodes) {
    if (node->is_up()) violate(1, "{} serves without its log files", node->name());
    dice.one_in(2) ? node->stop() : node->kill();
    move_files(*node, true);
  }
}

void notice_failing_disk(World& world, Dice& dice) {
  Node& node = pick(dice, world.nodes);
  Queue& queue = new_queue(world, dice, QueueType::kClassic);
  declare_at(world, node, queue);
  const Claim claim(world, node);
  const Holding stalled(node.stalled);
  note("the disk of {} is failing", node.name());
  node.machine().disk.health = Health::kFailing;
  world.has_failed_writes = true;
  const auto is_shown = [&] {
    world.attempt(node, [&](Client& client) {
      Publisher publisher(world, client);
      publisher.publish(route_to(queue), {});
      client.serve(now() + 100ms);
    });
    return shows_finding(pick(dice, world.nodes), "log_failing", node);
  };
  if (!becomes_true(20s, is_shown, 500ms))
    violate(9, "no finding tells of the disk of {}", node.name());
  node.cut_power();
  node.machine().disk.health = Health::kSound;
}

// The limits last longer than any run, so the ledger is not told of them and excuses no loss.
void lead_after_wrong_clock(World& world, Dice& dice) {
  Node &leader = pick(dice, world.nodes), &follower = other_node(world, dice, leader);
  Queues queues{&new_queue(world, dice, QueueType::kQuorum),
                &new_queue(world, dice, QueueType::kStream)};
  const auto everywhere = amqp::Value::int64(std::ssize(world.nodes));
  amqp::Table &quorum = queues[0]->settings.arguments, &stream = queues[1]->settings.arguments;
  quorum.set("x-quorum-initial-group-size", everywhere);
  quorum.set("x-message-ttl", amqp::Value::int64(30min / 1ms));
  stream.set("x-initial-cluster-size", everywhere);
  stream.set("x-max-age", amqp::Value::text("30m"));
  stream.set("x-stream-max-segment-size-bytes", amqp::Value::int64(20'000));
  for (Queue* queue : queues) declare_at(world, leader, *queue);
  for (const Time step : {1h, -1h}) {
    world.attempt(leader, [&](Client& client) {
      Publisher publisher(world, client);
      for (std::size_t n = 0; n != 8; ++n)
        publisher.publish(route_to(*queues[n % 2]), {.size = 15'000});
      publisher.await_confirms();
    });
    sleep(2s);
    note("sets the clock of {} by {} s", follower.name(), seconds(step));
    world.has_moved_clocks = true;
    follower.machine().step_wall_clock(step);
  }
  for (Queue* queue : queues)
    insist_on(leader, {"transfer_leadership", queue->name, follower.name()});
}

// The new replica cannot store the queue, so the node that should go has the only copy.
void retire_node_during_copy(World& world, Dice& dice) {
  if (world.nodes.size() < 3) return;  // The commands need a majority without the heir.
  Node &leaver = pick(dice, world.nodes), &heir = other_node(world, dice, leaver);
  Queue& queue = new_queue(world, dice, QueueType::kQuorum);
  queue.settings.arguments.set("x-quorum-initial-group-size", amqp::Value::int64(1));
  queue.was_single = queue.has_changed_members = true;
  declare_at(world, leaver, queue);
  probe_through(world, leaver, {&queue});
  const Claim claim(world, heir);
  heir.kill();
  begin_copy_to(heir, queue, leaver);
  insist_on(leaver, {"delete_member", queue.name, leaver.name(), "--force"});
  const HttpAnswer check = leaver.get("/api/health/checks/node-is-quorum-critical");
  if (boost::json::serialize(check.body).find('"' + queue.name + '"') == std::string::npos)
    violate(5, "{} has the only copy of {}, but is not critical", leaver.name(), queue.name);
}

}  // namespace

void run_drill(World& world, Dice& dice) {
  pick(dice, {lose_target_of_dead_letters, lose_target_of_dead_letters, delete_without_majority,
              put_log_files_back, notice_failing_disk, lead_after_wrong_clock,
              retire_node_during_copy})(world, dice);
  check_service(world, dice);
}

}  // namespace coney::sim::cluster
