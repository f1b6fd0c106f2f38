// The protocols of connections between nodes, also with release 0.3.0, which knows none.

#include "mgmt-ui/views/cluster/stats_coding.h"

#include <gtest/gtest.h>

namespace coney::management::mqtt_coding {
namespace {

constexpr NodeNumber kSender{1}, kReceiver{2};

std::string encoded(ConnectionFacts facts) {
  const auto shared = std::make_shared<ConnectionFacts>(std::move(facts));
  return encode_event(ConnectionOpened{{ShardId{0}, 1, 1}, shared}, kSender, {});
}

ConnectionFacts decoded(const std::string& bytes) {
  return *std::get<ConnectionOpened>(decode_events(bytes, kReceiver, {}).at(0)).facts;
}

TEST(ProtocolCoding, AnotherNodeLearnsTheProtocol) {
  const ConnectionFacts facts =
      decoded(encoded({.tls = std::make_shared<PeerIdentity>(PeerIdentity{.protocol = "tlsv1.3"}),
                       .protocol = ClientProtocol::kStomp11,
                       .is_websocket = true,
                       .session_id = "s"}));
  EXPECT_EQ(facts.protocol, ClientProtocol::kStomp11);
  EXPECT_TRUE(facts.is_websocket);
  EXPECT_EQ(facts.session_id, "s");
  ASSERT_TRUE(facts.tls);
  EXPECT_EQ(facts.tls->protocol, "tlsv1.3");
}

// The first byte is the length, and the last four are the new fields.
TEST(ProtocolCoding, AConnectionOfAnOlderNodeIsAmqp) {
  std::string bytes = encoded({.name = "old", .protocol = ClientProtocol::kMqtt5});
  bytes.resize(bytes.size() - 4);
  bytes[0] = static_cast<char>(bytes.size() - 1);
  const ConnectionFacts facts = decoded(bytes);
  EXPECT_EQ(facts.name, "old");
  EXPECT_EQ(facts.protocol, ClientProtocol::kAmqp091);
  EXPECT_FALSE(facts.tls);
}

TEST(ProtocolCoding, AnotherNodeLearnsTheContainerAndTheSessions) {
  const auto facts = decoded(encoded({.protocol = ClientProtocol::kAmqp10, .container_id = "c"}));
  EXPECT_EQ(facts.protocol, ClientProtocol::kAmqp10);
  EXPECT_EQ(facts.container_id, "c");
  const LinkState link{1, "name", "address", "queue", "filters", 2, 3, 4, 5, 6, 7, true};
  const SessionState state{1, 2, 3, 4, 5, 6, 7, 8, {link}, {{}, link}};
  const auto bytes = encode_event(SessionUpdate{{{ShardId{0}, 1, 1}, 2}, state}, kSender, {});
  EXPECT_EQ(std::get<SessionUpdate>(decode_events(bytes, kReceiver, {}).at(0)).state, state);
}

// The second byte is the kind.
TEST(ProtocolCoding, AnEventOfANewerNodeIsSkipped) {
  std::string unknown = encoded({.name = "skipped"});
  unknown[1] = static_cast<char>(std::variant_size_v<StatsEvent>);
  EXPECT_EQ(decoded(unknown + encoded({.name = "next"})).name, "next");
}

TEST(ProtocolCoding, AProtocolOfANewerNodeIsShownAsAmqp) {
  EXPECT_EQ(decoded(encoded({.protocol = ClientProtocol{99}})).protocol, ClientProtocol::kAmqp091);
}

}  // namespace
}  // namespace coney::management::mqtt_coding
