// The addresses under which stream clients are told to reach the nodes.

#include "broker/cluster/advertised_addresses.h"

#include <gtest/gtest.h>

#include "broker/server/listener_plan.h"

namespace coney::advertising {
namespace {

ListenerContext listener_at(const std::string& protocol, const std::string& address) {
  return {.protocol = protocol, .endpoint = *Endpoint::parse(address)};
}

AdvertisedAddresses advertised(const std::vector<ListenerContext>& listeners,
                               const StreamConfig& stream = {}) {
  Config config;
  config.node_name = "rabbit@one";
  config.stream = stream;
  return advertised_addresses(config, listeners);
}

TEST(AdvertisedAddresses, AListenerOnAllAddressesHasTheHostOfTheNodesName) {
  for (const char* address : {"5552", "0.0.0.0:5552", "[::]:5552"}) {
    EXPECT_EQ(advertised({listener_at("amqp", "5672"), listener_at("stream", address)}),
              (AdvertisedAddresses{.plain = {{"one", 5552}}}));
  }
  EXPECT_EQ(advertised({listener_at("amqp", "5672")}, {.advertised_host = "a"}),
            AdvertisedAddresses());
}

TEST(AdvertisedAddresses, AnAddressThatOtherMachinesReachIsPreferred) {
  EXPECT_EQ(
      advertised({listener_at("stream", "127.0.0.1:1"), listener_at("stream", "192.0.2.1:2"),
                  listener_at("stream", "127.0.0.2:3"), listener_at("stream/ssl", "127.0.0.1:4")}),
      (AdvertisedAddresses{{{"192.0.2.1", 2}}, {{"127.0.0.1", 4}}}));
}

TEST(AdvertisedAddresses, TlsFallsBackOnThePlainHostButNotOnThePlainPort) {
  const std::vector both{listener_at("stream", "5552"), listener_at("stream/ssl", "5551")};
  EXPECT_EQ(advertised(both, {.advertised_host = "a", .advertised_port = 1}),
            (AdvertisedAddresses{{{"a", 1}}, {{"a", 5551}}}));
  EXPECT_EQ(advertised(both, {.advertised_tls_host = "b", .advertised_tls_port = 2}),
            (AdvertisedAddresses{{{"one", 5552}}, {{"b", 2}}}));
}

TEST(AdvertisedAddresses, OnlyANodeWithoutOthersNamesTheAddressThatWasReached) {
  const SocketAddress reached = *SocketAddress::parse("192.0.2.7", 7);
  StreamAddresses addresses;
  addresses.set_own({.plain = {{"one", 5552}}});
  EXPECT_EQ(addresses.of_this_node({}, false, reached), (StreamAddress{"192.0.2.7", 7}));
  EXPECT_EQ(addresses.of_this_node({.advertised_host = "a"}, false, reached),
            (StreamAddress{"a", 7}));
  addresses.set_has_other_nodes(true);
  EXPECT_EQ(addresses.of_this_node({}, false, reached), (StreamAddress{"one", 5552}));
}

TEST(AdvertisedAddresses, AreReadAsTheyWereWrittenAlsoByAnOlderVersion) {
  const AdvertisedAddresses only_tls{.tls = {{"b", 65'535}}};
  EXPECT_EQ(decode_addresses(encode_addresses(only_tls)), only_tls);
  EXPECT_EQ(decode_addresses(encode_addresses(only_tls) + "more"), only_tls);
  EXPECT_EQ(decode_addresses("\x7F"), std::nullopt);
}

}  // namespace
}  // namespace coney::advertising
