#include "broker/protocols/mqtt/state/keyed_index.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "broker/protocols/mqtt/state/session_record.h"

namespace coney {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

std::vector<QueuePosition> garbage_of(const KeyedIndex& index, std::uint64_t since) {
  std::vector<QueuePosition> positions;
  for (const ReadyMessage& each : index.due_garbage(since, 100)) positions.push_back(each.position);
  return positions;
}

TEST(KeyedIndex, ALateWriteOfAnOlderVersionLoses) {
  KeyedIndex index;
  EXPECT_TRUE(index.apply(0, KeyedRecord{"k", {5, 2}, "new"}.encode(), 0));
  EXPECT_FALSE(index.apply(1, KeyedRecord{"k", {4, 8}, "old"}.encode(), 0));
  EXPECT_FALSE(index.apply(2, KeyedRecord{"k", {4, 9}}.encode(), 0));
  EXPECT_EQ(index.find("k")->value(), "new");
  EXPECT_EQ(index.next_epoch(), 6U);
}

TEST(KeyedIndex, AClaimThatWasHeldUpLosesAgainstALaterOneWithItsEpoch) {
  constexpr std::uint64_t kNoon = 1'800'000'000'000;
  const KeyVersion held_up{5, nonce_of_claim(kNoon, NodeNumber{255}, UINT32_MAX)};
  const KeyVersion later{5, nonce_of_claim(kNoon + 16, NodeNumber{1}, 0)};
  KeyedIndex index;
  EXPECT_TRUE(index.apply(0, KeyedRecord{"k", later, "later"}.encode(), 0));
  EXPECT_FALSE(index.apply(1, KeyedRecord{"k", held_up, "held up"}.encode(), 0));
  EXPECT_EQ(held_up.nonce % 2, 0U);
  EXPECT_NE(nonce_of_claim(kNoon, NodeNumber{1}, 1), nonce_of_claim(kNoon, NodeNumber{1}, 2));
}

TEST(KeyedIndex, ATopicKeepsTheValueThatWasWrittenLastAndNotTheOneThatCameLast) {
  KeyedIndex index({}, true);
  index.apply(5, KeyedRecord{"t", {}, "newer"}.encode(KeyVersion{5, 1}), 0);
  index.apply(6, KeyedRecord{"t", {}, "held up"}.encode(KeyVersion{3, 9}), 0);
  EXPECT_EQ(index.find("t")->value(), "newer");
  index.apply(7, KeyedRecord{"t", {}, "of 0.4.0"}.encode(), 0);
  EXPECT_EQ(index.find("t")->value(), "of 0.4.0");
}

TEST(KeyedIndex, GarbageIsCountedInBytesUntilItIsForgotten) {
  KeyedIndex index;
  index.apply(0, KeyedRecord{"k", {}, std::string(1000, 'x')}.encode(), 0);
  EXPECT_EQ(index.garbage_bytes(), 0U);
  index.apply(1, KeyedRecord{"k", {}, "b"}.encode(), 0);
  EXPECT_GT(index.garbage_bytes(), 1000U);
  index.forget_garbage(1);
  EXPECT_EQ(index.garbage_bytes(), 0U);
}

TEST(KeyedIndex, GarbageWaitsForItsTimeAndTheLastMessageStays) {
  KeyedIndex index;
  index.apply(0, KeyedRecord{"k", {}, "a"}.encode(), 10);
  index.apply(1, KeyedRecord{"k"}.encode(), 20);
  EXPECT_THAT(garbage_of(index, 19), IsEmpty());
  EXPECT_THAT(garbage_of(index, 20), ElementsAre(0));
  index.apply(2, KeyedRecord{"other", {}, "b"}.encode(), 30);
  EXPECT_THAT(garbage_of(index, 20), ElementsAre(0, 1));
  index.forget_garbage(2);
  EXPECT_EQ(index.entries().size(), 1U);
}

TEST(KeyedIndex, AnEntryThatIsNotLoggedLeavesNothingBehind) {
  KeyedIndex index;
  index.apply(KeyedIndex::kNotLogged, KeyedRecord{"k", {1, 2}, "a"}.encode(), 0);
  EXPECT_EQ(index.count(), 1U);
  index.apply(KeyedIndex::kNotLogged, KeyedRecord{"k", {1, 3}}.encode(), 0);
  EXPECT_THAT(index.entries(), IsEmpty());
  EXPECT_THAT(garbage_of(index, 0), IsEmpty());
  EXPECT_EQ(index.end() + index.bytes(), 0U);
}

TEST(KeyedIndex, ValuesBeyondTheCacheAreKnownOnlyByTheirPosition) {
  const std::string value(600, 'x');
  KeyedIndex index([&index](std::uint64_t size) { return index.cached_bytes() + size <= 1000; });
  index.apply(0, KeyedRecord{"a", {}, value}.encode(), 0);
  index.apply(1, KeyedRecord{"b", {}, value}.encode(), 0);
  EXPECT_TRUE(index.find("a")->message);
  EXPECT_FALSE(index.find("b")->message);
  index.apply(2, KeyedRecord{"a"}.encode(), 0);
  index.apply(3, KeyedRecord{"c", {}, value}.encode(), 0);
  EXPECT_TRUE(index.find("c")->message);
}

}  // namespace
}  // namespace coney
