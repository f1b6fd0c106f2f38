#include "mgmt-ui/http/access/forwarded_client.h"

#include <gtest/gtest.h>

namespace coney::management {
namespace {

std::string client_behind(const std::string& sender, const Query& headers) {
  const std::vector<Network> trusted{{{10, 0, 0, 0}, 8}, {{127, 0, 0, 0}, 8}};
  const Peer peer = forwarded_client({.headers = headers, .peer = {sender}}, trusted);
  EXPECT_EQ(peer.socket_address(), sender);
  return peer.address;
}

TEST(ForwardedClient, IsTheLastAddressThatIsNoTrustedProxy) {
  for (const char* list : {"192.0.2.1", "192.0.2.1:4711", "::ffff:192.0.2.1", "\", 192.0.2.1",
                           "192.0.2.9, 192.0.2.1 ,10.0.0.2"})
    EXPECT_EQ(client_behind("10.0.0.1", {{"x-forwarded-for", list}}), "192.0.2.1") << list;
  EXPECT_EQ(client_behind("10.0.0.1",
                          {{"x-forwarded-for", "192.0.2.9"}, {"x-forwarded-for", "192.0.2.1"}}),
            "192.0.2.1");
}

TEST(ForwardedClient, IsReadFromTheStandardHeader) {
  for (const char* list :
       {R"(proto=https;For="[2001:DB8::1]:80")", R"(for="x, for="[2001:db8::1]")",
        R"(for="[2001:db8::1]";host="\",for=192.0.2.9;", for=10.0.0.2)"})
    EXPECT_EQ(client_behind("10.0.0.1", {{"forwarded", list}}), "2001:db8::1") << list;
}

TEST(ForwardedClient, IsTheSenderUnlessATrustedOneNamesAnAddress) {
  EXPECT_EQ(client_behind("192.0.2.1", {{"x-forwarded-for", "192.0.2.9"}}), "192.0.2.1");
  for (const char* list : {"", ",", "[", "192.0.2.9, unknown", "127.0.0.1", "::1"})
    EXPECT_EQ(client_behind("10.0.0.1", {{"x-forwarded-for", list}}), "10.0.0.1") << list;
}

TEST(ForwardedClient, BothHeadersHaveToAgree) {
  Query headers{{"x-forwarded-for", "192.0.2.1"}, {"forwarded", "for=192.0.2.1"}};
  EXPECT_EQ(client_behind("10.0.0.1", headers), "192.0.2.1");
  headers[0].second = "192.0.2.9";
  EXPECT_EQ(client_behind("10.0.0.1", headers), "10.0.0.1");
}

}  // namespace
}  // namespace coney::management
