// What a persistent session is owed besides the messages that are published for it.

#include "tests/sim/cluster/activities/reconnect.h"
#include "tests/sim/cluster/protocols/mqtt_checks.h"
#include "tests/sim/cluster/protocols/mqtt_client.h"

namespace coney::sim::cluster {

// The expiry begins when the connection ends, or when the cluster gives the client's node up.
void stay_with_short_expiry(World& world, Dice& dice) {
  mqtt::Connect connect = passing_client(world, dice, "brief");
  connect.version = mqtt::Version::k5;
  connect.is_clean = false;
  connect.session_expiry_seconds = pick(dice, {3U, 10U});
  Node& node = world.any_node(dice);
  const Time began = now();
  std::optional<Time> connected_until;
  while (!world.is_audited && now() < began + 55s) {
    try {
      MqttClient client(node, connect);
      const bool was_there = node.stalled.last_held() < began && !world.has_restarted;
      if (connected_until > now() - 2s && was_there && !world.has_lost_data())
        check_session_is_present(connect, node, client.is_session_present());
      client.subscribe(connect.client_id, 1);
      for (; !world.is_audited; client.serve(now() + 200ms)) connected_until = now();
    } catch (const Closed& closed) {
      world.judge(closed, began, nullptr);
      sleep(200ms);
    }
  }
}

// A session that is present has all its subscriptions, whatever has become of the nodes.
void stay_away(World& world, Dice& dice) {
  const mqtt::Connect connect = lasting_client(dice, "absentee");
  const std::array topics{connect.client_id + "/0", connect.client_id + "/1"};
  const Time began = now();
  try {
    MqttClient client(world.any_node(dice), connect);
    client.subscribe(topics[0], 0);
    client.subscribe(topics[1], 1);
  } catch (const Closed& closed) {
    return world.judge(closed, began, nullptr);
  }
  world.lasting_checks.emplace_back([&world, connect, topics, is_present = true]() mutable {
    try {
      MqttClient client(world.nodes.back(), connect);
      is_present = is_present && client.is_session_present();
      if (!world.may_have_lost(session_queue(world, connect)))
        check_session_is_present(connect, client.node(), is_present);
      std::set<std::string> missing(topics.begin(), topics.end());
      client.on_message = [&](const mqtt::Publish& message) { missing.erase(message.topic); };
      for (const std::string& topic : topics) client.publish({topic, "x", 1});
      if (is_present && !client.serve(now() + 10s, [&] { return missing.empty(); }))
        violate(4, "a present session lacks its subscription to {}", *missing.begin());
      client.close();
    } catch (const Closed& closed) {
      violate(7, "{} cannot return: {}", connect.client_id, closed.text);
    }
  });
}

// The client subscribes again and again, and each time has to get every retained message.
void fetch_many_retained(World& world, Dice& dice) {
  constexpr std::size_t kTopics = 250;
  const mqtt::Connect connect = lasting_client(dice, "panel");
  const Queue queue = session_queue(world, connect);
  std::set<std::string> stored, missing;
  int subscriptions = 0;
  const auto wants_more = [&] { return now() < world.busy_until && subscriptions != 4; };
  const auto goes_on = [&] {
    return (wants_more() || !missing.empty()) && !world.may_have_lost(queue);
  };
  const auto open = [&](Node& node) { return std::make_unique<MqttClient>(node, connect); };
  run_sessions(world, dice, nullptr, goes_on, open, [&](MqttClient& client) {
    client.on_answer = [&](const mqtt::Publish& message, bool is_accepted) {
      if (is_accepted) stored.insert(message.topic);
    };
    client.on_message = [&](const mqtt::Publish& message) { missing.erase(message.topic); };
    for (std::size_t n = stored.size(); n < kTopics && subscriptions == 0; ++n)
      client.publish({fmt::format("{}/{}", connect.client_id, n), "x", 1, true});
    if (!client.serve(now() + 10s, [&] { return client.state().in_flight() == 0; })) return;
    if (missing.empty()) {
      client.subscribe(connect.client_id + "/+", 1);
      ++subscriptions;
      missing = stored;
    }
    const Time began = now();
    const std::size_t before = missing.size();
    if (client.serve(began + 10s, [&] { return missing.empty(); })) return;
    if (missing.size() == before && world.is_calm_since(began) && goes_on())
      violate(4, "{} does not get {} retained messages", connect.client_id, missing.size());
  });
  await_end_of_run(world);
  end_session(world, dice, connect);
}

}  // namespace coney::sim::cluster
