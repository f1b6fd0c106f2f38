// What the findings say, and what a reconnecting client meets, while nodes restart and crash.

#include <boost/json.hpp>

#include "tests/sim/cluster/shortages/stage.h"

namespace coney::sim::cluster {
namespace {

using FindingKinds = std::set<std::string>;

// What an answer may be like that calls itself incomplete. It never has other findings.
enum class Incomplete : std::uint8_t { kNever, kWithAllFindings, kWithSomeFindings };

void expect_findings(const World& world, const FindingKinds& wanted, Incomplete incomplete) {
  for (const Node& node : world.nodes) {
    if (!node.is_up()) continue;
    const HttpAnswer answer = node.get("/api/coney/findings");
    if (!answer) violate(6, "{} does not list its findings", node.name());
    FindingKinds kinds;
    for (const auto& row : answer.body.at("findings").as_array()) {
      // The other queues of the run have dead letters of their own.
      if (row.at("vhost") == "" || row.at("name").as_string().starts_with("plain."))
        kinds.emplace(row.at("kind").as_string());
    }
    kinds.erase("zone_vital");        // Some of those queues name a tag that no node has.
    kinds.erase("too_few_replicas");  // Some of those queues ask for more than three.
    kinds.erase("clock_differs");     // The simulated clocks drift apart.
    // Another queue of the run may have most of its replicas on a node that is down.
    if (wanted.contains("node_down")) kinds.erase("no_majority");
    const bool is_complete = answer.body.at("complete").as_bool();
    const bool may_lack = !is_complete && incomplete == Incomplete::kWithSomeFindings;
    const bool is_right = (is_complete || incomplete != Incomplete::kNever) &&
                          (may_lack ? std::ranges::includes(wanted, kinds) : kinds == wanted);
    if (!is_right) violate(9, "{} reports {}", node.name(), boost::json::serialize(answer.body));
  }
}

void restart_in_turn(World& world, Dice& dice, const FindingKinds& wanted) {
  const auto watch_for = [&](Time time) {
    for (const Time end = now() + time; now() < end; sleep(2s))
      expect_findings(world, wanted, Incomplete::kWithSomeFindings);
  };
  for (Node& node : world.nodes) {
    {
      const Claim claim(world, node);
      node.stop();
      watch_for(os::draw(dice, 0s, 25s));
    }
    watch_for(10s);
  }
  sleep(25s);
  expect_findings(world, wanted, Incomplete::kNever);
}

void keep_findings_through_restarts(World& world, Dice& dice) {
  const Cast cast = cast_of(world, dice);
  Queue& plain = plain_queue(world, dice, cast.first, QueueType::kClassic);
  Queue& replicated = plain_queue(world, dice, cast.second, QueueType::kQuorum);
  for (Queue* queue : {&plain, &replicated})
    publish_in_turn(world, cast.third, route_to(*queue), 120, 100);
  const bool limits_plain = dice.one_in(2);
  insist_on(cast.third, {"set_threshold", "short", (limits_plain ? plain : replicated).name + "$",
                         "--max-length", "100"});
  cast.third.request("PUT", "/api/queues/%2F/source",
                     {{"durable", true},
                      {"arguments",
                       {{"x-dead-letter-exchange", ""},
                        {"x-dead-letter-routing-key", (limits_plain ? replicated : plain).name}}}});
  sleep(5s);
  restart_in_turn(world, dice, {"dead_letters", "queue_too_long"});
}

void report_outage(World& world, Dice& dice) {
  const Cast cast = cast_of(world, dice);
  plain_queue(world, dice, cast.first, QueueType::kClassic);
  plain_queue(world, dice, cast.first, QueueType::kQuorum);
  sleep(35s);  // The graces that began with the nodes have ended by then.
  expect_findings(world, {}, Incomplete::kNever);
  const Claim claim(world, cast.first);
  const bool crashes = dice.one_in(2);
  crashes ? cast.first.kill() : cast.first.stop();
  sleep(crashes ? 20s : 55s);
  const FindingKinds outage{"node_down", "queue_down", "replicas_down"};
  if (!crashes) {
    // If the node has made the inspections, its successor gives other queues' replicas a new grace.
    expect_findings(world, outage, Incomplete::kWithAllFindings);
    sleep(15s);
  }
  expect_findings(world, outage, Incomplete::kNever);
}

// A worker of Celery exits if this declaration fails.
void redeclare_after_crash(World& world, Dice& dice) {
  const Cast cast = cast_of(world, dice);
  const amqp::QueueDeclare declare{.queue = "pidbox", .exclusive = dice.one_in(2)};
  Client owner(cast.first);
  owner.call<amqp::QueueDeclareOk>(declare);
  const Claim claim(world, cast.first);
  cast.first.kill();
  sleep(os::draw(dice, 500ms, 2s));
  with_client(cast.second, [&](Client& client) {
    client.call<amqp::QueueDeclareOk>(declare);
    client.call<amqp::QueueDeleteOk>(amqp::QueueDelete{.queue = declare.queue});
  });
}

constexpr Shortage kFindingShortages[] = {
    {"findings-restart", keep_findings_through_restarts},
    {"findings-outage", report_outage},
    {"redeclare-after-crash", redeclare_after_crash},
};

}  // namespace

std::span<const Shortage> finding_shortages() {
  return kFindingShortages;
}

}  // namespace coney::sim::cluster
