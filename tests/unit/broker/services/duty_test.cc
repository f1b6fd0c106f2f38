#include "broker/services/duty.h"

#include <gtest/gtest.h>

#include <map>

namespace coney {
namespace {

Duty among(Duty duty, std::initializer_list<std::uint8_t> nodes) {
  for (const std::uint8_t node : nodes) duty.add({NodeNumber{node}});
  return duty;
}

TEST(Duty, NodesStandInByTheirNumbers) {
  EXPECT_EQ(Duty::by_number().holder(), std::nullopt);
  const Duty duty = among(Duty::by_number(), {5, 2, 3});
  EXPECT_EQ(duty.holder(), NodeNumber{2});
  EXPECT_EQ(duty.place_of({NodeNumber{2}}), 0U);
  EXPECT_EQ(duty.place_of({NodeNumber{4}}), 2U);
}

TEST(Duty, TheEarliestStartWinsAndThenTheName) {
  Duty duty = Duty::by_seniority();
  duty.add({NodeNumber{1}, 20, "a"});
  duty.add({NodeNumber{2}, 10, "c"});
  duty.add({NodeNumber{3}, 10, "b"});
  EXPECT_EQ(duty.holder(), NodeNumber{3});
}

TEST(Duty, TasksAreSpreadAndOnlyThoseOfALostNodeMove) {
  std::map<NodeNumber, int> tasks;
  for (std::uint64_t task = 0; task != 3000; task += 10) {
    const NodeNumber holder = *among(Duty::spread(task), {1, 2, 3}).holder();
    ++tasks[holder];
    EXPECT_TRUE(holder == NodeNumber{3} || among(Duty::spread(task), {2, 1}).holder() == holder);
  }
  ASSERT_EQ(tasks.size(), 3U);
  for (const auto& [node, count] : tasks) EXPECT_GT(count, 60);
}

}  // namespace
}  // namespace coney
