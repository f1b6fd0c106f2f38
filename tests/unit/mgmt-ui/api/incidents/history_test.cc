#include <gtest/gtest.h>

#include <boost/json.hpp>

#include "mgmt-ui/features/history/history_json.h"
#include "mgmt-ui/features/history/trend.h"

namespace coney::management {
namespace {

history::Points by_minute(history::Measure measure, history::Time minutes,
                          double (*value)(history::Time)) {
  history::Points points;
  for (history::Time n = 0; n != minutes; ++n) {
    points.push_back({{60 * n, 60 * n + 60}});
    points.back().values[measure] = static_cast<std::uint64_t>(value(n));
  }
  return points;
}

TEST(Trend, FindsForHowLongAQueueHasGrown) {
  const Trend trend = queue_trend(
      by_minute(history::kReady, 60, [](auto n) { return n < 50 ? 0 : 30.0 * double(n - 49); }),
      3600);
  EXPECT_EQ(trend.change, 300U);
  EXPECT_EQ(trend.seconds, 600);
}

TEST(Trend, ABurstOrASawtoothIsNoGrowth) {
  EXPECT_EQ(
      queue_trend(by_minute(history::kReady, 60, [](auto n) { return n < 57 ? 0 : 900.0; }), 3600)
          .change,
      0U);
  EXPECT_EQ(queue_trend(
                by_minute(history::kReady, 60, [](auto n) { return 900.0 * double(n % 3); }), 3600)
                .change,
            0U);
  EXPECT_EQ(queue_trend({}, 3600).change, 0U);
}

TEST(Trend, ADiskHasToFillSteadilyAndForLongEnough) {
  const auto loss = [](history::Time minutes, double (*free)(history::Time)) {
    return double(disk_trend(by_minute(history::kDiskFree, minutes, free), 3600).change);
  };
  EXPECT_NEAR(loss(60, [](auto n) { return 1e11 - 3e7 * double(n); }), 1.8e9, 1e3);
  EXPECT_EQ(loss(20, [](auto n) { return 1e11 - 3e8 * double(n); }), 0);
  EXPECT_EQ(loss(60, [](auto n) { return 1e11 - 3e7 * double(n) + 9e9 * double(n % 2); }), 0);
  EXPECT_EQ(loss(60, [](auto n) { return 1e11 - 1e5 * double(n); }), 0);
  EXPECT_EQ(loss(60, [](auto n) { return 1e11 + 3e7 * double(n); }), 0);
  EXPECT_EQ(loss(60, [](auto) { return 1e11; }), 0);
}

TEST(HistoryOfSeveralNodes, AnotherNodeFillsGapsAndOverridesZeros) {
  const history::Values other{8, 0, 0, 0, 1500};
  history::Points all{{{0, 5}, {7}}, {{10, 15}, {}}, {{20, 25}, {}}};
  all.push_back(
      history_from_json(SeriesKind::kQueue, history_to_json(SeriesKind::kQueue, {{{0, 15}, other}}))
          .at(0));
  EXPECT_EQ(merge_histories(SeriesKind::kQueue, all),
            (history::Points{{{0, 5}, {7}}, {{5, 15}, other}, {{20, 25}, {}}}));
}

TEST(SeriesId, IsThatOfTheGoldenFile) {
  EXPECT_EQ(series_id(SeriesKind::kQueue, "/", "orders"), 4370575696313386887);
}

}  // namespace
}  // namespace coney::management
