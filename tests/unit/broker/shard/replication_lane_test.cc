#include "broker/shard/replication_lane.h"

#include <gtest/gtest.h>

#include <set>

#include "broker/replication/group_coding.h"

namespace coney {
namespace {

class ReplicationLaneTest : public ::testing::Test {
 protected:
  static constexpr std::size_t kLarge = 1'000'000;

  bool append(std::uint64_t queue, std::size_t bytes, std::size_t limit = 2 * kLarge) {
    RaftMessage message{};
    message.kind = kEngineAppend;
    message.list = {{1, RaftEntry::Kind::kOperations, Payload::of(std::string(bytes, 'x'))}};
    return lane_.offer(StoredQueueId{queue}, message, limit);
  }

  // Returns the sizes of the entries in the order of their arrival.
  std::vector<std::size_t> drain() {
    std::vector<std::size_t> sizes;
    GroupPieces pieces;
    while (const auto piece = lane_.next_piece()) {
      std::string bytes;
      for (const Payload& each : piece->bytes) bytes += *each;
      lane_.window().echo(lane_.window().mark(0), 0);
      const Payload whole = pieces.add({}, {piece->queue, piece->number, piece->rest, bytes});
      if (!whole) continue;
      sizes.push_back(std::get<RaftMessage>(decode_group_message(*whole, whole).value())
                          .list.at(0)
                          .payload->size());
    }
    return sizes;
  }

  ReplicationLane lane_;
};

TEST_F(ReplicationLaneTest, SmallEntryOvertakesOnlyThoseOfOtherQueues) {
  EXPECT_TRUE(append(1, 5));
  EXPECT_FALSE(append(1, kLarge));
  append(1, 10);
  append(2, 20);
  EXPECT_EQ(drain(), (std::vector<std::size_t>{20, kLarge, 10}));
}

TEST_F(ReplicationLaneTest, DropsLargeEntriesBeyondItsLimit) {
  for (std::uint64_t queue = 1; queue != 10; ++queue) append(queue, kLarge);
  append(10, 20);
  EXPECT_EQ(drain(), (std::vector<std::size_t>{20, kLarge, kLarge}));
}

TEST_F(ReplicationLaneTest, BeginsOnlyAFewLargeMessagesAtOnce) {
  for (std::uint64_t queue = 1; queue <= 20; ++queue) append(queue, kLarge, 40 * kLarge);
  std::set<std::uint64_t> begun;
  std::size_t most = 0, finished = 0;
  while (const auto piece = lane_.next_piece()) {
    lane_.window().echo(lane_.window().mark(0), 0);
    begun.insert(piece->number);
    most = std::max(most, begun.size());
    if (piece->rest == 0) finished += begun.erase(piece->number);
  }
  EXPECT_EQ(most, 3U);
  EXPECT_EQ(finished, 20U);
}

TEST_F(ReplicationLaneTest, HugeMessagesDoNotHoldUpALargeOne) {
  append(1, 5 * kLarge, 40 * kLarge);
  append(2, 6 * kLarge, 40 * kLarge);
  append(3, kLarge, 40 * kLarge);
  EXPECT_EQ(drain(), (std::vector<std::size_t>{kLarge, 5 * kLarge, 6 * kLarge}));
}

TEST(LinkWindow, GrowsWithPromptEchoesAndShrinksWithLateOnes) {
  LinkWindow window;
  const std::uint64_t first = window.size();
  window.add(first);
  EXPECT_FALSE(window.is_open());
  window.echo(window.mark(0), 1);
  EXPECT_EQ(window.size(), 2 * first);
  window.add(first);
  window.echo(window.mark(1), 1000);
  EXPECT_EQ(window.size(), first);
}

TEST(LinkWindow, BurstIsNoJamUntilItLasts) {
  LinkWindow window;
  window.add(100 << 20);
  const std::uint64_t mark = window.mark(0);
  EXPECT_FALSE(window.is_jammed(1000));
  EXPECT_TRUE(window.is_jammed(3000));
  window.echo(mark, 3000);
  EXPECT_FALSE(window.is_jammed(3000));
}

}  // namespace
}  // namespace coney
