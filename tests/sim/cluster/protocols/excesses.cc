// Clients that go beyond the limits of protocols/limits.h, or guess passwords. Every node refuses
// them in any state (guarantee 18), and the other activities' checks show that they are not harmed.

#include "protocols/limits.h"
#include "tests/sim/cluster/protocols/mqtt_checks.h"
#include "tests/sim/cluster/protocols/mqtt_client.h"

namespace coney::sim::cluster {
namespace {

constexpr int kBadClientId = 0x85, kBadPassword = 0x86, kBeyondQuota = 0x97;

void expect_refusal(int code, std::string_view request, const std::function<void()>& send) try {
  send();
  violate(18, "{} is accepted", request);
} catch (const Closed& closed) {
  if (closed.code != code) throw;
}

void guess_password(Node& node, mqtt::Connect connect) {
  connect.user = "forbidden";
  const Time began = now();
  expect_refusal(kBadPassword, "a wrong password", [&] { const MqttClient client(node, connect); });
  if (now() < began + 2s) violate(18, "{} answers a wrong password at once", node.name());
}

void use_long_client_id(Node& node, mqtt::Connect connect) {
  connect.client_id.resize(limit::kClientId + 1, 'x');
  expect_refusal(kBadClientId, "a long client id", [&] { const MqttClient client(node, connect); });
}

// The deepest filter that is allowed reaches all nodes as a binding with a long key.
void subscribe_deeply(Node& node, mqtt::Connect connect) {
  MqttClient client(node, connect);
  std::string filter = std::move(connect.client_id);
  for (std::size_t level = 1; level != limit::kLevelsOfFilter; ++level) filter += ".a";
  expect_refusal(kBeyondQuota, "a deep filter", [&] { client.subscribe(filter + ".a", 1); });
  client.subscribe(filter, 1);
  client.close();
}

}  // namespace

void exceed_limits(World& world, Dice& dice) {
  mqtt::Connect connect = passing_client(world, dice, "greedy");
  connect.version = mqtt::Version::k5;
  const auto excess = pick(dice, {&guess_password, &use_long_client_id, &subscribe_deeply});
  const Time began = now();
  try {
    excess(world.any_node(dice), connect);
  } catch (const Closed& closed) {
    world.judge(closed, began, nullptr);
  }
}

}  // namespace coney::sim::cluster
