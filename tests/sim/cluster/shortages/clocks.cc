// Guarantee 15: the wall clock of one node jumps, and is corrected later.

#include <array>

#include "tests/sim/cluster/activities/claim.h"
#include "tests/sim/cluster/activities/wrong_clock.h"
#include "tests/sim/cluster/checks/staging.h"
#include "tests/sim/cluster/publisher.h"
#include "tests/sim/cluster/shortages/shortage.h"
#include "tests/sim/cluster/shortages/stage.h"

namespace coney::sim::cluster {
namespace {

// The node may lead other queues, whose longest time to live is 23 days.
Time hours_ahead(Dice& dice) {
  return pick<Time>(dice, {1h, 2h, 24h * 20});
}

Time hours_off(Dice& dice) {
  return dice.one_in(2) ? hours_ahead(dice) : -hours_ahead(dice);
}

amqp::Table with_ttl(Time ttl) {
  return {{"x-message-ttl", amqp::Value::int64(ttl / 1ms)}};
}

amqp::Table with_max_age(std::string_view age) {
  return {{"x-max-age", amqp::Value::text(age)},
          {"x-stream-max-segment-size-bytes", amqp::Value::int64(20'000)}};
}

// In a stream, each of these messages fills a segment.
void publish_segments(World& world, Node& node, Queue& queue, std::size_t count) {
  publish_in_turn(world, node, route_to(queue), count, 21 * kKilobyte);
}

void expect_ready(Node& node, const Queue& queue, std::size_t wanted, Time patience = 0s) {
  with_client(node, [&](Client& client) {
    std::size_t ready = 0;
    const auto is_right = [&] {
      ready =
          client
              .call<amqp::QueueDeclareOk>(amqp::QueueDeclare{.queue = queue.name, .passive = true})
              .message_count;
      return ready == wanted;
    };
    if (!becomes_true(patience, is_right, 500ms))
      violate(15, "{} has {} messages instead of {}", queue.name, ready, wanted);
  });
}

// The ledger does not know what has happened to the queue's messages.
void hide_from_audit(Node& node, Queue& queue) {
  queue.may_vanish = true;
  with_client(node, [&](Client& client) {
    client.call<amqp::QueueDeleteOk>(amqp::QueueDelete{.queue = queue.name});
  });
  queue.is_deleted = true;
}

void pass_lead_to(World& world, Node& node, const std::string& queue) {
  const Disturbance disturbance(world);
  insist_on(node, {"transfer_leadership", queue, node.name()});
  sleep(1s);
}

// A follower runs or restarts with a wrong clock, and leads after the correction.
void clock_of_follower(World& world, Dice& dice) {
  const auto [leader, follower, other] = cast_of(world, dice);
  const std::array queues{
      &plain_queue(world, dice, leader, QueueType::kQuorum, with_ttl(30min)),
      &plain_queue(world, dice, leader, QueueType::kStream, with_max_age("30m"))};
  for (Queue* queue : queues) publish_segments(world, other, *queue, 3);
  {
    const WrongClock wrong(world, follower, dice.one_in(4) ? -2h : hours_ahead(dice));
    if (dice.one_in(2)) {
      const Claim claim(world, follower);
      dice.one_in(2) ? follower.kill() : follower.stop();
    }
    if (!becomes_true(30s, [&node = follower] { return node.is_up(); }))
      violate(15, "{} does not start with a wrong clock", follower.name());
    for (Queue* queue : queues) publish_segments(world, follower, *queue, 3);
    sleep(2s);
  }
  for (Queue* queue : queues) {
    pass_lead_to(world, follower, queue->name);
    expect_ready(follower, *queue, 6, 5s);
  }
}

// Messages from the time of the error expire, and those from afterwards live as long as they
// should.
void clock_of_leader(World& world, Dice& dice) {
  const auto [leader, follower, other] = cast_of(world, dice);
  const QueueType type = pick(dice, {QueueType::kClassic, QueueType::kQuorum});
  Queue& queue = plain_queue(world, dice, leader, type, with_ttl(8s));
  {
    const WrongClock wrong(world, leader, hours_off(dice));
    publish_segments(world, other, queue, 3);
  }
  if (type == QueueType::kQuorum && dice.one_in(2)) pass_lead_to(world, follower, queue.name);
  if (dice.one_in(2)) {
    sleep(6s);
    publish_segments(world, other, queue, 1);
    expect_ready(leader, queue, 1, 5s);
  }
  sleep(11s);  // No client wakes the queue meanwhile.
  expect_ready(leader, queue, 0);
  hide_from_audit(leader, queue);
}

// Neither times from the future nor a replica's slow clock keep old segments.
void clock_and_retention(World& world, Dice& dice) {
  const auto [leader, follower, other] = cast_of(world, dice);
  Queue& stream = plain_queue(world, dice, leader, QueueType::kStream, with_max_age("5s"));
  const WrongClock behind(world, follower, -hours_ahead(dice));
  {
    const WrongClock wrong(world, leader, hours_off(dice));
    publish_segments(world, other, stream, 3);
  }
  publish_segments(world, other, stream, 3);
  expect_ready(leader, stream, 0, 10s);
  pass_lead_to(world, follower, stream.name);
  expect_ready(follower, stream, 0, 2s);
  hide_from_audit(leader, stream);
}

// A consumer that starts at a time after the correction gets only the later messages.
void clock_and_stream_start(World& world, Dice& dice) {
  const auto [leader, follower, other] = cast_of(world, dice);
  Queue& stream = plain_queue(world, dice, leader, QueueType::kStream, with_max_age("10Y"));
  publish_segments(world, other, stream, dice.below(4));
  {
    const WrongClock wrong(world, leader, hours_off(dice));
    publish_segments(world, other, stream, dice.between(1, 6));
  }
  if (dice.one_in(2)) pass_lead_to(world, follower, stream.name);
  publish_segments(world, other, stream, 2);
  sleep(10s);
  publish_segments(world, other, stream, 2);
  with_client(other, [&](Client& client) {
    int delivered = 0;
    client.on_delivery = [&](const Delivery&) { ++delivered; };
    client.call<amqp::BasicQosOk>(amqp::BasicQos{.prefetch_count = 100});
    client.call<amqp::BasicConsumeOk>(
        amqp::BasicConsume{.queue = stream.name,
                           .arguments = encoded({{"x-stream-offset", amqp::Value::text("7s")}})});
    client.serve(now() + 3s);
    if (delivered != 2)
      violate(15, "{} has {} recent messages instead of 2", stream.name, delivered);
  });
}

// Publishes through an exchange that has the queue's name.
void publish_delayed(Node& node, const Queue& queue, Time delay) {
  with_client(node, [&](Client& client) {
    bool is_confirmed = false;
    client.when_confirmed = [&](std::uint64_t, bool, bool is_ack) { is_confirmed = is_ack; };
    client.call<amqp::ConfirmSelectOk>(amqp::ConfirmSelect{});
    const std::string headers = encoded({{"x-delay", amqp::Value::int64(delay / 1ms)}});
    client.publish({.exchange = queue.name}, {.headers = headers}, "delayed");
    if (!client.serve(now() + 10s, [&] { return is_confirmed; }))
      violate(7, "{} does not confirm a delayed message", node.name());
  });
}

// The clock is wrong at the publisher's node, and then at the leader of the exchange's queue.
void clock_and_delay(World& world, Dice& dice) {
  const auto [leader, follower, other] = cast_of(world, dice);
  Queue& queue = plain_queue(world, dice, other, QueueType::kClassic);
  with_client(leader, [&](Client& client) {
    client.call<amqp::ExchangeDeclareOk>(amqp::ExchangeDeclare{
        .exchange = queue.name,
        .type = "x-delayed-message",
        .durable = true,
        .arguments = encoded({{"x-delayed-type", amqp::Value::text("fanout")}})});
    client.call<amqp::QueueBindOk>(amqp::QueueBind{.queue = queue.name, .exchange = queue.name});
  });
  pass_lead_to(world, leader, "amq.delayed." + queue.name);
  std::size_t arrived = 0;
  for (const auto& [node, error] :
       {std::pair(&follower, -hours_ahead(dice)), std::pair(&follower, hours_ahead(dice)),
        std::pair(&leader, hours_ahead(dice))}) {
    const Time delay = os::draw(dice, 4s, 8s);
    {
      const WrongClock wrong(world, *node, error);
      publish_delayed(follower, queue, delay);
    }
    publish_delayed(other, queue, delay);
    sleep(delay - 2s);
    expect_ready(other, queue, arrived);
    expect_ready(other, queue, arrived += 2, 5s);
  }
  hide_from_audit(other, queue);
}

void expect_clock_findings(const Node& node, const std::string& wanted) {
  const HttpAnswer answer = node.get("/api/coney/findings");
  if (!answer) violate(6, "{} does not list its findings", node.name());
  std::string names;
  for (const boost::json::value& finding : answer.body.at("findings").as_array()) {
    if (finding.at("kind") == "clock_differs") names += finding.at("name").as_string();
  }
  if (names != wanted)
    violate(15, "{} reports the clock of '{}' instead of '{}'", node.name(), names, wanted);
}

void clock_is_reported(World& world, Dice& dice) {
  {
    Node& node = pick(dice, world.nodes);
    const WrongClock wrong(world, node, pick<Time>(dice, {-2h, -10s, 10s, 2h}));
    for (const Node& each : world.nodes) expect_clock_findings(each, node.name());
  }
  for (const Node& each : world.nodes) expect_clock_findings(each, "");
}

constexpr Shortage kClockShortages[] = {{"clock-of-follower", clock_of_follower},
                                        {"clock-of-leader", clock_of_leader},
                                        {"clock-and-retention", clock_and_retention},
                                        {"clock-and-stream-start", clock_and_stream_start},
                                        {"clock-and-delay", clock_and_delay},
                                        {"clock-is-reported", clock_is_reported}};

}  // namespace

std::span<const Shortage> clock_shortages() {
  return kClockShortages;
}

}  // namespace coney::sim::cluster
