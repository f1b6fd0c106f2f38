#include "broker/shard/publisher_flow.h"

#include <gtest/gtest.h>

namespace coney {
namespace {

// Queues with one publisher each, which sends 3,000 messages a millisecond unless it is held.
class PublisherFlowTest : public testing::Test {
 protected:
  struct Fed {
    std::uint64_t takes = 0;  // its consumers, a millisecond
    Backlog backlog{};
    bool is_held = false;
    unsigned waited = 0;  // milliseconds
  };

  void pass(unsigned milliseconds) {
    for (; milliseconds != 0; --milliseconds) {
      now_ += std::chrono::milliseconds(1);
      for (std::uint32_t n = 0; n != queues_.size(); ++n) feed(n);
      const auto backlog_of = [this](QueueId id) { return queues_[id.slot].backlog; };
      for (const ConnectionId id : flow_.release(backlog_of, now_))
        queues_[id.slot].is_held = false;
    }
  }
  void feed(std::uint32_t n) {
    Fed& queue = queues_[n];
    if (queue.is_held) {
      ++queue.waited;
    } else if ((queue.backlog.messages += 3000) > Backlog::kBehindFrom) {
      queue.is_held = flow_.holds({{}, n, 1}, queue.backlog, {{}, n, 1}, now_);
    }
    const std::uint64_t taken = std::min(queue.takes, queue.backlog.messages);
    queue.backlog.messages -= taken;
    queue.backlog.delivered += taken;
  }

  PublisherFlow flow_;
  PublisherFlow::Time now_;
  std::vector<Fed> queues_;
};

TEST_F(PublisherFlowTest, QueueOfFastConsumersGetsShortAndNeverEmpty) {
  queues_ = {{.takes = 1000}};
  pass(2000);
  EXPECT_LT(queues_[0].backlog.messages, 10'000U);
  EXPECT_EQ(queues_[0].backlog.delivered, 2'000'000U);
}

TEST_F(PublisherFlowTest, NobodyWaitsForSlowConsumers) {
  queues_ = {{.takes = 100}, {.takes = 0}};
  pass(2000);
  EXPECT_EQ(queues_[0].waited + queues_[1].waited, 0U);
}

TEST_F(PublisherFlowTest, NorBecauseAnotherQueueHasFastOnes) {
  queues_ = {{.takes = 20}, {.takes = 1000}};
  pass(2000);
  EXPECT_EQ(queues_[0].waited, 0U);
  EXPECT_GT(queues_[1].waited, 0U);
}

TEST_F(PublisherFlowTest, ConsumersOfManyQueuesAreFastTogether) {
  queues_.assign(10, {.takes = 100});
  pass(10'000);
  for (const Fed& queue : queues_) EXPECT_LT(queue.backlog.messages, 10'000U);
}

TEST_F(PublisherFlowTest, PublishersGoOnSoonWhenConsumersStop) {
  queues_ = {{.takes = 1000}};
  pass(1000);
  queues_[0].takes = queues_[0].waited = 0;
  pass(1000);
  EXPECT_LE(queues_[0].waited, (PublisherFlow::kStopped + PublisherFlow::kInterval).count());
}

TEST_F(PublisherFlowTest, PublishersOfAQueueThatIsGoneGoOn) {
  queues_ = {{.takes = 1000}};
  for (unsigned n = 0; n != 1000 && !queues_[0].is_held; ++n) pass(1);
  EXPECT_EQ(flow_.release([](QueueId) { return std::nullopt; }, now_).size(), 1U);
  EXPECT_TRUE(flow_.empty());
}

}  // namespace
}  // namespace coney
