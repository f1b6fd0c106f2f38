// An operator who reads what has happened, and sends back dead letters that a client has published
// with an x-death header. In transfers.cc the messages really fail.

#include <boost/json/parse.hpp>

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

void run_replay(World& world, Dice& dice, Queue& dead, const std::vector<MessageId>& letters,
                const std::string& target, const json::object& order) {
  const std::string path = "/api/coney/queues/%2F/" + dead.name;
  const unsigned disturbances = world.disturbances;
  const bool was_calm = world.is_calm_since(now());
  const Disturbance disturbance(world);
  const Node& node = world.any_node(dice);
  node.request("POST", target, order);
  if (dice.one_in(5)) world.any_node(dice).request("POST", path + "/replays/cancel");
  if (await_replay(node, path + "/replays") && dead.consumer_credit == 0 && !dead.limits.any()) {
    for (const MessageId id : letters) dead.note_purge(id);
  }
  // A queue waits for 30 seconds for a mover whose node has failed.
  if (!was_calm || !world.is_only_disturbance(disturbances)) sleep(30s);
}

// Also declares the queue that its letters go back to. Returns null after a failure.
Queue* declare_dead_letter_queue(World& world, Dice& dice) {
  Queue &origin = new_queue(world, dice), &dead = new_queue(world, dice);
  origin.is_target = true;
  dead.moved_to = &origin;
  for (Queue* queue : {&origin, &dead}) {
    if (!world.attempt(world.any_node(dice), [&](Client& client) { declare(client, *queue); }))
      return nullptr;
    queue->may_vanish = false;
  }
  return &dead;
}

void replay_dead_letters(World& world, Dice& dice) {
  Queue* const declared = declare_dead_letter_queue(world, dice);
  if (!declared) return;
  Queue& dead = *declared;
  const std::vector<MessageId> letters = publish_dead_letters(world, dice, dead);
  const std::string path = "/api/coney/queues/%2F/" + dead.name;
  world.any_node(dice).get(path + "/dead-letters");
  run_replay(world, dice, dead, letters, path + "/replays",
             json::object{{"rate", pick(dice, {5, 50, 5000})}});
}

// Returns nullopt unless the whole queue was read, and shows `least` failed messages. A deposed
// leader may show fewer.
std::optional<json::value> list_selection(const Node& node, const Queue& dead, std::size_t least) {
  const HttpAnswer listed = node.get("/api/coney/failed-messages/%2F?queue=" + dead.name);
  if (!listed) return std::nullopt;
  const auto is_own = [&dead](const json::value& row) {
    return row.at("queue").as_string() == dead.name;
  };
  if (std::ranges::any_of(listed.body.at("partial").as_array(), is_own)) return std::nullopt;
  for (const json::value& group : listed.body.at("groups").as_array()) {
    if (is_own(group) && group.at("origin").as_string() == dead.moved_to->name &&
        group.at("messages").to_number<std::size_t>() >= least)
      return group.at("selection");
  }
  return std::nullopt;
}

// Letters that come after the listing have no excuse, so the ledger notices if one is discarded.
void work_off_inbox(World& world, Dice& dice) {
  Queue* const dead = declare_dead_letter_queue(world, dice);
  if (!dead) return;
  const std::vector<MessageId> seen = publish_dead_letters(world, dice, *dead);
  const auto selection = list_selection(world.any_node(dice), *dead, seen.size());
  if (!selection) return;
  sleep(os::draw(dice, 0s, 5s));
  publish_dead_letters(world, dice, *dead);
  json::object order{{"selection", *selection}, {"rate", pick(dice, {5, 5000})}};
  const bool discards = dice.one_in(2);
  if (discards) {
    for (const MessageId id : seen) dead->copies[id].is_acked = true;
  } else if (dice.one_in(2)) {
    order["edit"] = json::parse(R"({"set_headers": {"mended": true}})");
  }
  const std::string path = "/api/coney/failed-messages/%2F/" + dead->name;
  run_replay(world, dice, *dead, seen, path + (discards ? "/discard" : "/send-back"), order);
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
    {"work off the inbox", 2, 0, work_off_inbox},
    {"read the past", 1, 0, read_the_past},
};

}  // namespace

std::span<const Activity> incident_activities() {
  return kIncidentWork;
}

}  // namespace coney::sim::cluster
