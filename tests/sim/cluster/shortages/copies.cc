// Operators' commands while copies are unfinished, unwritable or the last. Each scenario knows the
// true state because it has staged it, and holds the commands' reports against that state.

#include <fmt/ranges.h>

#include <boost/json/serialize.hpp>

#include "tests/sim/cluster/activities/claim.h"
#include "tests/sim/cluster/checks/staging.h"
#include "tests/sim/cluster/publisher.h"
#include "tests/sim/cluster/setup.h"
#include "tests/sim/cluster/shortages/stage.h"

namespace coney::sim::cluster::copies {
namespace {

using Words = std::vector<std::string>;

struct Roles {
  Node &first, &second, &third;
};

Roles draw_roles(World& world, Dice& dice) {
  const std::size_t first = dice.below(3), step = 1 + dice.below(2);
  return {world.nodes[first], world.nodes[(first + step) % 3], world.nodes[(first + 2 * step) % 3]};
}

Queue& replicated_at(World& world, Dice& dice, Node& leader, std::int64_t replicas) {
  Queue& queue = new_queue(world, dice, pick(dice, {QueueType::kQuorum, QueueType::kStream}));
  queue.settings.arguments.set(
      queue.is_stream() ? "x-initial-cluster-size" : "x-quorum-initial-group-size",
      amqp::Value::int64(replicas));
  queue.was_single = replicas == 1;
  queue.has_changed_members = true;
  declare_at(world, leader, queue);
  probe_through(world, leader, {&queue});
  return queue;
}

// The backlog needs two minutes over one of the links of NarrowLinks.
void add_backlog(World& world, Dice& dice, Node& node, Queue& queue) {
  const std::size_t size = pick(dice, {20'000U, 60'000U});
  Client client(node);
  Publisher publisher(world, client);
  for (std::size_t sent = 0; sent < 3'600'000; sent += size) {
    publisher.publish(route_to(queue), {.size = size});
    publisher.await_confirms(4);
  }
  publisher.await_confirms();
  client.close();
}

// All links towards a node are slow while this lives.
class NarrowLinks {
 public:
  NarrowLinks(const World& world, const Node& to, std::uint64_t bandwidth = 30'000)
      : world_(world), to_(to) {
    set(bandwidth);
  }
  NarrowLinks(const NarrowLinks&) = delete;
  NarrowLinks& operator=(const NarrowLinks&) = delete;
  ~NarrowLinks() { set(0); }

 private:
  void set(std::uint64_t bandwidth) const {
    for (const Node& from : world_.nodes) {
      if (&from != &to_)
        os::system().network.route(from.machine(), to_.machine()).bandwidth = bandwidth;
    }
  }

  const World& world_;
  const Node& to_;
};

bool names(const CommandResult& result, const Queue& queue) {
  return result.errors.find("'" + queue.name + "'") != std::string::npos;
}

CommandResult must_fail(Node& node, const Words& command) {
  CommandResult result = node.control(command);
  if (result) violate(5, "'{}' succeeds although it should not", fmt::join(command, " "));
  return result;
}

CommandResult must_succeed(Node& node, const Words& command) {
  CommandResult result = node.control(command);
  if (!result) violate(7, "'{}' fails: {}", fmt::join(command, " "), result.errors);
  return result;
}

void must_name(const CommandResult& result, const Queue& queue) {
  if (!names(result, queue))
    violate(5, "a command does not name {}: {}", queue.name, result.errors);
}

void must_be_critical(Node& node, const Queue& queue) {
  must_name(must_fail(node, {"check_if_node_is_quorum_critical"}), queue);
  must_name(must_fail(node, {"await_online_quorum_plus_one", "--timeout", "7"}), queue);
}

void must_refuse_reset(Dice& dice, Node& node, const Queue& queue) {
  must_succeed(node, {"stop_app"});
  must_name(must_fail(node, {pick(dice, {"reset", "force_reset"}), "--if-safe"}), queue);
}

void must_keep_member(Node& node, const Queue& queue, const Node& member) {
  must_fail(node, {"delete_member", queue.name, member.name(), "--timeout", "10"});
  if (!existing_queues(node)[queue.name].members.contains(member.name()))
    violate(5, "{} is to lose the replica that it needs on {}", queue.name, member.name());
}

// The heir is the only wanted member, but the messages are still on the first node.
void give_up_heir(World& world, const Roles& roles, Queue& queue) {
  const auto [leaver, heir, bystander] = roles;
  const Claim claim(world, heir);
  heir.has_lost_data = true;
  heir.kill();
  sleep(5s);
  if (names(must_succeed(bystander, {"forget_cluster_node", heir.name()}), queue))
    violate(5, "{} is named although its leader remains", queue.name);
  if (!existing_queues(leaver).contains(queue.name))
    violate(5, "{} is deleted although its leader remains", queue.name);
  heir.wipe();
  probe_through(world, leaver, {&queue});
}

// Once all commands have succeeded, the queue has to work without its former node.
void move_only_copy(World& world, Dice& dice) {
  const auto [leaver, heir, bystander] = draw_roles(world, dice);
  const Claim claim(world, leaver);
  Queue& queue = replicated_at(world, dice, leaver, 1);
  add_backlog(world, dice, leaver, queue);
  Node& asked = dice.one_in(2) ? leaver : bystander;
  const Words add = dice.one_in(2) ? Words{"add_member", queue.name, heir.name(), "--timeout", "7"}
                                   : Words{"grow",     heir.name(), "all", "--queue-pattern",
                                           queue.name, "--timeout", "7"};
  {
    const NarrowLinks narrow(world, heir);
    must_name(must_fail(asked, add), queue);
    must_keep_member(asked, queue, leaver);
    must_fail(asked, {"transfer_leadership", queue.name, heir.name()});
    if (!dice.one_in(3)) {
      insist_on(asked, {"delete_member", queue.name, leaver.name(), "--force"});
      if (dice.one_in(2)) return give_up_heir(world, {leaver, heir, bystander}, queue);
    }
    must_be_critical(leaver, queue);
    must_refuse_reset(dice, leaver, queue);
    must_name(must_fail(bystander, {"forget_cluster_node", leaver.name(), "--if-safe"}), queue);
  }
  must_succeed(leaver, {"start_app"});
  insist_on(asked, add);
  insist_on(asked, {"delete_member", queue.name, leaver.name()});
  leaver.kill();
  sleep(10s);
  probe_through(world, heir, {&queue});
}

// No single run of the heir is long enough for the whole copy.
void interrupt_copy(World& world, Dice& dice) {
  const auto [leader, heir, bystander] = draw_roles(world, dice);
  const Claim claim(world, heir);
  Queue& queue = replicated_at(world, dice, leader, 1);
  add_backlog(world, dice, leader, queue);
  const NarrowLinks narrow(world, heir);
  must_fail(bystander, {"add_member", queue.name, heir.name(), "--timeout", "1"});
  for (int run = 0; run != 6; ++run) {
    sleep(os::draw(dice, 50s, 60s));
    if (leader.control({"transfer_leadership", queue.name, heir.name()})) return;
    dice.one_in(3) ? heir.stop() : dice.one_in(2) ? heir.kill() : heir.cut_power();
    heir.start();
  }
  violate(13, "the copy of {} does not resume after a restart", queue.name);
}

// The follower votes, and lacks only a few entries, but those are large.
void rely_on_lagging_follower(World& world, Dice& dice) {
  const auto [leader, follower, laggard] = draw_roles(world, dice);
  const Claim claim(world, laggard);
  Queue& queue = replicated_at(world, dice, leader, 3);
  laggard.kill();
  add_backlog(world, dice, leader, queue);
  {
    const NarrowLinks narrow(world, laggard);
    laggard.start();
    if (!becomes_true(30s, [&node = laggard] { return node.is_up(); }))
      violate(13, "{} does not start over slow links", laggard.name());
    must_name(laggard.control({"backup", "/early"}), queue);
    must_be_critical(dice.one_in(2) ? leader : follower, queue);
    must_keep_member(leader, queue, follower);
    must_refuse_reset(dice, follower, queue);
  }
  must_succeed(follower, {"start_app"});
  sleep(15s);
  if (names(must_succeed(laggard, {"backup", "/late"}), queue) ||
      names(leader.control({"check_if_node_is_quorum_critical"}), queue))
    violate(9, "the replica of {} on {} still does not count", queue.name, laggard.name());
}

// The follower needs no snapshot, and the leader's report of its lag waits behind the entries.
void back_up_before_report(World& world, Dice& dice) {
  const auto [leader, follower, laggard] = draw_roles(world, dice);
  const Claim claim(world, laggard);
  Queue& queue = replicated_at(world, dice, leader, 3);
  sleep(2s);
  std::optional<Cuts> cuts(std::in_place);
  cuts->isolate(world, laggard);
  sleep(3s);
  publish_in_turn(world, leader, route_to(queue), 6, 40'000);
  const NarrowLinks narrow(world, laggard, 10'000);
  cuts.reset();
  sleep(os::draw(dice, 1s, 3s));
  must_name(laggard.control({"backup", "/early"}), queue);
}

// The idle queue's leader cannot notice that the follower's disk has failed.
void rely_on_failing_disk(World& world, Dice& dice) {
  const auto [leader, follower, broken] = draw_roles(world, dice);
  const Claim claim(world, broken);
  Queue &idle = replicated_at(world, dice, leader, 3),
        &busy = replicated_at(world, dice, leader, 3);
  sleep(2s);
  const Holding stalled(broken.stalled);
  world.has_failed_writes = true;
  broken.machine().disk.health = os::Disk::Health::kFailing;
  probe_through(world, leader, {&busy});
  sleep(4s);
  for (const Queue* queue : {&idle, &busy}) {
    must_be_critical(dice.one_in(2) ? leader : follower, *queue);
    must_keep_member(leader, *queue, follower);
    must_fail(follower, {"transfer_leadership", queue->name, broken.name()});
  }
  broken.cut_power();
  broken.machine().disk.health = os::Disk::Health::kSound;
}

void ask_the_impossible(World& world, Dice& dice) {
  const auto [leader, follower, dead] = draw_roles(world, dice);
  const Claim claim(world, dead);
  Queue &single = replicated_at(world, dice, leader, 1),
        &usual = replicated_at(world, dice, leader, 3);
  Queue& mirrored = new_queue(world, dice, QueueType::kClassic);
  mirrored.settings.policy.set("ha-mode", amqp::Value::text("all"));
  if (!apply_policy(leader, mirrored.name, mirrored.settings.policy))
    violate(7, "a policy is refused");
  declare_at(world, leader, mirrored);
  const std::string path = "/api/queues/quorum/%2F/" + mirrored.name + "/replicas/delete";
  if (leader.request("DELETE", path, boost::json::object{{"node", follower.name()}}))
    violate(4, "a mirror of {} is removed although its policy brings it back", mirrored.name);

  dice.one_in(2) ? dead.kill() : dead.cut_power();
  sleep(pick<Time>(dice, {0s, 5s}));
  must_fail(follower, {"transfer_leadership", usual.name, dead.name()});
  sleep(10s);
  world.has_changed_all_members = true;
  const CommandResult shrunk = must_fail(follower, {"shrink", leader.name()});
  for (const Queue* queue : {&single, &usual, &mirrored}) must_name(shrunk, *queue);
  must_name(must_succeed(leader, {"drain"}), single);
  if (leader.get("/api/queues/%2F/" + usual.name).body.at("leader").as_string() == leader.name())
    violate(4, "{} still leads {} after drain", leader.name(), usual.name);
  must_succeed(leader, {"revive"});
}

void must_be_audited(const Node& node, const Queue& queue) {
  const auto is_there = [&] {
    const HttpAnswer entries = node.get("/api/coney/audit?action=last_copy_lost");
    return boost::json::serialize(entries.body).find(queue.name) != std::string::npos;
  };
  if (!becomes_true(20s, is_there, 1s))
    violate(5, "the audit log lacks the loss of {}", queue.name);
}

void give_up_node(World& world, Dice& dice) {
  const auto [leaver, stayer, third] = draw_roles(world, dice);
  const Claim claim(world, leaver);
  Queue &single = replicated_at(world, dice, leaver, 1),
        &usual = replicated_at(world, dice, leaver, 3);
  Queue& plain = new_queue(world, dice, QueueType::kClassic);
  declare_at(world, leaver, plain);
  surviving_queues(world, {&leaver});
  must_refuse_reset(dice, leaver, single);
  if (dice.one_in(3)) {  // The node has to judge by its own files.
    Cuts cuts;
    cuts.isolate(world, leaver);
    const CommandResult refused = must_fail(leaver, {"force_reset", "--if-safe"});
    for (const Queue* queue : {&single, &plain, &usual}) must_name(refused, *queue);
  }
  sleep(5s);
  leaver.has_lost_data = true;
  const CommandResult result = dice.one_in(2)
                                   ? must_succeed(leaver, {"reset"})
                                   : must_succeed(stayer, {"forget_cluster_node", leaver.name()});
  for (const Queue* queue : {&single, &plain}) {
    must_name(result, *queue);
    must_be_audited(third, *queue);
  }
  if (names(result, usual)) violate(5, "{} is named although it keeps its majority", usual.name);
  leaver.kill();
  leaver.wipe();
}

constexpr Shortage kShortages[] = {
    {"copy-unfinished", move_only_copy},        {"copy-lagging", rely_on_lagging_follower},
    {"copy-unreported", back_up_before_report}, {"copy-unwritable", rely_on_failing_disk},
    {"copy-refusals", ask_the_impossible},      {"copy-given-up", give_up_node},
    {"copy-interrupted", interrupt_copy},
};

}  // namespace
}  // namespace coney::sim::cluster::copies

std::span<const coney::sim::cluster::Shortage> coney::sim::cluster::copy_shortages() {
  return copies::kShortages;
}
