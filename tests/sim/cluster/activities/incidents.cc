// An operator who reads what has happened, and sends dead letters back.

#include "tests/sim/cluster/setup.h"

namespace coney::sim::cluster {
namespace {

namespace json = boost::json;

std::vector<MessageId> publish_dead_letters(World& world, Dice& dice, Queue& queue) {
  const json::object death{{"queue", queue.moved_to->name}, {"reason", "rejected"}};
  const json::object properties{{"delivery_mode", 2},
                                {"headers", json::object{{"x-death", json::array(1, death)}}}};
  const Node& node = world.any_node(dice);
  std::vector<MessageId> confirmed;
  for (std::uint64_t n = dice.between(1, 30); n != 0; --n) {
    const MessageId id =
        world.ledger.add({.queues = {&queue}, .publisher = world.ledger.new_publisher()});
    const json::object message{{"routing_key", queue.name},
                               {"payload", world.ledger.body_of(id)},
                               {"payload_encoding", "string"},
                               {"properties", properties}};
    const HttpAnswer answer =
        node.request("POST", "/api/exchanges/%2F/amq.default/publish", message);
    if (!answer || !answer.body.at("routed").as_bool()) break;
    world.ledger.confirmed(id);
    confirmed.push_back(id);
  }
  return confirmed;
}

// Returns whether the replay says that it has sent everything back. A restart ends it unreported.
bool await_replay(const Node& node, const std::string& path) {
  HttpAnswer listed;
  const auto has_ended = [&] {
    listed = node.get(path);
    if (!listed || listed.body.as_array().empty()) return bool(listed);
    return listed.body.at(0).at("state") != "running" &&
           listed.body.at(0).at("state") != "counting";
  };
  if (!becomes_true(300s, has_ended, 1s) && listed)
    violate(6, "the replay at {} does not end", path);
  if (!listed || listed.body.as_array().empty()) return false;
  return listed.body.at(0).at("state") == "finished" &&
         listed.body.at(0).at("staying").as_array().empty();
}

void replay_dead_letters(World& world, Dice& dice) {
  Queue &origin = new_queue(world, dice), &dead = new_queue(world, dice);
  origin.is_target = true;
  dead.moved_to = &origin;
  for (Queue* queue : {&origin, &dead}) {
    if (!world.attempt(world.any_node(dice), [&](Client& client) { declare(client, *queue); }))
      return;
    queue->may_vanish = false;
  }
  const std::vector<MessageId> letters = publish_dead_letters(world, dice, dead);
  const std::string path = "/api/coney/queues/%2F/" + dead.name;
  world.any_node(dice).get(path + "/dead-letters");
  const unsigned disturbances = world.disturbances;
  const bool was_calm = world.is_calm_since(now());
  const Disturbance disturbance(world);
  const Node& node = world.any_node(dice);
  node.request("POST", path + "/replays", json::object{{"rate", pick(dice, {5, 50, 5000})}});
  if (dice.one_in(5)) world.any_node(dice).request("POST", path + "/replays/cancel");
  if (await_replay(node, path + "/replays") && dead.consumer_credit == 0 && !dead.limits.any()) {
    for (const MessageId id : letters) dead.note_purge(id);
  }
  // A queue waits for 30 seconds for a mover whose node has failed.
  if (!was_calm || !world.is_only_disturbance(disturbances)) sleep(30s);
}

void read_the_past(World& world, Dice& dice) {
  for (std::uint64_t n = dice.between(2, 6); n != 0; --n) {
    const Queue& queue = *world.any_queue(dice, [](const Queue&) { return true; });
    Node& node = world.any_node(dice);
    const auto page =
        pick<std::string>(dice, {"history/queues/%2F/" + queue.name, "history/cluster",
                                 "history/nodes/" + node.name(), "audit?search=q", "findings"});
    world.any_node(dice).get("/api/coney/" + page);
    if (dice.one_in(4)) node.control({"mute_finding", "no_consumers", queue.name, "--for", "1m"});
    sleep(os::draw(dice, 0s, 3s));
  }
}

constexpr Activity kIncidentWork[] = {
    {"replay dead letters", 2, 0, replay_dead_letters},
    {"read the past", 1, 0, read_the_past},
};

}  // namespace

std::span<const Activity> incident_activities() {
  return kIncidentWork;
}

}  // namespace coney::sim::cluster
