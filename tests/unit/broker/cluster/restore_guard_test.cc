#include "broker/cluster/restore_guard.h"

#include <gtest/gtest.h>

#include <array>
#include <deque>
#include <memory>
#include <tuple>

#include "tests/unit/persistence/temporary_directory.h"

namespace coney {
namespace {

using namespace std::chrono_literals;

class RestoredNodes : public testing::Test {
 protected:
  RestoredNodes() {
    for (int node = 1; node <= 3; ++node) start(node);
  }

  void start(int node) {
    std::filesystem::create_directories(folder(node));
    stores_[node] = *MemberStore::open(folder(node) / "cluster.sqlite");
    EXPECT_TRUE(stores_[node]->join(1, member(node), std::vector<NodeRecord>(3)));
    guards_[node] = std::make_unique<RestoreGuard>(
        *stores_[node], [this, node](NodeNumber to, const std::string& message) {
          wire_.emplace_back(node, static_cast<int>(to), message);
        });
    for (int other = 1; other <= 3; ++other) {
      if (other == node || !guards_[other]) continue;
      guards_[node]->connected(NodeNumber(other), member(other));
      guards_[other]->connected(NodeNumber(node), member(node));
    }
    wait(500ms);
  }
  void stop(int node) {
    guards_[node].reset();
    stores_[node].reset();
    for (const auto& guard : guards_) {
      if (guard) guard->disconnected(NodeNumber(node));
    }
  }
  // The node runs again afterwards. It starts twice, because a restore within the same tenth of a
  // second would repeat the number of its first run.
  void back_up(int node) {
    stop(node);
    std::filesystem::copy(folder(node), folder(node + 10));
    start(node);
    stop(node);
    start(node);
  }
  void restore(int node) {
    stop(node);
    std::filesystem::remove_all(folder(node));
    std::filesystem::rename(folder(node + 10), folder(node));
  }
  void wait(std::chrono::milliseconds time, int hears_leader = 0) {
    for (const auto end = now_ + time; now_ < end; now_ += 250ms) {
      for (const auto& guard : guards_) {
        if (guard) guard->tick(now_);
      }
      for (; !wire_.empty(); wire_.pop_front()) {
        const auto [from, to, message] = wire_.front();
        guards_[to]->receive(NodeNumber(from), message, now_);
      }
      if (hears_leader != 0) guards_[hears_leader]->heard_leader(now_);
    }
  }
  bool trust_each_other(int one, int other) {
    return guards_[one]->trusts(NodeNumber(other)) && guards_[other]->trusts(NodeNumber(one));
  }
  // Backups are taken in turn, and then all nodes are put back.
  void restore_all() {
    for (int node = 1; node <= 3; ++node) back_up(node);
    for (int node = 1; node <= 3; ++node) restore(node);
  }

  static MemberId member(int node) { return MemberId(256 + node); }
  std::filesystem::path folder(int node) { return directory_.path() / std::to_string(node); }

  TemporaryDirectory directory_{memory_directory()};
  std::array<std::unique_ptr<MemberStore>, 4> stores_;
  std::array<std::unique_ptr<RestoreGuard>, 4> guards_;
  std::deque<std::tuple<int, int, std::string>> wire_;
  RestoreGuard::Time now_{1h};
};

TEST_F(RestoredNodes, ANodeThatOnlyRestartsIsTrusted) {
  back_up(3);
  wait(10s, 3);
  EXPECT_TRUE(trust_each_other(1, 3));
  EXPECT_FALSE(guards_[3]->must_rejoin());
}

TEST_F(RestoredNodes, ARestoredNodeStaysOutAndRejoinsWhenTheOthersHaveALeader) {
  back_up(3);
  wait(5s);
  restore(3);
  start(3);
  EXPECT_FALSE(trust_each_other(1, 3));
  EXPECT_FALSE(guards_[3]->must_rejoin());
  wait(4s, 3);
  EXPECT_TRUE(guards_[3]->must_rejoin());
  EXPECT_TRUE(trust_each_other(1, 2));
}

TEST_F(RestoredNodes, ARestoredNodeThatIsPausedOrCutOffDoesNotGoOnFromItsCopy) {
  back_up(3);
  wait(5s);
  restore(3);
  start(3);
  now_ += 2 * RestoreGuard::kGoOnAfter;
  wait(1s);
  EXPECT_TRUE(guards_[3]->is_outdated());
  for (const int other : {1, 2}) stop(other);
  wait(2 * RestoreGuard::kGoOnAfter);
  EXPECT_TRUE(guards_[3]->is_outdated());
}

TEST_F(RestoredNodes, ACopyOfARunningNodeIsFoundOutToo) {
  std::filesystem::copy(folder(3), folder(13));
  wait(RestoreGuard::kMarkEvery * 2);
  restore(3);
  start(3);
  EXPECT_TRUE(guards_[3]->is_outdated());
}

TEST_F(RestoredNodes, ARestoredMajorityGoesOnAndALaterNodeWithNewerDataRejoins) {
  wait(5s);
  restore_all();
  start(1);
  start(2);
  EXPECT_FALSE(trust_each_other(1, 2));
  wait(RestoreGuard::kGoOnAfter);
  EXPECT_TRUE(trust_each_other(1, 2));
  for (const int node : {1, 2}) guards_[node]->caught_up(now_);
  wait(RestoreGuard::kEstablishedAfter);
  start(3);
  EXPECT_TRUE(guards_[3]->must_rejoin());
  EXPECT_FALSE(guards_[1]->is_outdated() || guards_[2]->is_outdated());
}

TEST_F(RestoredNodes, ARestoredNodeThatGoesOnFirstIsNotToldToRejoin) {
  wait(5s);
  for (int node = 1; node <= 3; ++node) back_up(node);
  wait(5s);
  for (const int node : {1, 2}) restore(node);
  start(2);
  wait(2s);
  start(1);
  ASSERT_TRUE(guards_[1]->is_outdated() && guards_[2]->is_outdated());
  wait(RestoreGuard::kGoOnAfter);
  EXPECT_FALSE(guards_[1]->must_rejoin() || guards_[2]->must_rejoin());
  EXPECT_TRUE(trust_each_other(1, 2));
}

}  // namespace
}  // namespace coney
