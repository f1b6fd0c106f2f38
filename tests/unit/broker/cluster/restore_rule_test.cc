#include "broker/cluster/restore_rule.h"

#include <gtest/gtest.h>

namespace coney::restore_rule_test {
namespace {

using namespace std::chrono_literals;
using enum RestoreRule::Verdict::Kind;
using Said = JoinAnswer::Kind;

class RestoreDecision : public testing::Test {
 protected:
  auto verdict() { return rule_.judge(view_).kind; }

  ClusterConfig config_{.nodes = {"a", "b", "c"}};
  RestoreRule rule_{config_, "b", 7};
  RestoreRule::View view_{.peers = {"a", "c"}, .waited = 30s};
};

TEST_F(RestoreDecision, TheFirstNodeWithABackupRestoresEvenIfItFallsSilent) {
  view_.answers = {{"a", {Said::kUndecided}}, {"c", {.kind = Said::kRefused, .backup = 7}}};
  EXPECT_EQ(verdict(), kRestore);
  view_.answers["a"] = view_.answers["c"];
  EXPECT_EQ(verdict(), kWait);
  view_.answers.erase("a");
  EXPECT_EQ(verdict(), kWait);
}

TEST_F(RestoreDecision, ANodeThatHasBegunGoesFirst) {
  const JoinAnswer begun{.kind = Said::kRefused, .backup = 7, .has_begun_restore = true};
  view_.answers["c"] = *decode_join_answer(encode(begun));
  EXPECT_EQ(verdict(), kWait);
}

TEST_F(RestoreDecision, OnlyTheClusterOfTheSameBackupIsJoined) {
  for (const JoinAnswer& other : {JoinAnswer{Said::kDone}, JoinAnswer{Said::kRefused},
                                  JoinAnswer{.kind = Said::kDone, .backup = 8}}) {
    view_.answers["a"] = other;
    EXPECT_EQ(verdict(), kRefuse);
  }
  view_.answers["c"] = {.kind = Said::kDone, .backup = 7};
  EXPECT_EQ(verdict(), kJoin);
}

TEST_F(RestoreDecision, UnreachablePeersAreAwaitedAsInPeerDiscovery) {
  view_.waited = 29s;
  EXPECT_EQ(verdict(), kWait);
  view_.waited = 30s;
  EXPECT_EQ(verdict(), kRestore);
  config_.discovery_retries.reset();
  RestoreRule unlimited(config_, "b", 7);
  EXPECT_EQ(unlimited.judge(view_).kind, kWait);
  view_.answers["a"] = {Said::kUndecided};
  EXPECT_EQ(unlimited.judge(view_).kind, kRestore);
}

}  // namespace
}  // namespace coney::restore_rule_test
