#include "tests/unit/broker/queue/queue_nodes.h"

namespace coney::test {
namespace {

class ReplicaTimers : public QueueNodes {
 protected:
  int overdue_wakes() {
    return node(1).host.overdue_wakes + node(2).host.overdue_wakes + node(3).host.overdue_wakes;
  }
  int deletions() {
    return node(1).host.deletions + node(2).host.deletions + node(3).host.deletions;
  }
  void expire_after(std::int64_t time) {
    configure([time](QueueSettings& settings) { settings.expires = time; });
  }
};

TEST_F(ReplicaTimers, FollowersDoNotWaitForTheExpiryOfAQueueInUse) {
  expire_after(1000);
  consume(1);
  wait(5000);
  EXPECT_EQ(overdue_wakes(), 0);
  EXPECT_EQ(deletions(), 0);
}

TEST_F(ReplicaTimers, AFormerLeaderDoesNotWaitToSendDeadLettersAgain) {
  configure([](QueueSettings& settings) {
    settings.message_ttl = 10;
    settings.overflow = Overflow::kRejectPublish;
    settings.dead_letter_at_least_once = true;
    settings.dead_letter_exchange = "missing";
  });
  publish(1, "a");
  wait(1000);
  transfer_to(2);
  wait(5000);
  EXPECT_EQ(overdue_wakes(), 0);
}

TEST_F(ReplicaTimers, TheExpiryStartsAgainUnderANewLeader) {
  expire_after(3000);
  consume(1);
  wait(5000);
  lose(1);
  wait(2000);
  EXPECT_EQ(deletions(), 0);
  wait(3000);
  EXPECT_NE(deletions(), 0);
}

TEST_F(ReplicaTimers, TheExpiryStartsAgainWhenTheNodeOfTheLastConsumerIsLost) {
  expire_after(3000);
  consume(3);
  wait(5000);
  lose(3);
  wait(2000);
  EXPECT_EQ(deletions(), 0);
  wait(2000);
  EXPECT_NE(deletions(), 0);
}

TEST_F(ReplicaTimers, AnExpiredQueueAsksForItsDeletionUntilItIsGone) {
  expire_after(1000);
  wait(1500);
  const int asked = deletions();
  wait(1500);
  EXPECT_GT(deletions(), asked);
}

TEST_F(ReplicaTimers, AnExpiredQueueIsDeletedOnlyAfterItsCloseIsCommitted) {
  expire_after(1000);
  wait(900);
  held_raft_.emplace();
  wait(400);
  EXPECT_EQ(deletions(), 0);
  wire_ = *std::exchange(held_raft_, std::nullopt);
  run();
  EXPECT_EQ(deletions(), 1);
}

TEST_F(ReplicaTimers, TheNextLeaderRefusesClientsOfAClosedQueueAndDeletesIt) {
  expire_after(1000);
  wait(1100);
  configure([](QueueSettings& settings) { settings.expires.reset(); });
  lose(1);
  wait(2000);
  EXPECT_EQ(ask(2, SubscribeCall{{kClient, 1, 1}, options(0), nullptr}).status, QueueStatus::kGone);
  EXPECT_NE(node(2).host.deletions + node(3).host.deletions, 0);
}

TEST_F(ReplicaTimers, ALeaderThatIsCutOffAsItsQueueExpiresNeverDeletesIt) {
  expire_after(3000);
  wait(2900);
  held_raft_.emplace();
  wait(400);
  held_raft_.reset();
  set_reachable(1, false);
  wait(2000);
  consume(2);
  set_reachable(1, true);
  wait(5000);
  EXPECT_EQ(ask(1, CountCall{}).consumers, 1U);
  EXPECT_EQ(deletions(), 0);
}

TEST_F(ReplicaTimers, WithAnOlderNodeTheNextLeaderDecidesTheExpiryAnew) {
  for (std::size_t n = 1; n <= kNodes; ++n) node(n).links.older.insert(number(3));
  expire_after(3000);
  wait(3100);
  EXPECT_EQ(deletions(), 1);
  lose(1);
  wait(2000);
  EXPECT_EQ(ask(2, CountCall{}).status, QueueStatus::kOk);
}

}  // namespace
}  // namespace coney::test
