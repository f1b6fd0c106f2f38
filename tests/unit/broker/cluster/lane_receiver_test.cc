#include "broker/cluster/lane_receiver.h"

#include <gtest/gtest.h>

#include "persistence/encoding.h"

namespace coney {
namespace {

class LaneReceiverTest : public testing::Test {
 protected:
  void receive(std::size_t connection, LaneReceiver::Number number, const std::string& text) {
    std::string bytes(sizeof number, '\0');
    encoding::store(bytes.data(), number);
    lane_.receive(connection, Payload::of(bytes + text), now_);
  }

  LaneReceiver::Time now_{};
  std::string delivered_;
  std::vector<std::size_t> resumed_;
  LaneReceiver lane_{3, [this](const Payload& message) { delivered_ += message->front(); },
                     [this](std::size_t connection) { resumed_.push_back(connection); }};
};

TEST_F(LaneReceiverTest, MessagesWaitForTheLinkAndForEarlierNumbers) {
  receive(1, 0, "a");
  receive(0, 3, "d");
  receive(1, 2, "c");
  EXPECT_EQ(delivered_, "");
  lane_.deliver_until(now_);
  EXPECT_EQ(delivered_, "a");
  receive(2, 1, "b");
  EXPECT_EQ(delivered_, "abcd");
}

TEST_F(LaneReceiverTest, AConnectionThatIsFarAheadPausesUntilTheGapIsFilled) {
  lane_.deliver_until(now_);
  receive(2, 1, std::string(LaneReceiver::kMostAhead, 'b'));
  EXPECT_TRUE(lane_.is_full(2));
  EXPECT_FALSE(lane_.is_full(0));
  receive(0, 0, "a");
  EXPECT_FALSE(lane_.is_full(2));
  EXPECT_EQ(resumed_, std::vector<std::size_t>{2});
}

TEST_F(LaneReceiverTest, NothingIsDeliveredAfterAPauseOfTheProcess) {
  lane_.deliver_until(now_);
  now_ += std::chrono::seconds(1);
  receive(0, 0, "a");
  lane_.deliver_until(now_);
  EXPECT_EQ(delivered_, "");
  EXPECT_NE(lane_.failure(), "");
}

}  // namespace
}  // namespace coney
