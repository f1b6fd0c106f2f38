#include "broker/queue/stream/publishing_ids.h"

#include <gtest/gtest.h>

#include "broker/model/message/stored_message.h"
#include "tests/unit/broker/queue/stream/sample_runs.h"

namespace coney::test {
namespace {

TEST(StreamRun, ItsTrailerIsFrozen) {
  using namespace std::string_literals;
  const MessageRef message = run_of_letters(
      "ab", {.continues = true, .filter_value = "f", .publisher = StreamRun::Publisher{"p", 5, 4}});
  EXPECT_EQ(message->trailer(), "2\x0f\0\0\0\2\0\2\0\1f\0\1p\0\0\0\0\0\0\0\5\0\0\0\0\0\0\0\4"s);
  const StoredMessage stored(*message);
  const MessageRef read =
      StoredMessage::decode(std::string(stored.prefix()).append(stored.data()), true);
  const StreamRun run = StreamRun::of(*read).value();
  EXPECT_TRUE(run.continues);
  EXPECT_EQ(run.filter_value, "f");
  EXPECT_EQ(run.publisher->name, "p");
  EXPECT_EQ(run.publisher->previous_id, 4U);
  EXPECT_EQ(run.last_id(), 6U);
}

class PublishingIdsTest : public testing::Test {
 protected:
  // The letters that are to be stored, or "refused".
  std::string judge(const MessageRef& message) {
    const PublishingIds::Verdict verdict = ids_.judge(message, StreamRun::of(*message).value());
    fresh_ = verdict.fresh;
    return verdict.is_refused ? "refused" : fresh_ ? letters_in(*fresh_) : "";
  }
  void commit(const MessageRef& message) {
    const TrackOperation track = PublishingIds::track_of(*message).value();
    tracking_.apply(track);
    ids_.committed(track);
  }

  StreamTracking tracking_;
  PublishingIds ids_{tracking_};
  MessageRef fresh_;
};

TEST_F(PublishingIdsTest, OnlyTheLastClaimOfThisLeaderMayPublish) {
  const auto run = [](std::uint64_t id, std::uint64_t claim) {
    return run_of_letters("a", {.publisher = StreamRun::Publisher{"p", id, {}, claim}});
  };
  ids_.claim("p", 7);
  ids_.claim("p", 3);
  EXPECT_EQ(judge(run(9, 7)), "refused");
  EXPECT_EQ(judge(run(1, 3)), "a");
  ids_.forget();
  EXPECT_EQ(judge(run(2, 3)), "refused");
}

TEST_F(PublishingIdsTest, RunsWithoutANameAreNeverDuplicates) {
  for (int times = 0; times != 2; ++times) EXPECT_EQ(judge(run_of_letters("a")), "a");
  EXPECT_FALSE(PublishingIds::track_of(*fresh_));
}

TEST_F(PublishingIdsTest, AnIdCountsFromWhenItIsTaken) {
  EXPECT_EQ(judge(named_run("a", 0)), "a");
  EXPECT_EQ(judge(named_run("a", 0)), "");
  EXPECT_EQ(judge(named_run("a", 0, {}, "other")), "a");
  EXPECT_EQ(judge(named_run("z", UINT64_MAX)), "z");
  EXPECT_EQ(judge(named_run("b", 1)), "");
}

TEST_F(PublishingIdsTest, ARunLosesTheEntriesThatTheStreamHas) {
  judge(named_run("ab", 1));
  const std::string two = batch_entry(2, plain_entry("x") + plain_entry("y"));
  judge(run_of_entries(two + plain_entry("b") + two + plain_entry("d"),
                       {.continues = true, .publisher = StreamRun::Publisher{"p", 1}}));
  EXPECT_EQ(fresh_->body(), two + plain_entry("d"));
  const StreamRun rest = StreamRun::of(*fresh_).value();
  EXPECT_EQ(rest.messages, 3U);
  EXPECT_EQ(rest.last_id(), 4U);
  EXPECT_EQ(rest.publisher->previous_id, 2U);
  EXPECT_FALSE(rest.continues);
}

TEST_F(PublishingIdsTest, ARunIsRefusedUntilItsPredecessorHasCome) {
  EXPECT_EQ(judge(named_run("b", 1, 0)), "refused");
  EXPECT_EQ(judge(named_run("a", 0)), "a");
  EXPECT_EQ(judge(named_run("c", 2, 1)), "refused");
  EXPECT_EQ(judge(named_run("b", 1, 0)), "b");
}

TEST_F(PublishingIdsTest, OnlyCommittedIdsOutlastTheLeadership) {
  judge(named_run("a", 1));
  judge(named_run("b", 2));
  commit(named_run("a", 1));
  EXPECT_EQ(judge(named_run("b", 2)), "");
  ids_.forget();
  EXPECT_EQ(judge(named_run("ab", 1)), "b");
}

}  // namespace
}  // namespace coney::test
