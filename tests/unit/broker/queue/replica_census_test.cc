#include <gtest/gtest.h>

#include "tests/unit/broker/queue/queue_nodes.h"

namespace coney::test {
namespace {

using enum ReplicaState::Progress;

class LeadersCensus : public QueueNodes {
 protected:
  ReplicaState::Progress progress_of(std::size_t replica) {
    return node(1).queue->report().gauges.replicas.at(replica - 1).progress;
  }
};

// A backup takes the messages from the disk of a complete replica.
TEST_F(LeadersCensus, CountsOnlyWhatTheLeadersOwnDiskHas) {
  wait(2000);
  node(1).log_stalls = true;
  publish(1, "a");
  wait(500);
  ASSERT_EQ(confirmed(1), 1U);
  EXPECT_EQ(progress_of(1), kCurrent);
  EXPECT_EQ(progress_of(2), kComplete);
  wait(ReplicaState::kLongestLag);
  EXPECT_EQ(progress_of(1), kBehind);
  node(1).log_stalls = false;
  wait(500);
  EXPECT_EQ(progress_of(1), kComplete);
}

}  // namespace
}  // namespace coney::test
