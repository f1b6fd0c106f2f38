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

}  // namespace
}  // namespace coney::test
