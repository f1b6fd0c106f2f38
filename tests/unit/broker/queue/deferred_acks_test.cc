#include "broker/replication/pending_decisions.h"
#include "tests/unit/broker/queue/queue_nodes.h"

namespace coney::test {
namespace {

// A consumer of node 2 holds all messages, and node 1 leads.
class DeferredAcks : public QueueNodes {
 protected:
  static constexpr std::size_t kMessages = PendingDecisions::kMostWaiting + 1;

  DeferredAcks() {
    consume(2);
    for (std::size_t n = 0; n != kMessages; ++n) publish(1, "m");
    run();
    held_raft_.emplace();
  }
  // The entries that the leader has sent to one follower since.
  std::size_t entries() const {
    std::size_t count = 0;
    for (const OnItsWay& each : *held_raft_) {
      if (each.to == number(3)) count += std::get<RaftMessage>(each.message).list.size();
    }
    return count;
  }
};

TEST_F(DeferredAcks, ShareTheEntryOfTheNextPublish) {
  acknowledge(2, 0);
  acknowledge(2, 1);
  EXPECT_EQ(entries(), 0U);
  publish(1, "m");
  run();
  EXPECT_EQ(entries(), 1U);
  wait(PendingDecisions::kLongestWait);
  EXPECT_EQ(entries(), 1U);
}

TEST_F(DeferredAcks, WaitOnlyBriefly) {
  acknowledge(2, 0);
  wait(PendingDecisions::kLongestWait);
  EXPECT_EQ(entries(), 1U);
}

TEST_F(DeferredAcks, AreFew) {
  for (std::size_t n = 0; n != kMessages; ++n) acknowledge(2, n);
  EXPECT_EQ(entries(), 1U);
}

TEST_F(DeferredAcks, DoNotWaitAfterTheLastConsumerIsCancelled) {
  acknowledge(2, 0);
  node(2).queue->call(CancelCall{{kClient, 1, 1}}, {});
  acknowledge(2, 1);
  EXPECT_EQ(entries(), 1U);
  acknowledge(2, 2);
  EXPECT_EQ(entries(), 2U);
}

TEST_F(DeferredAcks, DoNotWaitInATransaction) {
  node(2).queue->call(FlushCall{{node(2).host.delivered.at(0).position}}, {});
  acknowledge(2, 0);
  EXPECT_EQ(entries(), 1U);
}

TEST_F(DeferredAcks, ReachTheNextLeader) {
  held_raft_.reset();
  acknowledge(2, 0);
  lose(1);
  wait(2000);
  EXPECT_EQ(delivered(2).size(), kMessages);
  bring_back(1);
  lose(2);
  wait(5000);
  EXPECT_EQ(ask(3, CountCall{}).messages, kMessages - 1);
}

}  // namespace
}  // namespace coney::test
