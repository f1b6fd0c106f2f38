// Several connections claim one client id at about the same time, at any nodes, and subscribe at
// once. Without a fault, exactly one of them has to remain, and it has to get its message.

#include "tests/sim/cluster/protocols/mqtt_checks.h"
#include "tests/sim/cluster/protocols/mqtt_client.h"

namespace coney::sim::cluster {
namespace {

using Claimants = std::vector<std::unique_ptr<MqttClient>>;

// Returns null if the connection is refused or closed.
std::unique_ptr<MqttClient> claim_and_subscribe(Node& node, const mqtt::Connect& connect) try {
  auto client = std::make_unique<MqttClient>(node, connect);
  client->subscribe(connect.client_id, 1);
  return client;
} catch (const Closed&) {
  return nullptr;
}

Claimants claim_at_once(World& world, Dice& dice, const mqtt::Connect& connect) {
  const Time spread = pick<Time>(dice, {1ms, 10ms, 50ms});
  Claimants claimants(dice.between(2, 5));
  std::vector<os::Thread*> threads;
  for (auto& claimant : claimants) {
    Node& node = pick(dice, world.nodes);
    const Time delay = os::draw(dice, 0s, spread);
    threads.push_back(&World::start_thread("claimant", [&claimant, &node, &connect, delay] {
      sleep(delay);
      claimant = claim_and_subscribe(node, connect);
    }));
  }
  for (os::Thread* thread : threads) World::join(*thread);
  return claimants;
}

struct Survivors {
  unsigned open = 0, served = 0;
};

// A connection has ended before its successor is answered, so this need not wait for the losers.
Survivors count_survivors(Claimants claimants, const std::string& topic) {
  Survivors survivors;
  std::erase(claimants, nullptr);
  for (const auto& client : claimants) {
    bool has_message = false;
    client->on_message = [&has_message](const mqtt::Publish& /*message*/) { has_message = true; };
    try {
      client->publish({topic, "mine", 1});
      if (client->serve(now() + 10s, [&has_message] { return has_message; })) ++survivors.served;
      ++survivors.open;
    } catch (const Closed&) {
      continue;
    }
  }
  return survivors;
}

}  // namespace

void race_for_client_ids(World& world, Dice& dice) {
  note("claims client ids at several nodes at once");
  for (std::uint64_t n = dice.between(3, 12); n != 0 && now() < world.busy_until; --n) {
    const Time began = now();
    const mqtt::Connect connect = passing_client(world, dice, "claimant");
    const auto [open, served] =
        count_survivors(claim_at_once(world, dice, connect), connect.client_id);
    if ((open != 1 || served != 1) && world.is_calm_since(began)) {
      violate(9, "{} connections of {} remain after a race, and {} get their message", open,
              connect.client_id, served);
    }
    sleep(os::draw(dice, 0s, 300ms));
  }
}

}  // namespace coney::sim::cluster
