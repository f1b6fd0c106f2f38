#include "persistence/history/history_store.h"

#include <gtest/gtest.h>

#include <fstream>
#include <random>

#include "tests/support/seed.h"
#include "tests/support/source_path.h"
#include "tests/unit/persistence/temporary_directory.h"

namespace coney::history {
namespace {

constexpr Time kMidnight = 20'000 * kDay;

Values ready(std::uint64_t messages) {
  return {messages};
}

class HistoryStoreTest : public testing::Test {
 protected:
  HistoryStoreTest() { reopen(); }
  void reopen(std::int64_t size = ExpendableDatabase::kLeastSize) { store_.emplace(path_, size); }
  void add(Time seconds, decltype(Frame::samples) samples) {
    const auto added = store_->add({{now_, now_ + seconds}, std::move(samples)});
    ASSERT_TRUE(added) << added.error().message;
    now_ += seconds;
  }
  // Each frame has a thousand queues that no other frame has.
  void add_short_lived_queues(int hours) {
    for (int n = 0; n != hours; ++n) {
      decltype(Frame::samples) samples{{1, ready(7)}};
      for (int queue = 0; queue != 1000; ++queue) samples.emplace_back(random_(), ready(1));
      add(kHour, samples);
    }
  }
  Points read(SeriesId series, std::int64_t most = 5000) {
    return store_->read(series, {kMidnight, now_}, most).value();
  }
  std::int64_t disk_use() const {
    std::uintmax_t bytes = 0;
    for (const auto& file : std::filesystem::directory_iterator(directory_.path()))
      bytes += file.file_size();
    return static_cast<std::int64_t>(bytes);
  }

  TemporaryDirectory directory_{memory_directory()};
  const std::filesystem::path path_ = directory_ / "history.sqlite";
  std::optional<HistoryStore> store_;
  Time now_ = kMidnight;
  std::mt19937_64 random_{test::seed_of_this_run()};
};

TEST_F(HistoryStoreTest, ReturnsWhatWasAddedAcrossCrashesAndGaps) {
  std::array<std::optional<Values>, 4> present;
  std::array<Points, 4> expected;
  for (int step = 0; step != 600; ++step) {
    if (random_() % 90 == 0) reopen();
    if (random_() % 90 == 0) now_ += 35;
    const std::uint64_t value = random_() % 4;
    present.at(random_() % 4) =
        value == 3 ? std::nullopt : std::optional(Values{value, 0, 0, value});
    decltype(Frame::samples) samples;
    for (std::size_t n = 0; n != present.size(); ++n) {
      if (present[n] != Values{}) samples.emplace_back(n, present[n]);
      if (present[n]) expected[n].push_back({{now_, now_ + 5}, *present[n]});
    }
    add(5, samples);
  }
  for (SeriesId series = 0; const Points& points : expected) {
    EXPECT_EQ(read(series), points);
    const Point& one = points[random_() % points.size()];
    EXPECT_EQ(store_->read(series++, one.period, 10).value(), Points{one});
  }
}

TEST_F(HistoryStoreTest, ACoarsePointKeepsThePeakTheFewestConsumersAndTheMeanRate) {
  for (int n = 0; n != 13; ++n)
    add(5, {{1, n == 3 ? Values{900, 0, 1, 0, 24'000} : Values{10, 0, 4}}});
  EXPECT_EQ(read(1, 2), (Points{{{kMidnight, kMidnight + 60}, {900, 0, 1, 0, 2000}},
                                {{kMidnight + 60, now_}, {10, 0, 4}}}));
}

TEST_F(HistoryStoreTest, KeepsAMonthAndThenForgets) {
  for (int n = 0; n != 4 * 60; ++n) add(6 * kHour, {{1, ready(5)}});
  EXPECT_TRUE(gaps_in(read(1, 300), {now_ - kMonth, now_}).empty());
  EXPECT_GT(read(1, 300).front().period.begin, kMidnight);
}

TEST_F(HistoryStoreTest, AFullFileLosesDetailBeforeItLosesTime) {
  for (int n = 0; n != 10; ++n) {
    add_short_lived_queues(10);
    EXPECT_LE(disk_use(), ExpendableDatabase::kLeastSize);
  }
  const Points points = read(1);
  EXPECT_TRUE(gaps_in(points, {kMidnight, now_}).empty());
  EXPECT_EQ(points.front().period.length(), 6 * kHour);
  EXPECT_EQ(points.back().period.length(), kHour);
}

TEST_F(HistoryStoreTest, StopsGrowingWhileItsSizeIsHeld) {
  reopen(8 * ExpendableDatabase::kLeastSize);
  store_->hold_size(true);
  add_short_lived_queues(100);
  reopen();
  EXPECT_LE(disk_use(), ExpendableDatabase::kLeastSize);
  EXPECT_EQ(read(1).back().period.end, now_);
}

TEST_F(HistoryStoreTest, ShrinksWhenItsLimitIsLowered) {
  reopen(4 * ExpendableDatabase::kLeastSize);
  add_short_lived_queues(80);
  reopen();
  ASSERT_GT(disk_use(), ExpendableDatabase::kLeastSize);
  add_short_lived_queues(6);
  EXPECT_LE(disk_use(), ExpendableDatabase::kLeastSize);
}

TEST_F(HistoryStoreTest, AClockThatIsSetBackErasesNothing) {
  for (int n = 0; n != 4; ++n) add(5, {{1, ready(1)}});
  now_ -= 10;
  for (int n = 0; n != 4; ++n) add(5, {{1, ready(2)}});
  const Points points = read(1);
  ASSERT_EQ(points.size(), 6U);
  EXPECT_EQ(points[3].values, ready(1));
  EXPECT_EQ(points[4].values, ready(2));
}

TEST_F(HistoryStoreTest, ADamagedFileIsReplaced) {
  std::ofstream(path_) << std::string(9000, 'x');
  EXPECT_EQ(store_->read(1, {0, 5}, 1).error().code, StorageErrorCode::kCorrupt);
  add(5, {{1, ready(3)}});
  EXPECT_EQ(read(1).at(0).values, ready(3));
}

TEST_F(HistoryStoreTest, AFileOfANewerVersionIsLeftAlone) {
  sqlite::Database::open(path_, nullptr)->run("PRAGMA user_version = 2");
  EXPECT_EQ(store_->add({{0, 5}}).error().code, StorageErrorCode::kOtherVersion);
  EXPECT_EQ(sqlite::Database::open(path_, nullptr)->integer("PRAGMA user_version"), 2);
}

TEST_F(HistoryStoreTest, ReadsTheGoldenFile) {
  constexpr SeriesId kOrders = 4370575696313386887;
  std::filesystem::copy(test::source_path("tests/unit/persistence/data/history_1/history.sqlite"),
                        path_);
  EXPECT_EQ(store_->read(kOrders, {0, INT32_MAX}, 1).value().back().values[kReady], 3U);
}

}  // namespace
}  // namespace coney::history
