#include "broker/base/websocket/upgrade_request.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/unit/broker/base/websocket/client_frames.h"

namespace coney::test {
namespace {

using testing::HasSubstr;
using testing::Not;

UpgradeAnswer answer_of(const std::string& request, const WebSocketOptions& options = {}) {
  return UpgradeRequest().take(request, options).value_or(UpgradeAnswer{"HTTP/1.1 000"});
}

std::string status_of(const std::string& request, const WebSocketOptions& options = {}) {
  return answer_of(request, options).response.substr(9, 3);
}

std::string with_replaced(std::string text, std::string_view part, std::string_view by) {
  return text.replace(text.find(part), part.size(), by);
}

TEST(UpgradeRequest, IsAcceptedAsInTheExampleOfTheStandard) {
  UpgradeRequest request;
  const auto answer = request.take(upgrade_request() + "early", {.hsts_policy = "max-age=1"});
  ASSERT_TRUE(answer);
  EXPECT_EQ(answer->response,
            "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n"
            "Sec-WebSocket-Accept: s3pPLMBiTxaQ9kYGzzhZRbK+xOo=\r\nStrict-Transport-Security: "
            "max-age=1\r\n\r\n");
  EXPECT_EQ(request.rest(), "early");
}

TEST(UpgradeRequest, NeedsThePathButMayHaveAQueryThatIsNeverLogged) {
  EXPECT_EQ(status_of(upgrade_request("", "/ws/?token=1")), "101");
  EXPECT_EQ(status_of(upgrade_request("", "/"), {.path = "/"}), "101");
  EXPECT_EQ(status_of(upgrade_request("", "/ws/more")), "404");
  EXPECT_THAT(answer_of(upgrade_request("", "/other?secret")).refusal, testing::EndsWith("/other"));
}

TEST(UpgradeRequest, OtherRequestsAreRefused) {
  EXPECT_EQ(status_of("GET /ws HTTP/1.1\r\n\r\n"), "426");
  EXPECT_EQ(status_of(with_replaced(upgrade_request(), ": 13", ": 8")), "426");
  EXPECT_EQ(status_of(with_replaced(upgrade_request(), "ZQ==", "")), "400");
  EXPECT_EQ(status_of(upgrade_request("no colon\r\n")), "400");
  EXPECT_EQ(status_of(upgrade_request("Content-Length: 5\r\n")), "400");
  EXPECT_EQ(status_of("\x10"), "400");
  EXPECT_EQ(status_of("GET /" + std::string(UpgradeRequest::kMaxSize, 'a')), "431");
}

TEST(UpgradeRequest, OnlyListedOriginsAndClientsWithoutOneGetIn) {
  const WebSocketOptions options{.origins = {"https://example.com"}};
  EXPECT_EQ(status_of(upgrade_request("Origin: https://Example.com\r\n"), options), "101");
  EXPECT_EQ(status_of(upgrade_request(), options), "101");
  for (const std::string origin : {"https://example.com.test", "http://example.com", "null", ""}) {
    const std::string request = upgrade_request("Origin: " + origin + "\r\n");
    EXPECT_EQ(status_of(request, options), "403") << origin;
    EXPECT_EQ(status_of(request, {.origins = {"*"}}), "101");
    EXPECT_EQ(status_of(request), "101");
  }
}

TEST(UpgradeRequest, ThePreferredSubprotocolIsChosen) {
  WebSocketOptions options{.subprotocols = {"v12.stomp", "v11.stomp"}};
  const std::string both = upgrade_request(
      "Sec-WebSocket-Protocol: a, v11.stomp\r\nSec-WebSocket-Protocol: v12.stomp\r\n");
  const std::string neither = upgrade_request("Sec-WebSocket-Protocol: a\r\n");
  EXPECT_THAT(answer_of(both, options).response, HasSubstr("Protocol: v12.stomp\r\n"));
  EXPECT_THAT(answer_of(neither, options).response,
              testing::AllOf(HasSubstr(" 101 "), Not(HasSubstr("Protocol:"))));
  options.needs_subprotocol = true;
  EXPECT_EQ(status_of(neither, options), "400");
}

TEST(UpgradeRequest, CompressionNeedsTheSettingAndAnOfferThatCanBeMet) {
  const auto compresses = [](const std::string& offers, bool is_on = true) {
    return answer_of(upgrade_request("Sec-WebSocket-Extensions: " + offers + "\r\n"),
                     {.compresses = is_on})
        .compresses;
  };
  EXPECT_TRUE(compresses("permessage-deflate; client_max_window_bits"));
  EXPECT_TRUE(compresses("permessage-deflate; server_max_window_bits=9, permessage-deflate"));
  EXPECT_FALSE(compresses("permessage-deflate; server_max_window_bits=9"));
  EXPECT_FALSE(compresses("other"));
  EXPECT_FALSE(compresses("permessage-deflate", false));
}

TEST(UpgradeRequest, BasicCredentialsCountOnlyIfTheListenerTakesThem) {
  const std::string request = upgrade_request("Authorization: basic YTpiOmM=\r\n");
  const HttpLogin login =
      answer_of(request, {.takes_http_login = true}).login.value_or(HttpLogin());
  EXPECT_EQ(login.user, "a");
  EXPECT_EQ(login.password, "b:c");
  EXPECT_FALSE(answer_of(request).login);
  EXPECT_FALSE(
      answer_of(upgrade_request("Authorization: Basic ?\r\n"), {.takes_http_login = true}).login);
}

}  // namespace
}  // namespace coney::test
