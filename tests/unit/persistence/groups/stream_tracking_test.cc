#include "persistence/groups/stream_tracking.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <random>

#include "tests/support/seed.h"

namespace coney {
namespace {

constexpr Tracked kOffsets = Tracked::kOffset, kIds = Tracked::kPublishingId;

StreamTracking written_and_read(const StreamTracking& tracking, StreamTracking into = {}) {
  OperationWriter writer;
  tracking.write(writer);
  const Payload bytes = writer.take();
  OperationReader reader(*bytes);
  while (const QueueOperation* operation = reader.next())
    into.apply(std::get<TrackOperation>(*operation));
  return into;
}

TEST(StreamTracking, AnOffsetMayFallAndAPublishingIdMayNot) {
  StreamTracking tracking;
  for (const Tracked kind : {kOffsets, kIds}) {
    EXPECT_EQ(tracking.find(kind, "n"), std::nullopt);
    tracking.apply({kind, "n", 9});
    tracking.apply({kind, "n", 0});
  }
  EXPECT_EQ(tracking.find(kOffsets, "n"), 0U);
  EXPECT_EQ(tracking.find(kIds, "n"), 9U);
}

TEST(StreamTracking, AnOperationWaitsForTheIdThatItFollows) {
  StreamTracking tracking;
  EXPECT_FALSE(tracking.apply({kIds, "n", 5, 0}));
  EXPECT_TRUE(tracking.empty());
  EXPECT_TRUE(tracking.apply({kIds, "n", 0}));
  EXPECT_FALSE(tracking.apply({kIds, "n", 9, 5}));
  EXPECT_TRUE(tracking.apply({kIds, "n", 5, 0}));
  EXPECT_EQ(tracking.find(kIds, "n"), 5U);
}

TEST(StreamTracking, AFurtherNameDisplacesTheOneThatWasUnchangedLongest) {
  StreamTracking tracking;
  tracking.apply({kIds, "publisher", 1});
  for (std::size_t n = 0; n != StreamTracking::kMostNames; ++n)
    tracking.apply({kOffsets, std::to_string(n), n});
  tracking.apply({kOffsets, "0", 0});
  tracking.apply({kOffsets, "new", 7});
  EXPECT_TRUE(tracking.is_full(kOffsets));
  EXPECT_EQ(tracking.find(kOffsets, "0"), 0U);
  EXPECT_EQ(tracking.find(kOffsets, "1"), std::nullopt);
  EXPECT_EQ(tracking.find(kIds, "publisher"), 1U);

  StreamTracking older;
  older.apply({kOffsets, "1", 1});
  EXPECT_TRUE(written_and_read(tracking, std::move(older)).all(kOffsets) == tracking.all(kOffsets));
}

TEST(StreamTracking, AgreesWithANaiveListAndOutlastsBeingWritten) {
  std::mt19937_64 random(test::seed_of_this_run());
  StreamTracking tracking;
  std::array<std::vector<TrackedValue>, 3> lists;
  for (int step = 0; step != 2000; ++step) {
    const auto kind = static_cast<Tracked>(random() % lists.size());
    const std::string name(random() % 20, 'n');
    std::vector<TrackedValue>& list = lists.at(static_cast<std::size_t>(kind));
    const auto known = std::ranges::find(list, name, &TrackedValue::name);
    const std::uint64_t floor = known != list.end() && kind != kOffsets ? known->value : 0;
    if (known != list.end()) list.erase(known);
    const auto value = random() % 5 == 0 ? std::nullopt : std::optional<std::uint64_t>(random());
    if (value) list.push_back({name, std::max(*value, floor)});
    tracking.apply({kind, name, value});
    if (step % 50 == 0) tracking = written_and_read(tracking);
    ASSERT_TRUE(tracking.all(kind) == list) << "step " << step;
  }
}

}  // namespace
}  // namespace coney
