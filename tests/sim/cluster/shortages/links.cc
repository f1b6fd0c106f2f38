// Guarantees 7 and 13: links that need seconds for one message.

#include "tests/sim/cluster/shortages/stage.h"

namespace coney::sim::cluster {
namespace {

void expect_prompt_confirm(World& world, Node& node, Queue& queue) {
  const Time began = now();
  publish_in_turn(world, node, route_to(queue), 1, 10);
  if (now() > began + 6s)
    violate(13, "a small message has waited {:.0f} s behind replication", seconds(now() - began));
}

void expect_sent_once(const NarrowLink& link, std::size_t bytes) {
  note("the link has carried {} bytes for {}", link.carried(), bytes);
  if (link.carried() > bytes * 3 / 2)
    violate(13, "a link has carried {} bytes to replicate {}", link.carried(), bytes);
}

void copy_over_narrow_link(World& world, Dice& dice) {
  constexpr std::size_t kBacklog = 2 * kMegabyte;
  const Cast cast = cast_of(world, dice);
  const QueueType type = pick(dice, {QueueType::kQuorum, QueueType::kStream});
  amqp::Table alone;
  alone.set(type == QueueType::kQuorum ? "x-quorum-initial-group-size" : "x-initial-cluster-size",
            amqp::Value::int64(1));
  Queue& queue = plain_queue(world, dice, cast.first, type, alone);
  queue.has_changed_members = true;
  const std::size_t count = pick(dice, {2U, 4U, 40U});
  publish_in_turn(world, cast.first, route_to(queue), count, kBacklog / count);
  const NarrowLink link(world, cast.first, cast.third, 100 * kKilobyte);
  os::Thread& adding = World::start_thread("operator", [&] {
    insist_on(cast.first, {"add_member", queue.name, cast.third.name()});
  });
  sleep(2s);
  expect_prompt_confirm(world, cast.third, queue);
  sleep(20s);
  World::join(adding);
  insist_on(cast.first, {"transfer_leadership", queue.name, cast.third.name()});
  expect_sent_once(link, kBacklog);
}

void outrun_narrow_link(World& world, Dice& dice) {
  const Cast cast = cast_of(world, dice);
  Queue& quiet =
      plain_queue(world, dice, cast.first, pick(dice, {QueueType::kClassic, QueueType::kQuorum}));
  Queues busy;
  for (int n = 0; n != 4; ++n)
    busy.push_back(&plain_queue(world, dice, cast.first,
                                pick(dice, {QueueType::kQuorum, QueueType::kStream})));
  const NarrowLink link(world, cast.first, cast.third, 150 * kKilobyte);
  for (Queue* queue : busy)
    publish_in_turn(world, cast.first, route_to(*queue), 2, 450 * kKilobyte);
  expect_prompt_confirm(world, cast.third, quiet);
  sleep(os::draw(dice, 0s, 10s));
  expect_prompt_confirm(world, cast.third, *busy.front());
}

// The leader needs the slow follower, which may first have to catch up.
void commit_over_narrow_link(World& world, Dice& dice) {
  constexpr std::size_t kSize = 600 * kKilobyte;
  const Cast cast = cast_of(world, dice);
  Queue& queue =
      plain_queue(world, dice, cast.first, pick(dice, {QueueType::kQuorum, QueueType::kStream}));
  probe_all(world, {&queue});
  const NarrowLink link(world, cast.first, cast.third, 150 * kKilobyte);
  const std::size_t behind = dice.below(4);
  publish_in_turn(world, cast.first, route_to(queue), behind, kSize);
  const Claim claim(world, cast.second);
  cast.second.kill();
  publish_in_turn(world, cast.first, route_to(queue), 4 - behind, kSize);
  expect_sent_once(link, 4 * kSize);
}

void read_over_narrow_link(World& world, Dice& dice) {
  const Cast cast = cast_of(world, dice);
  Queue& stream = plain_queue(world, dice, cast.first, QueueType::kStream);
  Queue& quiet = plain_queue(world, dice, cast.first, QueueType::kQuorum);
  // A window that has grown on a fast link would take seconds to drain.
  const NarrowLink link(world, cast.first, cast.third, 100 * kKilobyte);
  publish_in_turn(world, cast.first, route_to(stream), 10, 100 * kKilobyte);
  with_client(cast.third, [&](Client& client) {
    const Consumer reader(world, client, stream, {});
    expect_prompt_confirm(world, cast.third, quiet);
  });
}

constexpr Shortage kLinkShortages[] = {
    {"link-readers", read_over_narrow_link},
    {"link-copy", copy_over_narrow_link},
    {"link-outrun", outrun_narrow_link},
    {"link-majority", commit_over_narrow_link},
};

}  // namespace

std::span<const Shortage> link_shortages() {
  return kLinkShortages;
}

}  // namespace coney::sim::cluster
