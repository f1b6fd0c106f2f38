// Guarantee 14: publishers are blocked for as long as there is a cause, and no longer.

#include <algorithm>

#include "tests/sim/cluster/shortages/stage.h"

namespace coney::sim::cluster {
namespace {

void hold_alarm(Node& node, std::string_view resource, bool on) {
  if (!node.request(on ? "PUT" : "DELETE", fmt::format("/api/coney/alarms/{}", resource)))
    violate(6, "{} does not change its alarm", node.name());
  sleep(1s);
}

void expect_blocked(Client& client, bool is_blocked, std::string_view when) {
  client.serve(now() + 100ms);
  if (client.serve(now() + 10s, [&] { return client.is_blocked() == is_blocked; })) return;
  violate(14, "a publisher is {} blocked {}", is_blocked ? "not" : "still", when);
}

void move_lead_from_alarm(World& world, Dice& dice) {
  const Cast cast = cast_of(world, dice);
  Queue& queue =
      plain_queue(world, dice, cast.first, pick(dice, {QueueType::kQuorum, QueueType::kStream}));
  const Disturbance disturbance(world);
  const std::string_view resource = dice.one_in(2) ? "memory" : "disk";
  hold_alarm(cast.first, resource, true);
  with_client(cast.second, [&](Client& client) {
    Publisher publisher(world, client);
    publisher.publish(route_to(queue), {});
    expect_blocked(client, true, "by the leader's alarm");
    insist_on(cast.third, {"transfer_leadership", queue.name,
                           (dice.one_in(2) ? cast.second : cast.third).name()});
    expect_blocked(client, false, "after the lead has moved");
  });
  hold_alarm(cast.first, resource, false);
}

// A pair of replicas cannot do without its follower.
void alarm_at_needed_follower(World& world, Dice& dice) {
  const Cast cast = cast_of(world, dice);
  Queue& queue =
      plain_queue(world, dice, cast.first, pick(dice, {QueueType::kQuorum, QueueType::kStream}));
  queue.has_changed_members = true;
  insist_on(cast.first, {"delete_member", queue.name, cast.second.name()});
  const Claim claim(world, cast.third);
  hold_alarm(cast.third, "disk", true);
  with_client(dice.one_in(2) ? cast.first : cast.second, [&](Client& client) {
    Publisher publisher(world, client);
    publisher.publish(route_to(queue), {});
    expect_blocked(client, true, "by a follower's disk alarm");
    const std::uint64_t remedy = dice.below(4);
    if (remedy == 0) hold_alarm(cast.third, "disk", false);
    if (remedy == 1) insist_on(cast.first, {"add_member", queue.name, cast.second.name()});
    if (remedy == 2) insist_on(cast.first, {"delete_member", queue.name, cast.third.name()});
    queue.may_vanish = queue.is_deleted = remedy == 3;
    if (remedy == 3) insist_on(cast.first, {"delete_queue", queue.name});
    expect_blocked(client, false, "without a cause");
  });
  hold_alarm(cast.third, "disk", false);
}

// The replica that has stayed behind cannot make up a majority, and the queue's state says so.
void lose_leader_during_alarm(World& world, const Cast& cast, const Queue& queue) {
  sleep(6s);
  const Claim claim(world, cast.first);
  cast.first.kill();
  sleep(5s);
  const CommandResult listed = cast.second.control({"list_queues", "name", "state"});
  if (listed.output.find(queue.name + "\tminority") == std::string::npos)
    violate(5, "{} is not reported to lack its majority: {}", queue.name, listed.output);
  cast.first.start();
  if (!becomes_true(30s, [&] { return cast.first.is_up(); }))
    violate(7, "{} does not start", cast.first.name());
}

// Small messages would fill the disk as surely as large ones.
void alarm_at_follower(World& world, Dice& dice) {
  const Cast cast = cast_of(world, dice);
  Queue& queue =
      plain_queue(world, dice, cast.first, pick(dice, {QueueType::kQuorum, QueueType::kStream}));
  const Claim claim(world, cast.third);
  hold_alarm(cast.third, "disk", true);
  sleep(2s);
  const os::Disk& disk = cast.third.machine().disk;
  const std::uint64_t before = disk.used_bytes();
  publish_in_turn(world, dice.one_in(2) ? cast.first : cast.second, route_to(queue), 1200, 3000);
  // The node may have prepared two more log files.
  if (disk.used_bytes() > before + 2500 * kKilobyte)
    violate(14, "{} stores messages during its disk alarm", cast.third.name());
  if (dice.one_in(2)) lose_leader_during_alarm(world, cast, queue);
  hold_alarm(cast.third, "disk", false);
  insist_on(cast.first, {"transfer_leadership", queue.name, cast.third.name()});
}

void copy_during_alarm(World& world, Dice& dice) {
  constexpr std::size_t kMessages = 30, kSize = 200 * kKilobyte;
  const Cast cast = cast_of(world, dice);
  Queue& queue =
      plain_queue(world, dice, cast.first, pick(dice, {QueueType::kQuorum, QueueType::kStream}));
  const Claim claim(world, cast.third);
  hold_alarm(cast.third, "disk", true);
  std::optional<Cuts> cuts(std::in_place);
  cuts->isolate(world, cast.third);
  sleep(4s);
  publish_in_turn(world, cast.first, route_to(queue), kMessages, kSize);
  const NarrowLink link(world, cast.first, cast.third, 100 * kMegabyte);
  cuts.reset();
  sleep(os::draw(dice, 5s, 18s));
  if (link.carried() > kMessages * kSize)
    violate(14, "{} copies a queue during its disk alarm", cast.third.name());
  hold_alarm(cast.third, "disk", false);
  insist_on(cast.first, {"transfer_leadership", queue.name, cast.third.name()});
}

// As PHP scripts do, each connection publishes one message.
void connect_for_each_message(World& world, Dice& dice) {
  const Cast cast = cast_of(world, dice);
  Queue& queue =
      plain_queue(world, dice, cast.first, pick(dice, {QueueType::kClassic, QueueType::kQuorum}));
  const NarrowLink link(world, cast.second, cast.first, 100 * kMegabyte);
  hold_alarm(cast.first, "disk", true);
  std::deque<Client> clients;
  std::deque<Publisher> publishers;
  // Each shard of the publishers' node lets some messages pass, so more than that is published.
  const std::size_t most = std::max(cast.second.shards, 4U) * kMegabyte, size = 300 * kKilobyte;
  while (clients.size() * size < most * 3 / 2) {
    publishers.emplace_back(world, clients.emplace_back(cast.second))
        .publish(route_to(queue), {.size = size});
    expect_blocked(clients.back(), true, "by an alarm elsewhere");
  }
  if (link.carried() > most) violate(14, "{} bytes have passed a disk alarm", link.carried());
  hold_alarm(cast.first, "disk", false);
  for (std::size_t n = 0; n != clients.size(); ++n) {
    if (!clients[n].serve(now() + 10s, [&] { return publishers[n].unanswered() == 0; }))
      violate(14, "a message still waits after the alarm");
  }
}

constexpr Shortage kAlarmShortages[] = {
    {"alarm-short-connections", connect_for_each_message},
    {"alarm-former-leader", move_lead_from_alarm},
    {"alarm-follower", alarm_at_follower},
    {"alarm-needed-follower", alarm_at_needed_follower},
    {"alarm-copy", copy_during_alarm},
};

}  // namespace

std::span<const Shortage> alarm_shortages() {
  return kAlarmShortages;
}

}  // namespace coney::sim::cluster
