#include "broker/topology/queue_copies.h"

#include <gtest/gtest.h>

namespace coney {
namespace {

// Node 1 has a sound copy, and is the node that goes.
std::optional<QueueLoss::Kind> loss_beside(std::vector<QueueCopy> others) {
  others.push_back({.votes = true, .has_data = true, .is_current = true});
  for (std::size_t at = 0; at != others.size(); ++at)
    others[at].node = static_cast<NodeNumber>(others.size() - at);
  return QueueCopies{.members = others}.loss_without(NodeNumber{1});
}

TEST(QueueCopies, AnUnfinishedCopyIsNoCopy) {
  EXPECT_EQ(loss_beside({}), QueueLoss::Kind::kLastCopy);
  EXPECT_EQ(loss_beside({{.votes = false}, {.votes = true}}), QueueLoss::Kind::kLastCopy);
}

TEST(QueueCopies, OnlyCurrentVotersThatCanWriteMakeAMajority) {
  const QueueCopy sound{.votes = true, .has_data = true, .is_current = true};
  QueueCopy behind = sound, full = sound;
  behind.is_current = full.can_write = false;
  EXPECT_EQ(loss_beside({sound, sound}), std::nullopt);
  EXPECT_EQ(loss_beside({sound, sound, {.votes = false}}), std::nullopt);
  EXPECT_EQ(loss_beside({sound}), QueueLoss::Kind::kMajority);
  EXPECT_EQ(loss_beside({sound, behind}), QueueLoss::Kind::kMajority);
  EXPECT_EQ(loss_beside({sound, full}), QueueLoss::Kind::kMajority);
}

TEST(QueueCopies, ANodeWithoutAVoteIsNotNeeded) {
  const QueueCopies copies{.members = {{.node = NodeNumber{1}}}};
  EXPECT_EQ(copies.loss_without(NodeNumber{1}), std::nullopt);
  EXPECT_EQ(copies.loss_without(NodeNumber{2}), std::nullopt);
}

}  // namespace
}  // namespace coney
