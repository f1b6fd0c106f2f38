// Guarantee 17: messages that really fail and are sent back, and the move from another broker.
// These activities have queues of their own, so nothing excuses a missing message except a lost
// disk.

#include <boost/json/serialize.hpp>
#include <memory>
#include <set>

#include "tests/sim/cluster/setup.h"

namespace coney::sim::cluster {
namespace transfers {
namespace {

namespace json = boost::json;
using amqp::Value;
using Bodies = std::set<std::string>;

// It has any arguments, except those by which messages would expire, or it would refuse basic.get.
Queue draw_work_queue(Dice& dice) {
  Queue queue{fresh_name(dice, "work"),
              Settings{pick(dice, {QueueType::kClassic, QueueType::kQuorum})}};
  amqp::Table& arguments = queue.settings.arguments;
  arguments = draw_arguments(dice, queue.settings.type, queue.name, {30});
  for (const char* key : {"x-message-ttl", "x-expires", "x-delivery-limit",
                          "x-single-active-consumer", "x-max-length"})
    arguments.erase(key);
  if (dice.one_in(2)) arguments.set("x-max-length", Value::int64(7));
  return queue;
}

// Returns whether the message is accepted. Its key is its queue's name, and its body is its id.
bool publish_number(Client& client, const Queue& queue, std::uint64_t number) {
  const std::string body = std::to_string(number);
  const auto answer = std::make_shared<std::optional<bool>>();
  client.listen_to_publishes(
      [answer](std::uint64_t, bool, bool is_accepted) { *answer = is_accepted; },
      [](const Received&) {});
  client.publish(
      Outgoing{.exchange = "", .key = queue.name, .body = body, .deduplication_key = body});
  client.serve(now() + 20s, [&] { return answer->has_value(); });
  return answer->value_or(false);
}

// Returns how many messages it has taken.
std::size_t take_all(Client& client, const std::string& queue, Bodies& missing) {
  std::size_t taken = 0;
  for (; const auto delivery = client.get(queue, false); ++taken) {
    missing.erase(delivery->body);
    client.settle(delivery->tag, Verdict::kAck);
  }
  return taken;
}

void expect_at_the_end(World& world, const std::vector<std::string>& queues, const Bodies& bodies) {
  world.lasting_checks.emplace_back([&world, queues, missing = std::make_shared<Bodies>(bodies)] {
    const auto has_all = [&] {
      for (const std::string& queue : queues) {
        if (missing->empty() || world.has_lost_data()) return true;
        world.attempt(world.nodes.front(),
                      [&](Client& client) { take_all(client, queue, *missing); });
      }
      return missing->empty();
    };
    if (!becomes_true(90s, has_all, 2s))
      violate(17, "message {} of {} was lost in a transfer", *missing->begin(), queues.front());
  });
}

// ---- sending back ----

// Returns the letters that the quorum queue `dead` has delivered, and thus stored.
Bodies let_messages_fail(Client& client, Dice& dice, const Queue& work, const Queue& dead) {
  declare(client, dead);
  declare(client, work);
  client.begin_confirms();
  for (std::uint64_t n = dice.between(1, 30); n != 0 && publish_number(client, work, n); --n) {
    if (const auto delivery = client.get(work.name, false))
      client.settle(delivery->tag, Verdict::kReject);
  }
  client.serve(now() + 3s);
  Bodies letters;
  while (const auto delivery = client.get(dead.name, false)) letters.insert(delivery->body);
  client.close();
  return letters;
}

// Returns how many messages the replay says that it has moved.
std::size_t replay(const Node& node, const Queue& dead) {
  const std::string path = "/api/coney/queues/%2F/" + dead.name + "/replays";
  if (!node.request("POST", path, json::object{})) return 0;
  HttpAnswer listed;
  const auto has_ended = [&] {
    listed = node.get(path);
    if (!listed || listed.body.as_array().empty()) return true;
    return listed.body.at(0).at("state") != "running" &&
           listed.body.at(0).at("state") != "counting";
  };
  if (!becomes_true(300s, has_ended, 200ms)) violate(6, "the replay at {} does not end", path);
  return listed && !listed.body.as_array().empty()
             ? listed.body.at(0).at("moved").to_number<std::size_t>()
             : 0;
}

void fail_and_send_back(World& world, Dice& dice) {
  const Time began = now();
  const Holding checking(world.awaited_checks);
  Queue work = draw_work_queue(dice),
        dead{fresh_name(dice, "failed"), Settings{QueueType::kQuorum}};
  dead.settings.arguments = draw_arguments(dice, QueueType::kQuorum, dead.name);
  work.settings.arguments.set("x-dead-letter-exchange", Value::text(""));
  work.settings.arguments.set("x-dead-letter-routing-key", Value::text(dead.name));
  Bodies missing;
  world.attempt(world.any_node(dice),
                [&](Client& client) { missing = let_messages_fail(client, dice, work, dead); });
  const Node& mover = world.any_node(dice);
  for (std::size_t before = 0; !missing.empty() && before != missing.size();) {
    before = missing.size();
    sleep(1s);
    const std::size_t reported = replay(mover, dead);
    std::size_t taken = 0;
    world.attempt(world.any_node(dice), [&](Client& client) {
      taken = take_all(client, work.name, missing);
      client.close();
    });
    const std::size_t arrived = before - missing.size();
    if (world.is_calm_since(began) && (arrived == 0 || taken != arrived || reported != arrived))
      violate(17, "a replay of {} letters to {} reports {}, but {} have arrived, as {} copies",
              before, work.name, reported, arrived, taken);
  }
  expect_at_the_end(world, {work.name, dead.name}, missing);
}

// ---- moving in ----

Bodies fill(Node& old, Dice& dice, const Queue& queue) {
  Client client(old);
  declare(client, queue);
  client.begin_confirms();
  Bodies bodies;
  for (std::uint64_t n = 0, count = dice.between(1, 200);
       n != count && publish_number(client, queue, n); ++n)
    bodies.insert(std::to_string(n));
  client.close();
  return bodies;
}

void check_copy(Client& client, const Queue& stream, std::size_t count) {
  const std::int64_t first = stream.settings.number("stream-initial-offset").value_or(0);
  std::int64_t read = 0;
  client.limit_unsettled(1000, false);
  client.subscribe({.queue = stream.name, .start = StreamStart{}}, [&](const Received& message) {
    if (message.offset != first + read || message.body != std::to_string(read))
      violate(17, "the copy of {} has message {} at offset {}", stream.name, message.body,
              message.offset.value_or(-1));
    ++read;
  });
  if (!client.serve(now() + 60s, [&] { return std::cmp_equal(read, count); }))
    violate(17, "the copy of {} has {} of {} messages", stream.name, read, count);
  client.close();
}

// The move goes on through all faults, and has to be complete soon after them.
void finish_move(World& world, Node& old, const Queue& stream, std::size_t count) {
  if (!old.is_up()) return;
  HttpAnswer answer;
  const auto has_finished = [&] {
    answer = world.nodes.front().request("POST", "/api/coney/move/finish",
                                         json::object{{"force", world.has_lost_data()}});
    return bool(answer);
  };
  if (!becomes_true(120s, has_finished, 3s))
    violate(17, "the move does not finish: {}",
            json::serialize(world.nodes.front().get("/api/coney/move").body));
  old.stop();
  if (count != 0 && !world.has_lost_data())
    world.attempt(world.nodes.back(), [&](Client& client) { check_copy(client, stream, count); });
}

// Another Coney stands for RabbitMQ.
void move_in(World& world, Dice& dice) {
  if (world.old_broker) return;
  const Holding checking(world.awaited_checks);
  Node& old = world.old_broker.emplace(
      "old", "loopback_users.guest = false\nstream.listeners.tcp.default = 5552\nshards = 1\n",
      world.plan.storage);
  old.start();
  if (!becomes_true(10s, [&] { return old.is_up(); })) violate(11, "the old broker does not start");
  Queue work = draw_work_queue(dice);
  work.settings.arguments.set("x-overflow", Value::text("reject-publish"));  // It is filled first.
  Queue stream{fresh_name(dice, "copied"), Settings{QueueType::kStream}};
  stream.settings.arguments = draw_arguments(dice, QueueType::kStream, stream.name);
  if (dice.one_in(2))
    stream.settings.arguments.set("x-stream-initial-offset", Value::int64(kOutOfReach * 3));
  const Bodies bodies = fill(old, dice, work);
  const std::size_t count = fill(old, dice, stream).size();
  const Time began = now();
  const HttpAnswer started = world.any_node(dice).request(
      "POST", "/api/coney/move", json::object{{"url", "http://guest:guest@old:15672"}});
  if (!started && world.is_calm_since(began))
    violate(17, "a move is refused: {}", json::serialize(started.body));
  if (!started) return;
  if (dice.one_in(2)) {
    sleep(os::draw(dice, 0s, 1s));
    old.kill();
    old.start();
    becomes_true(10s, [&] { return old.is_up(); });
  }
  // A repeated batch may not fit into a limited queue before that is emptied.
  expect_at_the_end(world, {work.name}, bodies);
  world.lasting_checks.emplace_back(
      [&world, &old, stream, count] { finish_move(world, old, stream, count); });
}

constexpr Activity kActivities[] = {{"fail and send back", 2, 0, fail_and_send_back},
                                    {"move in", 1, 0, move_in}};

}  // namespace
}  // namespace transfers

std::span<const Activity> transfer_activities() {
  return transfers::kActivities;
}

}  // namespace coney::sim::cluster
