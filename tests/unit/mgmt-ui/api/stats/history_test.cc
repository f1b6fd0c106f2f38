#include "mgmt-ui/views/stats/history.h"

#include <gtest/gtest.h>

namespace coney::management {
namespace {

constexpr std::array<Resolution, 2> kPlan{{{5, 4}, {60, 3}}};
constexpr Second kMinute = 1'200'000;  // the start of a minute

class HistoryTest : public testing::Test {
 protected:
  void record(Second now, std::uint64_t value) { history_.record(now, std::array{value}); }

  HistoryBudget budget_{1 << 20};
  History history_{kPlan, 1, budget_};
};

TEST_F(HistoryTest, IsZeroBeforeTheFirstRecord) {
  EXPECT_EQ(history_.at(kMinute, 0), 0u);
  record(kMinute + 7, 3);
  EXPECT_EQ(history_.at(kMinute, 0), 0u);
  EXPECT_EQ(history_.at(kMinute + 5, 0), 0u);
}

TEST_F(HistoryTest, ASampleHoldsTheLastOfItsInterval) {
  record(kMinute, 1);
  record(kMinute + 4, 2);
  record(kMinute + 5, 3);
  EXPECT_EQ(history_.at(kMinute + 5, 0), 2u);
  EXPECT_EQ(history_.at(kMinute + 10, 0), 3u);
}

TEST_F(HistoryTest, StaysAsItIsWhileNothingIsRecorded) {
  record(kMinute, 7);
  EXPECT_EQ(history_.at(kMinute + 5, 0), 7u);
  EXPECT_EQ(history_.at(kMinute + 5000, 0), 7u);
}

TEST_F(HistoryTest, WhatIsTooOldForTheFineSamplesIsInTheCoarseOnes) {
  for (Second second = 0; second != 180; ++second) record(kMinute + second, second);
  EXPECT_EQ(history_.at(kMinute + 180, 0), 179u);
  EXPECT_EQ(history_.at(kMinute + 165, 0), 164u);  // the oldest of the fine ones
  EXPECT_EQ(history_.at(kMinute + 150, 0), 119u);  // the end of the second minute
  EXPECT_EQ(history_.at(kMinute + 60, 0), 59u);
}

TEST_F(HistoryTest, BeforeAllThatIsKeptItIsTheOldest) {
  for (Second second = 0; second != 600; ++second) record(kMinute + second, second);
  EXPECT_EQ(history_.at(kMinute + 60, 0), history_.at(kMinute + 480, 0));
  EXPECT_EQ(history_.at(kMinute + 480, 0), 479u);
}

TEST_F(HistoryTest, TrimmedItKeepsTheLastValue) {
  for (Second second = 0; second != 180; ++second) record(kMinute + second, second);
  const std::size_t before = budget_.used();
  history_.trim(kMinute + 10'000);
  EXPECT_LT(budget_.used(), before);
  EXPECT_EQ(history_.at(kMinute + 10'000, 0), 179u);
  record(kMinute + 10'001, 200);
  EXPECT_EQ(history_.at(kMinute + 10'000, 0), 179u);
  EXPECT_EQ(history_.at(kMinute + 10'005, 0), 200u);
}

TEST_F(HistoryTest, WithoutItsPastTheValueHasAlwaysBeenWhatItIs) {
  for (Second second = 0; second < 300; second += 5) record(kMinute + second, second);
  history_.forget_past();
  for (Second second : {0, 100, 290, 300}) EXPECT_EQ(history_.at(kMinute + second, 0), 295u);
  record(kMinute + 300, 500);
  EXPECT_EQ(history_.at(kMinute + 300, 0), 295u);
  EXPECT_EQ(history_.at(kMinute + 305, 0), 500u);
}

// Whatever part of an interval has passed, and where fine samples end.
TEST(HistoryPlans, ASteadyPaceIsSteadyOverTheWholeRange) {
  constexpr std::uint64_t kPace = 10;
  constexpr std::array<std::size_t, 1> kColumn{0};
  HistoryBudget budget(std::size_t{1} << 20);
  History history(kBasicPlan, 1, budget);
  for (Second second = 0; second != 10'000; ++second) {
    history.record(kStart + second, std::array{kPace * second});
    if (second < 4'000 || second % 7 != 0) continue;
    const Second last = (kStart + second) / 5 * 5;
    for (const auto& [age, step] : {std::pair<Second, Second>{600, 5}, {3600, 60}}) {
      for (Second at = last - age; at != last; at += step) {
        const auto grown = history.sum_at(at + step, kColumn) - history.sum_at(at, kColumn);
        ASSERT_NEAR(static_cast<double>(grown), static_cast<double>(kPace * step), kPace)
            << last - at << " s ago";
      }
    }
  }
}

TEST(HistoryBudget, IsGivenBack) {
  HistoryBudget budget(1 << 20);
  {
    History history(kPlan, 3, budget);
    for (Second second = 0; second != 600; ++second) {
      history.record(kMinute + second, std::array<std::uint64_t, 3>{second, 1, 2});
    }
    history.trim(kMinute + 100'000);
    EXPECT_GT(budget.used(), 0u);
  }
  EXPECT_EQ(budget.used(), 0u);
}

TEST(HistoryBudget, WithoutItHistoriesAreShortButThereAreRates) {
  HistoryBudget budget(0);
  History history(kPlan, 1, budget);
  for (Second second = 0; second != 60; ++second) {
    history.record(kMinute + second, std::array<std::uint64_t, 1>{second});
  }
  EXPECT_EQ(history.at(kMinute + 60, 0), 59u);
  EXPECT_EQ(history.at(kMinute + 55, 0), 54u);
  EXPECT_LT(budget.used(), 100u);
}

}  // namespace
}  // namespace coney::management
