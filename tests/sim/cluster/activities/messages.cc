// An operator who looks at messages and works on them through the HTTP API.

#include <algorithm>
#include <set>

#include "tests/sim/cluster/setup.h"

namespace coney::sim::cluster {
namespace {

namespace json = boost::json;

std::string path_of(const Queue& queue, std::string_view action) {
  return fmt::format("/api/coney/queues/%2F/{}/{}", queue.name, action);
}

Queue* any_but_stream(World& world, Dice& dice) {
  return world.any_queue(dice, [](const Queue& queue) { return !queue.is_stream(); });
}

void check_all_shown(World& world, const Queue& queue, Time began,
                     const std::set<MessageId>& shown) {
  // A leader that is cut off shows the messages that it has.
  const Time known = world.is_calm_since(began) ? began : world.disturbed.first_held();
  for (const MessageId id : world.ledger.untouched(queue, std::min(began, known))) {
    if (!shown.contains(id)) violate(4, "browsing {} does not show message {}", queue.name, id);
  }
}

// Pages that have come to their end have shown every message that nobody can have taken.
void browse(World& world, Dice& dice) {
  const Queue& queue = *world.any_queue(dice, [](const Queue&) { return true; });
  const Node& node = world.any_node(dice);
  const std::string path =
      path_of(queue, fmt::format("browse?truncate=12&limit={}&direction={}", pick(dice, {50, 500}),
                                 pick(dice, {"forward", "backward"})));
  note("browses {} at {}", path, node.name());
  const Time began = now();
  std::set<MessageId> shown;
  for (std::string from;;) {
    const HttpAnswer page = node.get(path + from);
    if (!page) return;
    for (const json::value& row : page.body.at("messages").as_array()) {
      shown.insert(std::stoull(row.at("payload").as_string().c_str()));
    }
    if (page.body.at("next").is_null()) break;
    from = fmt::format("&from={}", page.body.at("next").as_string().c_str());
  }
  check_all_shown(world, queue, began, shown);
}

// Any node answers the next page, and a failed page is asked for again. Unless the search names
// the queue as a gap, it finds every message that nobody can have taken, and no place twice.
void search_queues(World& world, Dice& dice) {
  const Queue& queue = *world.any_queue(dice, [](const Queue&) { return true; });
  const std::string path =
      fmt::format("/api/coney/search/%2F?text=%20&truncate=12&queues={}&limit={}&from=",
                  dice.one_in(3) ? "" : queue.name, pick(dice, {50, 500}));
  note("searches {}", path);
  const Time began = now();
  std::set<MessageId> shown;
  std::set<std::string> places;
  std::string from;
  for (int failures = 0; failures < 3;) {
    const HttpAnswer page = world.any_node(dice).get(path + from);
    if (!page) {
      ++failures;
      continue;
    }
    const auto is_of_queue = [&](const json::value& row) {
      return row.at("queue") == queue.name.c_str();
    };
    if (page.body.at("cut_off") == true ||
        std::ranges::any_of(page.body.at("gaps").as_array(), is_of_queue))
      return;
    for (const json::value& row : page.body.at("messages").as_array()) {
      if (!is_of_queue(row)) continue;
      shown.insert(std::stoull(row.at("payload").as_string().c_str()));
      if (!places.emplace(row.at("cursor").as_string()).second)
        violate(4, "a search shows a place of {} twice", queue.name);
    }
    if (page.body.at("next").is_null()) {
      note("the search has found {} messages in {}", shown.size(), queue.name);
      if (!world.may_be_gone(queue)) check_all_shown(world, queue, began, shown);
      return;
    }
    from = page.body.at("next").as_string().c_str();
  }
}

// A queue waits for 30 seconds for a mover whose node has failed.
void move_messages(World& world, Dice& dice) {
  Queue* const queue = any_but_stream(world, dice);
  if (!queue || queue->moved_to) return;
  Queue& target = new_queue(world, dice);
  target.is_target = true;
  if (!world.attempt(world.any_node(dice), [&](Client& client) { declare(client, target); }))
    return;
  target.may_vanish = false;
  if (queue->moved_to) return;
  queue->moved_to = &target;
  const unsigned disturbances = world.disturbances;
  const bool was_calm = world.is_calm_since(now());
  const Disturbance disturbance(world);
  const Time began = now();
  const HttpAnswer answer = world.any_node(dice).request(
      "POST", path_of(*queue, "move"), json::object{{"destination_queue", target.name}});
  if (answer && answer.body.at("next").is_null() && answer.body.at("stopped").is_null()) {
    world.ledger.purged(*queue, began);
  }
  if (!was_calm || !world.is_only_disturbance(disturbances)) sleep(30s);
}

void delete_messages(World& world, Dice& dice) {
  Queue* const queue = any_but_stream(world, dice);
  if (!queue) return;
  const Disturbance disturbance(world);
  ++queue->open_purges;
  const Time began = now();
  const HttpAnswer answer =
      world.any_node(dice).request("DELETE", path_of(*queue, "messages?state=ready&body=%20"));
  // The request does not see a message that the leader has dropped, and a new leader may have it.
  if (answer && answer.body.at("next").is_null() && !queue->limits.any())
    world.ledger.purged(*queue, began);
}

// A pause may take effect although it has failed, so the operator resumes in any case.
void pause_queue(World& world, Dice& dice) {
  const Queue* const queue = any_but_stream(world, dice);
  if (!queue) return;
  const Disturbance disturbance(world);
  const Node& node = world.any_node(dice);
  node.request("POST", path_of(*queue, "pause"));
  sleep(os::draw(dice, 0s, world.plan.longest_fault));
  const auto is_resumed = [&] {
    const HttpAnswer answer = node.request("POST", path_of(*queue, "resume"));
    return answer || (answer.status == 404 && world.may_be_gone(*queue));
  };
  becomes_true(200s, is_resumed, 2s);
}

void publish_by_http(World& world, Dice& dice) {
  const Route& route = world.any_route(dice);
  const std::string path = fmt::format("/api/exchanges/%2F/{}/publish",
                                       route.exchange.empty() ? "amq.default" : route.exchange);
  for (std::uint64_t n = dice.between(1, 5); n != 0; --n) {
    const MessageId id = world.ledger.add({.queues = route.queues,
                                           .publisher = world.ledger.new_publisher(),
                                           .is_relayed = route.is_relayed});
    const json::object message{{"routing_key", route.key},
                               {"payload", world.ledger.body_of(id)},
                               {"payload_encoding", "string"},
                               {"properties", json::object{{"delivery_mode", 2}}}};
    const HttpAnswer answer = world.any_node(dice).request("POST", path, message);
    if (answer && answer.body.at("routed").as_bool()) world.ledger.confirmed(id);
    sleep(os::draw(dice, 0s, 2s));
  }
}

// These pages ask a queue or other nodes, and have to answer whatever state those are in.
void look_around(World& world, Dice& dice) {
  for (std::uint64_t n = dice.between(3, 12); n != 0; --n) {
    const Queue& queue = *world.any_queue(dice, [](const Queue&) { return true; });
    const std::string page = pick<std::string>(
        dice, {"/api/queues/%2F/" + queue.name, "/api/queues/quorum/%2F/" + queue.name + "/status",
               path_of(queue, "unacked"), "/api/consumers", "/api/channels", "/api/nodes",
               "/api/coney/replication", "/api/coney/storage", "/api/coney/delayed/%2F",
               "/api/health/checks/node-is-quorum-critical"});
    world.any_node(dice).get(page);
    sleep(os::draw(dice, 0s, 2s));
  }
}

void disconnect_clients(World& world, Dice& dice) {
  const Disturbance disturbance(world);
  const Node& node = world.any_node(dice);
  if (dice.one_in(2)) return void(node.request("DELETE", "/api/connections/username/guest"));
  const Queue& queue = *world.any_queue(dice, [](const Queue&) { return true; });
  node.request("DELETE", "/api/consumers/%2F/" + queue.name + "/c");
}

// The alarm blocks those who publish to the node's queues, wherever they are connected.
void raise_alarm(World& world, Dice& dice) {
  const Disturbance disturbance(world);
  const Node& node = world.any_node(dice);
  const std::string path = fmt::format("/api/coney/alarms/{}", pick(dice, {"memory", "disk"}));
  node.request("PUT", path, json::object());
  sleep(os::draw(dice, 0s, world.plan.longest_fault));
  becomes_true(200s, [&] { return bool(node.request("DELETE", path)); }, 2s);
}

void limit_vhost(World& world, Dice& dice) {
  const Disturbance disturbance(world);
  const std::string path =
      fmt::format("/api/vhost-limits/%2F/{}", pick(dice, {"max-stored-bytes", "max-publish-rate"}));
  const Node& node = world.any_node(dice);
  node.request("PUT", path, json::object{{"value", pick(dice, {20, 200, 20'000})}});
  sleep(os::draw(dice, 0s, world.plan.longest_fault));
  becomes_true(200s, [&] { return bool(world.any_node(dice).request("DELETE", path)); }, 2s);
}

constexpr Activity kWorkOnMessages[] = {
    {"browse", 3, 0, browse},
    {"search", 3, 0, search_queues},
    {"move messages", 3, 0, move_messages},
    {"delete messages", 1, 0, delete_messages},
    {"pause a queue", 2, 0, pause_queue},
    {"publish by HTTP", 2, 0, publish_by_http},
    {"look around", 2, 0, look_around},
    {"disconnect clients", 1, 0, disconnect_clients},
    {"raise an alarm", 1, 0, raise_alarm},
    {"limit the vhost", 1, 0, limit_vhost},
};

}  // namespace

std::span<const Activity> message_activities() {
  return kWorkOnMessages;
}

}  // namespace coney::sim::cluster
