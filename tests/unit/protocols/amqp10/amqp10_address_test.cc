#include <gtest/gtest.h>

#include "protocols/amqp10/address.h"

namespace amqp10 {
namespace {

using AddressKind = Address::Kind;

TEST(Amqp10Address, Version2IsPercentEncoded) {
  EXPECT_EQ(parse_target("/queues/a%2Fb%20%c3%A9"), (Address{AddressKind::kQueue, "a/b é"}));
  EXPECT_EQ(parse_source("/queues/a+b"), (Address{AddressKind::kQueue, "a+b"}));
  EXPECT_EQ(parse_target("/exchanges/x/k%2F"), (Address{AddressKind::kExchange, "x", "k/"}));
  EXPECT_EQ(parse_target("/exchanges/x"), (Address{AddressKind::kExchange, "x", ""}));
}

TEST(Amqp10Address, Version1DecodesOnlySlashes) {
  const auto old = [](AddressKind kind, const char* name, const char* key = "") {
    return Address{kind, name, key, true};
  };
  EXPECT_EQ(parse_target("a%2Fb%20"), old(AddressKind::kQueueOrNew, "a/b%20"));
  EXPECT_EQ(parse_source("/queue/q"), old(AddressKind::kQueueOrNew, "q"));
  EXPECT_EQ(parse_source("/amq/queue/q"), old(AddressKind::kQueue, "q"));
  EXPECT_EQ(parse_source("/topic/a.*"), old(AddressKind::kExchange, "amq.topic", "a.*"));
  EXPECT_EQ(parse_source("/exchange/x/k"), old(AddressKind::kExchange, "x", "k"));
  EXPECT_EQ(parse_target("/exchange/x"), old(AddressKind::kKeyInSubject, "x"));
  EXPECT_EQ(parse_target("/queue"), old(AddressKind::kKeyInSubject, ""));
}

TEST(Amqp10Address, SomeTargetsAreNoSources) {
  for (const char* text : {"/exchanges/x/k", "/exchange/x", "/queue"})
    EXPECT_EQ(parse_source(text), std::nullopt) << text;
}

TEST(Amqp10Address, AMalformedAddressIsRefused) {
  for (const char* text :
       {"", "/", "/other/a", "/queues/", "/queues/a/b", "/queues/%", "/queues/%2", "/queues/%zz",
        "/queues/%-1", "/queues/%ff", "/exchanges/", "/exchanges//k", "/exchanges/x/k/l",
        "/exchanges/amq.default/q", "/queue/", "\xff"})
    EXPECT_EQ(parse_target(text), std::nullopt) << text;
}

TEST(Amqp10Address, ANameHasAtMost255BytesOnceDecoded) {
  EXPECT_TRUE(parse_target(queue_address(std::string(255, ' '))));
  EXPECT_FALSE(parse_target(queue_address(std::string(256, 'a'))));
  EXPECT_FALSE(parse_target("/exchanges/x/" + std::string(256, 'a')));
}

TEST(Amqp10Address, PercentCodingKeepsEveryByte) {
  std::string all;
  for (int byte = 0; byte != 256; ++byte) all += static_cast<char>(byte);
  EXPECT_EQ(percent_decode(percent_encode(all)), all);
  EXPECT_EQ(queue_address("aZ9-._~ /+="), "/queues/aZ9-._~%20%2F%2B%3D");
}

}  // namespace
}  // namespace amqp10
