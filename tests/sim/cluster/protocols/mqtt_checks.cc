#include "tests/sim/cluster/protocols/mqtt_checks.h"

#include "tests/sim/cluster/protocols/mqtt_client.h"
#include "tests/sim/cluster/setup.h"

namespace coney::sim::cluster {
namespace {

constexpr unsigned kFaultInCluster = Activity::kIsFault | Activity::kNeedsCluster;

constexpr Activity kMqttActivities[] = {
    {"keep an MQTT session", 3, Activity::kLingers, keep_session},
    {"share a subscription", 2, Activity::kLingers, share_subscription},
    {"send exactly once", 3, Activity::kLingers, send_exactly_once},
    {"take over a client id", 3, Activity::kLingers, take_over_client_id},
    {"race for client ids", 2, Activity::kLingers, race_for_client_ids},
    {"exceed limits", 2, 0, exceed_limits},
    {"leave wills", 2, Activity::kLingers, leave_wills},
    {"retain messages", 2, Activity::kLingers, retain_messages},
    {"race retained messages", 2, Activity::kLingers, race_retained_messages},
    {"stay with a short expiry", 2, Activity::kLingers, stay_with_short_expiry},
    {"stay away", 2, 0, stay_away},
    {"fetch many retained messages", 1, Activity::kLingers, fetch_many_retained},
    {"disturb handshakes", 1, Activity::kIsFault | Activity::kLingers, disturb_handshakes},
    {"lose the node of a will", 1, kFaultInCluster, lose_node_of_will},
    {"cut off a bystander", 1, kFaultInCluster, cut_off_bystander},
    {"cut off a retainer", 2, kFaultInCluster, cut_off_retainer},
    {"hold up a retainer", 2, kFaultInCluster, hold_up_retainer},
};

void expect_queues_to_go(World& world, const std::string& client_id) {
  for (const std::string& name :
       {"mqtt-subscription-" + client_id + "qos0", "mqtt-subscription-" + client_id + "qos1",
        "mqtt-will-" + client_id}) {
    world.temporary_queues[name] = [] { return true; };
  }
}

mqtt::Connect new_client(Dice& dice, std::string_view kind) {
  return {pick(dice, {mqtt::Version::k311, mqtt::Version::k5, mqtt::Version::k5}),
          fmt::format("{}{}", kind, dice.below(1'000'000'000))};
}

void probe_node(World& world, Dice& dice, Node& node) try {
  const mqtt::Connect connect = passing_client(world, dice, "probe");
  MqttClient client(node, connect, nullptr, 3s);
  bool has_come = false;
  client.on_message = [&](const mqtt::Publish&) { has_come = true; };
  client.on_answer = [&](const mqtt::Publish&, bool is_accepted) {
    if (!is_accepted) violate(7, "{} refuses an MQTT message", node.name());
  };
  client.subscribe(connect.client_id, 1);
  client.publish({connect.client_id, "probe", pick(dice, {1, 2}), true});
  client.publish({connect.client_id, "", 1, true});
  if (!client.serve(now() + 3s, [&] { return has_come && client.state().in_flight() == 0; })) {
    violate(7, "{} does not {} an MQTT message", node.name(), has_come ? "confirm" : "deliver");
  }
  client.close();
} catch (const Closed& closed) {
  violate(7, "{} does not serve an MQTT client: {} {}", node.name(), closed.code, closed.text);
}

}  // namespace

std::span<const Activity> mqtt_activities() {
  return kMqttActivities;
}

void probe_mqtt(World& world) {
  if (!world.plan.is_mixed) return;
  Dice dice(static_cast<std::uint64_t>(now().count()));
  for (Node& node : world.nodes) {
    if (node.process()) probe_node(world, dice, node);
  }
}

std::unique_ptr<Connection> watch_probes(World& world, Node& node) try {
  if (!world.plan.is_mixed) return nullptr;
  Dice dice(static_cast<std::uint64_t>(now().count()));
  auto client = std::make_unique<MqttClient>(node, passing_client(world, dice, "viewer"));
  client->subscribe("+", 0);
  return client;
} catch (const Closed& closed) {
  world.judge(closed, now(), nullptr);
  return nullptr;
}

mqtt::Connect passing_client(World& world, Dice& dice, std::string_view kind) {
  mqtt::Connect connect = new_client(dice, kind);
  expect_queues_to_go(world, connect.client_id);
  return connect;
}

mqtt::Connect lasting_client(Dice& dice, std::string_view kind) {
  mqtt::Connect connect = new_client(dice, kind);
  connect.is_clean = false;
  connect.session_expiry_seconds = 24h / 1s;
  return connect;
}

void end_session(World& world, Dice& dice, mqtt::Connect connect) try {
  note("ends the session of {}", connect.client_id);
  connect.is_clean = true;
  connect.session_expiry_seconds = 0;
  expect_queues_to_go(world, connect.client_id);
  MqttClient client(world.any_node(dice), connect);
  if (dice.one_in(2)) client.close();
} catch (const Closed& closed) {
  violate(7, "{} cannot end its session: {} {}", connect.client_id, closed.code, closed.text);
}

Queue session_queue(const World& world, const mqtt::Connect& connect) {
  Queue queue{"mqtt-subscription-" + connect.client_id + "qos1",
              Settings{world.plan.session_queue_type}};
  note_settings(world, queue);
  return queue;
}

void check_session_is_present(const mqtt::Connect& connect, const Node& node, bool is_present) {
  if (!is_present) violate(4, "{} does not know the session of {}", node.name(), connect.client_id);
}

// A node that is cut off routes by old bindings for five seconds, and a stalled one begins those
// only when it has read the leader's old heartbeats.
void await_bindings(const World& world, Time began) {
  if (world.is_calm_since(began)) return;
  sleep(6s);
  const auto was_stalled = [](const Node& node) { return node.stalled.last_held() + 6s > now(); };
  while (std::ranges::any_of(world.nodes, was_stalled)) sleep(100ms);
}

void await_end_of_run(const World& world) {
  while (!world.is_over) sleep(200ms);
}

}  // namespace coney::sim::cluster
