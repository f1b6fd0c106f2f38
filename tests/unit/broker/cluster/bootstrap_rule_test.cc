#include "broker/cluster/bootstrap_rule.h"

#include <gtest/gtest.h>

namespace coney {
namespace {

using namespace std::chrono_literals;
using Verdict = BootstrapRule::Verdict;
using View = BootstrapRule::View;

constexpr BootstrapRule::Time kBegin{};
const std::vector<std::string> kThree{"r@a", "r@b", "r@c"};

Verdict verdict(const std::string& name, const View& view, std::chrono::seconds after = 0s,
                const ClusterConfig& config = {}) {
  return BootstrapRule(config, name, kBegin).judge(view, kBegin + after);
}

TEST(BootstrapRule, TheFirstNodeBootstrapsWithAMajority) {
  EXPECT_EQ(verdict("r@a", {kThree}), Verdict::kLookOn);
  EXPECT_EQ(verdict("r@a", {kThree, {"r@c"}}), Verdict::kWithMajority);
  EXPECT_EQ(verdict("r@a", {{"r@b", "r@c"}, {"r@c"}}), Verdict::kWithMajority);
  EXPECT_EQ(verdict("r@b", {kThree, {"r@c"}}), Verdict::kLookOn);
  EXPECT_EQ(verdict("r@a", {.listed = kThree, .undecided = {"r@c"}, .expects_answer = true}),
            Verdict::kLookOn);
}

TEST(BootstrapRule, TheSizeHintCountsTowardsTheMajority) {
  const ClusterConfig five{.size_hint = 5};
  EXPECT_EQ(verdict("r@a", {kThree, {"r@c"}}, 0s, five), Verdict::kLookOn);
  EXPECT_EQ(verdict("r@a", {kThree, {"r@b", "r@c"}}, 0s, five), Verdict::kWithMajority);
}

TEST(BootstrapRule, AfterTheRetriesTheFirstRunningNodeBootstraps) {
  EXPECT_EQ(verdict("r@c", {kThree}, 29s), Verdict::kLookOn);
  EXPECT_EQ(verdict("r@c", {kThree}, 30s), Verdict::kAlone);
  EXPECT_EQ(verdict("r@b", {kThree, {"r@c"}}, 30s), Verdict::kAlone);
  EXPECT_EQ(verdict("r@c", {kThree, {"r@b"}}, 30s), Verdict::kLookOn);
  EXPECT_EQ(verdict("r@a", {kThree}, 9999s, {.discovery_retries = std::nullopt}), Verdict::kLookOn);
}

TEST(BootstrapRule, AnySignOfAnotherClusterStartsTheRetriesAnew) {
  for (const View& sign :
       {View{.callers = {"r@a"}}, View{.is_refused = true}, View{.suspects_cluster = true}}) {
    BootstrapRule rule({}, "r@b", kBegin);
    EXPECT_EQ(rule.judge(sign, kBegin + 100s), Verdict::kLookOn);
    EXPECT_EQ(rule.judge({kThree}, kBegin + 129s), Verdict::kLookOn);
    EXPECT_EQ(rule.judge({kThree}, kBegin + 130s), Verdict::kAlone);
  }
}

TEST(BootstrapRule, OnlyTheSeedBootstraps) {
  const ClusterConfig seeded{.seed_node = "r@b"};
  EXPECT_EQ(verdict("r@a", {kThree, {"r@b", "r@c"}}, 9999s, seeded), Verdict::kLookOn);
  EXPECT_EQ(verdict("r@b", {kThree, {"r@a"}}, 0s, seeded), Verdict::kWithMajority);
}

}  // namespace
}  // namespace coney
