#include "broker/base/websocket/websocket_transport.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/unit/broker/base/websocket/client_frames.h"

namespace coney::test {
namespace {

using namespace std::chrono_literals;
using testing::ElementsAre;

struct ScriptedWire {
  std::string from_client = upgrade_request(), to_client{};
  std::size_t room = SIZE_MAX;  // So many more bytes can be written.
};

class ScriptedTransport final : public Transport {
 public:
  explicit ScriptedTransport(ScriptedWire& wire) : wire_(wire) {}

  IoResult handshake() override { return {}; }
  IoResult read(std::span<char> into) override {
    const std::size_t size = wire_.from_client.copy(into.data(), into.size());
    wire_.from_client.erase(0, size);
    return {size == 0 ? IoStatus::kWantRead : IoStatus::kOk, size, {}};
  }
  IoResult write(std::span<const iovec> from) override {
    const std::size_t size = std::min(wire_.room, from.front().iov_len);
    wire_.to_client.append(static_cast<const char*>(from.front().iov_base), size);
    wire_.room -= size;
    return {size == from.front().iov_len ? IoStatus::kOk : IoStatus::kWantWrite, size, {}};
  }
  bool pending() const override { return false; }
  void shut_down() override {}
  int fd() const override { return -1; }

 private:
  ScriptedWire& wire_;
};

class WebSocketTransportTest : public testing::Test {
 protected:
  std::unique_ptr<WebSocketTransport> make(ScriptedWire& wire) {
    return std::make_unique<WebSocketTransport>(std::make_unique<ScriptedTransport>(wire), site_);
  }
  void open() {
    transport_ = make(wire_);
    ASSERT_EQ(transport_->handshake().status, IoStatus::kOk);
    wire_.to_client.clear();
  }
  IoResult receive(const std::string& frames) {
    wire_.from_client += frames;
    return transport_->read(buffer_);
  }
  IoResult write(std::string bytes) {
    const iovec buffer{bytes.data(), bytes.size()};
    return transport_->write({&buffer, 1});
  }
  std::vector<ServerFrame> sent() const { return server_frames(wire_.to_client); }

  std::shared_ptr<WebSocketSite> site_ =
      std::make_shared<WebSocketSite>(WebSocketOptions{.max_connections = 1, .idle_timeout = 1s});
  ScriptedWire wire_;
  std::unique_ptr<WebSocketTransport> transport_;
  std::array<char, 100> buffer_{};
};

TEST_F(WebSocketTransportTest, FramesThatCameWithTheRequestArePending) {
  wire_.from_client += client_frame(kBinary, "early");
  open();
  EXPECT_TRUE(transport_->pending());
  EXPECT_EQ(std::string_view(buffer_.data(), receive("").bytes), "early");
  EXPECT_FALSE(transport_->pending());
}

TEST_F(WebSocketTransportTest, BytesAreTakenOnceTheirFrameIsSentAndAPongWaitsForThat) {
  open();
  wire_.room = 4;
  const IoResult blocked = write("abcdef");
  EXPECT_EQ(blocked.status, IoStatus::kWantWrite);
  EXPECT_EQ(blocked.bytes, 0U);
  EXPECT_EQ(receive(client_frame(kPing, "p")).status, IoStatus::kWantRead);
  wire_.room = SIZE_MAX;
  EXPECT_EQ(write("abcdefgh").bytes, 6U);
  EXPECT_EQ(write("gh").bytes, 2U);
  EXPECT_THAT(sent(), ElementsAre(ServerFrame{kBinary, "abcdef"}, ServerFrame{kPong, "p"},
                                  ServerFrame{kBinary, "gh"}));
}

TEST_F(WebSocketTransportTest, APongThatTheSocketDidNotTakeIsSentByATick) {
  open();
  wire_.room = 1;
  receive(client_frame(kPing, "p"));
  wire_.room = SIZE_MAX;
  transport_->tick(0ms);
  EXPECT_THAT(sent(), ElementsAre(ServerFrame{kPong, "p"}));
}

TEST_F(WebSocketTransportTest, ACloseFrameIsAnsweredAfterThePayloadBeforeIt) {
  open();
  EXPECT_EQ(receive(client_frame(kBinary, "a") + client_frame(kClose, "\x03\xE9")).bytes, 1U);
  write("answer");
  EXPECT_TRUE(transport_->pending());
  EXPECT_EQ(receive("").status, IoStatus::kEof);
  EXPECT_EQ(write("late").bytes, 4U);
  transport_.reset();
  EXPECT_THAT(sent(), ElementsAre(ServerFrame{kBinary, "answer"}, ServerFrame{kClose, "\x03\xE9"}));
}

TEST_F(WebSocketTransportTest, AFaultIsAnErrorAndHasItsCloseCode) {
  open();
  EXPECT_EQ(receive(client_frame(kText, "a")).status, IoStatus::kError);
  EXPECT_THAT(sent(), ElementsAre(ServerFrame{kClose, "\x03\xEB"}));
}

TEST_F(WebSocketTransportTest, APingPostponesTheIdleTimeout) {
  open();
  EXPECT_EQ(transport_->tick(1s).status, IoStatus::kOk);
  receive(client_frame(kPing, ""));
  EXPECT_EQ(transport_->tick(1s).status, IoStatus::kOk);
  EXPECT_EQ(transport_->tick(1ms).status, IoStatus::kError);
}

TEST_F(WebSocketTransportTest, TheLimitCountsOpenWebSockets) {
  open();
  ScriptedWire refused, accepted;
  EXPECT_EQ(make(refused)->handshake().status, IoStatus::kError);
  EXPECT_THAT(refused.to_client, testing::StartsWith("HTTP/1.1 503 "));
  transport_.reset();
  EXPECT_EQ(make(accepted)->handshake().status, IoStatus::kOk);
  EXPECT_EQ(site_->connections, 0U);
}

}  // namespace
}  // namespace coney::test
