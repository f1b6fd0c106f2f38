// An operator who watches messages, and asks any node for the events.

#include <fmt/ranges.h>

#include "tests/sim/cluster/setup.h"

namespace coney::sim::cluster {
namespace {

namespace json = boost::json;

class Watcher {
 public:
  Watcher(World& world, Dice& dice, const json::object& order) : world_(world), dice_(dice) {
    const HttpAnswer started = world.any_node(dice).request("POST", path_, order);
    path_ += started ? "/" + std::string(started.body.at("id").as_string()) : "/none";
    if (!started && is_calm()) violate(6, "a watch does not start: {}", started.status);
  }

  bool is_calm() const { return world_.is_calm_since(began_); }
  bool has_gaps() const { return has_gaps_; }
  const std::multiset<std::string>& kinds() const { return kinds_; }
  void stop() { world_.any_node(dice_).request("POST", path_ + "/stop"); }

  // Returns whether the watch still runs on some node.
  bool read() {
    const HttpAnswer page = world_.any_node(dice_).get(path_ + "?" + cursor_);
    if (page.status == 500) violate(6, "{} cannot be read", path_);
    has_gaps_ = !page || !page.body.at("gaps").as_array().empty();
    if (!page) return false;
    cursor_ = page.body.at("next").as_string().c_str();
    for (const json::value& event : page.body.at("events").as_array()) {
      const json::value* once = event.as_object().if_contains("once");
      if (!once || once_.emplace(once->as_string()).second)
        kinds_.emplace(event.at("kind").as_string());
    }
    return page.body.at("state") == "running";
  }

 private:
  World& world_;
  Dice& dice_;
  const Time began_ = now();
  std::string path_ = "/api/coney/watches/%2F", cursor_;
  std::multiset<std::string> kinds_;
  std::set<std::string> once_;
  bool has_gaps_ = false;
};

// The ledger's checks show that the watched traffic is not disturbed.
void watch_all_traffic(World& world, Dice& dice) {
  Watcher watcher(world, dice, {{"seconds", pick(dice, {1, 5})}});
  if (!becomes_true(
          120s, [&] { return !watcher.read(); }, 2s))
    violate(9, "a watch does not end");
}

// The queue is its own dead letter target.
void declare_watched_queue(Client& client, const std::string& name, std::string_view type) {
  const std::string arguments = encoded({{"x-queue-type", amqp::Value::text(type)},
                                         {"x-expires", amqp::Value::int64(20'000)},
                                         {"x-dead-letter-exchange", amqp::Value::text("")}});
  client.call<amqp::QueueDeclareOk>(
      amqp::QueueDeclare{.queue = name, .durable = true, .arguments = arguments});
}

// Returns whether the message came. The leader may change while the client holds the message.
bool get_and_settle(World& world, Dice& dice, const std::string& queue, std::string_view outcome) {
  try {
    Client client(world.any_node(dice));
    std::optional<Delivery> got;
    becomes_true(5s, [&] { return (got = client.get(queue, false)).has_value(); });
    if (!got) return false;
    if (dice.one_in(3))
      world.any_node(dice).control({"transfer_leadership", queue, pick(dice, world.nodes).name()});
    outcome == "acknowledged" ? client.send(amqp::BasicAck{got->tag})
                              : client.send(amqp::BasicReject{got->tag, outcome == "requeued"});
    client.serve(now() + 200ms);
    return true;
  } catch (const Closed&) {
    return false;  // The queue may have expired during an earlier fault.
  }
}

// Guarantee 11: the events are those of a single node, wherever the clients and the replicas are.
void follow_one_message(World& world, Dice& dice) {
  const std::string name = fresh_name(dice, "watched");
  Watcher watcher(world, dice, {{"message_id", name}, {"seconds", 600}});
  const char* type = watcher.is_calm() && !dice.one_in(3) ? "quorum" : "classic";
  bool is_done = world.attempt(world.any_node(dice),
                               [&](Client& client) { declare_watched_queue(client, name, type); });
  is_done = is_done && world.attempt(world.any_node(dice), [&](Client& client) {
    client.publish({.routing_key = name}, {.message_id = name}, "watched");
    client.serve(now() + 200ms);
  });
  std::multiset<std::string> expected{"published", "dead_lettered"};
  for (const char* outcome : {"requeued", "rejected", "acknowledged"}) {
    is_done = is_done && get_and_settle(world, dice, name, outcome);
    expected.emplace("delivered");
    expected.emplace(outcome);
    watcher.read();
  }
  if (is_done)
    becomes_true(
        10s, [&] { return !watcher.read() || watcher.kinds() == expected; }, 1s);
  watcher.stop();
  const bool runs = watcher.read();
  world.any_node(dice).request("DELETE", "/api/queues/%2F/" + name);
  if (!is_done || !watcher.is_calm() || watcher.has_gaps()) return;
  note("has followed a message through the {} queue {}", type, name);
  if (runs) violate(4, "the watch of {} runs after its stop", name);
  if (watcher.kinds() != expected) violate(11, "the watch of {} shows {}", name, watcher.kinds());
}

constexpr Activity kWatchWork[] = {
    {"follow one message", 3, 0, follow_one_message},
    {"watch all traffic", 1, 0, watch_all_traffic},
};

}  // namespace

std::span<const Activity> watch_activities() {
  return kWatchWork;
}

}  // namespace coney::sim::cluster
