#include "broker/cluster/cluster_version.h"

#include <gtest/gtest.h>

#include "tests/unit/persistence/temporary_directory.h"

namespace coney {
namespace {

constexpr NodeNumber kSecond{2}, kThird{3};

class ClusterVersionTest : public testing::Test {
 protected:
  ClusterVersionTest() { restart(); }
  void restart() {
    store_.reset();
    store_ = *MemberStore::open(directory_.path() / "cluster.sqlite");
    version_ = std::make_unique<ClusterVersion>(*store_, 4);
  }
  std::uint64_t updated() {
    version_->update({kSecond, kThird});
    return version_->get();
  }

  TemporaryDirectory directory_{memory_directory()};
  std::unique_ptr<MemberStore> store_;
  std::unique_ptr<ClusterVersion> version_;
};

TEST_F(ClusterVersionTest, RisesWithTheLastNode) {
  version_->connected(kSecond, 4);
  EXPECT_EQ(updated(), 0U);
  version_->connected(kThird, 3);
  EXPECT_EQ(updated(), 3U);
  version_->connected(kThird, 5);
  EXPECT_EQ(updated(), 4U);
}

TEST_F(ClusterVersionTest, StaysOverARestartWhileTheOthersAreDown) {
  version_->connected(kSecond, 4);
  version_->connected(kThird, 4);
  updated();
  restart();
  EXPECT_EQ(updated(), 4U);
}

TEST_F(ClusterVersionTest, IsLearntFromAnotherNodeUnlessAnOlderOneWasSeen) {
  version_->connected(kSecond, 4);
  version_->told(4);
  EXPECT_EQ(updated(), 4U);
  version_->connected(kThird, 3);
  version_->told(4);
  EXPECT_EQ(updated(), 3U);
}

TEST_F(ClusterVersionTest, AnOlderNodeCountsAsSoonAsItIsConnected) {
  version_->told(4);
  EXPECT_FALSE(version_->all_have(4));
  updated();
  EXPECT_TRUE(version_->all_have(4));
  version_->connected(kThird, 3);
  EXPECT_FALSE(version_->all_have(4));
  EXPECT_TRUE(version_->all_have(3));
}

TEST_F(ClusterVersionTest, ANodeHasTheVersionOfItsLinkOrElseThatOfTheCluster) {
  version_->told(3);
  updated();
  restart();
  version_->connected(kSecond, 5);
  EXPECT_TRUE(version_->has(kSecond, 5));
  EXPECT_FALSE(version_->has(kSecond, 6));
  EXPECT_TRUE(version_->has(kThird, 3));
  EXPECT_FALSE(version_->has(kThird, 4));
}

}  // namespace
}  // namespace coney
