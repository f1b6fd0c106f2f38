#include "broker/queue/core/queued_twins.h"

#include <gtest/gtest.h>

#include <set>

#include "broker/model/message/message_draft.h"

namespace coney {
namespace {

class QueuedTwinsTest : public testing::Test {
 protected:
  bool enters(const std::string& value) {
    MessageDraft draft;
    draft.headers.set("id", amqp::Value::text(value));
    if (twins_.is_duplicate(*draft.finish(), next_, 0)) return false;
    queued_.insert(next_++);
    return true;
  }

  std::set<QueuePosition> queued_;
  QueuePosition next_ = 0;
  QueuedTwins twins_{"id", [this](QueuePosition position) { return queued_.contains(position); }};
};

TEST_F(QueuedTwinsTest, AValueMayComeAgainWhenItsMessageHasLeft) {
  EXPECT_TRUE(enters("a"));
  EXPECT_FALSE(enters("a"));
  queued_.clear();
  EXPECT_TRUE(enters("a"));
  EXPECT_FALSE(enters("a"));
}

TEST_F(QueuedTwinsTest, MemoryFollowsTheQueueAndNotItsTraffic) {
  enters("stays");
  for (int number = 0; number != 5000; ++number) {
    enters(std::to_string(number));
    queued_.erase(next_ - 1);
  }
  EXPECT_LT(twins_.size(), 300U);
  EXPECT_FALSE(enters("stays"));
}

}  // namespace
}  // namespace coney
