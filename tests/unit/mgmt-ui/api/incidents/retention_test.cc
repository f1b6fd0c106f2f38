// The rule for consumers that retention threatens, on a model of a stream whose clock the test
// turns.

#include <gmock/gmock.h>

#include <deque>

#include "mgmt-ui/features/findings/of_streams.h"
#include "mgmt-ui/features/findings/stream_memory.h"

namespace coney::management::findings {
namespace {

using testing::HasSubstr;
using testing::IsEmpty;

// Messages have 1 KiB, and a segment has 100 of them.
class Retention : public testing::Test {
 protected:
  static constexpr std::uint64_t kSegment = 100;
  static constexpr int kAnHour = 3600;

  struct Reader {
    StreamSubscriptionState state;
    std::uint64_t per_second = 0;
  };

  void keep_messages(double amount) { max_bytes_ = RetentionLimit{amount * 1024}; }
  void keep_seconds(double seconds) { max_age_ = RetentionLimit{seconds * 1000}; }
  std::uint64_t end() const { return times_.size(); }

  Reader& subscribe(const std::string& name, std::uint64_t next, std::uint64_t per_second) {
    const auto number = static_cast<std::uint32_t>(readers_.size());
    Reader& reader = readers_.emplace_back(Reader{{.consumer = number, .next = next}, per_second});
    if (!name.empty()) reader.state.properties.emplace_back("name", name);
    return reader;
  }

  void run(int seconds, std::uint64_t published_per_second) {
    for (int second = 0; second != seconds; ++second) {
      now_ += 1000;
      times_.insert(times_.end(), published_per_second, static_cast<double>(now_));
      while (first_ + kSegment < end() && is_first_segment_due()) first_ += kSegment;
      for (Reader& reader : readers_) read(reader);
      if (remembers_first_offsets_) memory_.note_first_offset(now_, first_);
      if (now_ % 2000 != 0) continue;
      for (const Reader& reader : readers_)
        memory_.note({now_, first_, end(), (end() - first_) * 1024}, {}, "shop", reader.state);
      memory_.end_round(now_);
    }
  }

  void expect_nothing_during(int seconds, std::uint64_t published_per_second) {
    for (int second = 0; second != seconds; ++second) {
      run(1, published_per_second);
      ASSERT_EQ(titles(), "") << "after " << second << " seconds";
    }
  }

  Findings found() const {
    const std::uint64_t held = end() - first_;
    const auto recent = times_.end() - std::ranges::upper_bound(times_, double(now_ - 60'000));
    WatchedStream stream{.vhost = "/",
                         .name = "orders",
                         .now = static_cast<double>(now_),
                         .max_age = max_age_,
                         .max_bytes = max_bytes_,
                         .first = first_,
                         .end = end(),
                         .bytes = static_cast<double>(held * 1024),
                         .segments = held / kSegment,
                         .publish_rate = static_cast<double>(recent) / 60,
                         .offsets = offsets_};
    memory_.recall(now_, stream);
    const std::vector<std::uint64_t> dated = offsets_to_date(stream);
    EXPECT_LE(dated.size(), 8U);
    for (const std::uint64_t offset : dated) stream.arrivals[offset] = times_.at(offset);
    Findings all;
    check_retention(stream, all);
    return all;
  }

  std::string titles() const {
    std::vector<std::string> all;
    for (const Finding& finding : found()) all.push_back(finding.title);
    return joined(all, "; ");
  }

  std::optional<RetentionLimit> max_age_, max_bytes_;
  std::vector<TrackedValue> offsets_;
  std::deque<Reader> readers_;
  StreamMemory memory_;
  std::uint64_t first_ = 0;
  bool remembers_first_offsets_ = true;

 private:
  bool is_first_segment_due() const {
    return (max_bytes_ && static_cast<double>((end() - first_) * 1024) > max_bytes_->value) ||
           (max_age_ && times_[first_ + kSegment - 1] + max_age_->value < double(now_));
  }
  void read(Reader& reader) const {
    if (reader.per_second == 0) return;
    const std::uint64_t from = std::max(reader.state.next, first_);
    reader.state.next = std::min(from + reader.per_second, end());
    reader.state.consumed += reader.state.next - from;
  }

  std::uint64_t now_ = 1'700'000'000'000;
  std::vector<double> times_;
};

TEST_F(Retention, AnAbsentConsumerIsWarnedOfMaxAgeWithTheTimeLeft) {
  keep_seconds(kAnHour);
  offsets_ = {{"billing", 9}};
  run(2000, 10);
  EXPECT_EQ(titles(), "");
  run(1002, 10);
  ASSERT_EQ(titles(), "The consumer billing is about to lose messages of orders (/)");
  const Finding finding = found()[0];
  EXPECT_EQ(finding.reason,
            "The consumer billing is not running, and is 30,010 messages behind. Its oldest unread "
            "message is 50m old, and max-age is 1h. Retention can overtake it in about 10m.");
  EXPECT_THAT(finding.fix, HasSubstr("raise max-age in the stream's policy"));
  EXPECT_TRUE(finding.is_critical());
}

TEST_F(Retention, AnAbsentConsumerIsWarnedOfMaxLengthBytesWithTheTimeLeft) {
  keep_messages(10'000);
  max_bytes_->is_argument = true;
  offsets_ = {{"billing", 0}};
  run(400, 10);
  EXPECT_EQ(titles(), "");
  run(400, 10);
  EXPECT_THAT(found().at(0).reason, HasSubstr("retention overtakes it in about 3m 20s."));
  EXPECT_THAT(found().at(0).fix, HasSubstr("No policy can raise max-length-bytes"));
}

TEST_F(Retention, WithoutPublishersNoTimeIsNamedAndTheWarningEndsAfterADay) {
  keep_messages(1000);
  offsets_ = {{"billing", 0}};
  run(9, 100);
  run(120, 0);
  EXPECT_THAT(found().at(0).reason, HasSubstr("Further messages will displace them."));
  EXPECT_FALSE(found().at(0).is_critical());
  run(24 * kAnHour, 0);
  EXPECT_EQ(titles(), "");
}

TEST_F(Retention, ALossIsCriticalThenAWarningAndThenNoNews) {
  keep_messages(1000);
  offsets_ = {{"billing", 49}};
  run(1300, 1);
  ASSERT_EQ(titles(), "The consumer billing has lost messages of orders (/)");
  EXPECT_THAT(found()[0].reason, HasSubstr("has deleted 250 messages that it had not read."));
  EXPECT_TRUE(found()[0].is_critical());
  run(2 * kAnHour, 1);
  EXPECT_FALSE(found().at(0).is_critical());
  run(23 * kAnHour, 1);
  EXPECT_EQ(titles(), "");
}

TEST_F(Retention, ARestartedNodeEstimatesHowLongAgoALossBegan) {
  remembers_first_offsets_ = false;
  keep_seconds(600);
  offsets_ = {{"billing", 0}};
  run(1200, 1);
  EXPECT_TRUE(found().at(0).is_critical());
  run(2 * kAnHour, 1);
  EXPECT_THAT(found().at(0).reason, HasSubstr("the first about 2h"));
  run(23 * kAnHour, 1);
  EXPECT_EQ(titles(), "");
}

TEST_F(Retention, ABurstThatReplacesTheStreamManyTimesIsARecentLoss) {
  keep_messages(200);
  offsets_ = {{"billing", 0}};
  run(2, 50'000);
  run(60, 0);
  EXPECT_TRUE(found().at(0).is_critical());
}

TEST_F(Retention, WhatRetentionWillNotDeleteRaisesNothing) {
  offsets_ = {{"billing", 0}, {"ahead", UINT64_MAX}};
  subscribe("stuck", 0, 0);
  expect_nothing_during(90, 1);  // There is no limit.
  keep_seconds(60);
  expect_nothing_during(300, 0);  // No segment is full.
  run(1, 10);
  run(80, 0);
  expect_nothing_during(10, 0);  // The last segment stays.
}

TEST_F(Retention, AConsumerThatKeepsUpRaisesNothingThoughItsStoredOffsetTrails) {
  keep_messages(300);
  keep_seconds(5);
  offsets_ = {{"billing", 0}};
  subscribe("billing", 1, 1000);
  expect_nothing_during(200, 100);
}

TEST_F(Retention, ANamelessSubscriptionAccountsForOneStoredOffset) {
  keep_messages(1000);
  subscribe("", 1, 1000);
  run(2, 100);
  offsets_ = {{"billing", 20}};
  expect_nothing_during(60, 100);
  offsets_.push_back({"audit", 10});
  EXPECT_EQ(titles(), "The consumer audit has lost messages of orders (/)");
}

TEST_F(Retention, ANamelessSubscriptionDoesNotHideANamedConsumerThatHasLeft) {
  keep_messages(1000);
  subscribe("", 0, 1000);
  subscribe("billing", 0, 1000);
  run(30, 100);
  offsets_ = {{"billing", 10}};
  readers_.pop_back();
  expect_nothing_during(8, 100);  // It may be reconnecting.
  run(4, 100);
  EXPECT_EQ(titles(), "The consumer billing has lost messages of orders (/)");
}

TEST_F(Retention, AConsumerThatBeginsAtFirstAndCatchesUpRaisesNothing) {
  keep_messages(60'000);
  keep_seconds(600);
  run(1000, 100);
  subscribe("fast", first_, 1000);
  subscribe("steady", first_, 120);
  expect_nothing_during(600, 100);
}

TEST_F(Retention, AConsumerThatCatchesUpWithASilentStreamRaisesNothing) {
  keep_messages(10'000);
  run(200, 100);
  subscribe("replay", first_, 5);
  expect_nothing_during(300, 0);
}

TEST_F(Retention, StandbyAndFilteringConsumersRaiseNothing) {
  keep_messages(1000);
  offsets_ = {{"group", 0}, {"red", 0}};
  subscribe("group", 0, 0).state.activity = StreamActivity::kWaiting;
  subscribe("red", 0, 0).state.properties.emplace_back("filter.0", "red");
  run(2, 0);
  expect_nothing_during(100, 100);
  readers_.pop_back();
  expect_nothing_during(100, 100);
}

TEST_F(Retention, TakingOverInAGroupIsNoLoss) {
  keep_messages(1000);
  Reader& reader = subscribe("group", 0, 1000);
  run(20, 100);
  reader.per_second = 0;
  reader.state.activity = StreamActivity::kWaiting;
  run(60, 100);
  reader.per_second = 1000;
  reader.state.activity = StreamActivity::kSingleActive;
  reader.state.next = end();
  expect_nothing_during(60, 100);
}

TEST_F(Retention, ASlowSubscriptionIsWarnedByItsOwnPaceAndThenLoses) {
  keep_messages(10'000);
  Reader& reader = subscribe("", 0, 50);
  expect_nothing_during(90, 100);
  run(70, 100);
  ASSERT_EQ(titles(), "Subscription 0 of shop is about to lose messages of orders (/)");
  EXPECT_THAT(found()[0].reason, HasSubstr("reads 50/s while 100/s arrive"));
  EXPECT_THAT(found()[0].reason, HasSubstr("in about 40s"));
  run(60, 100);
  reader.per_second = 10'000;
  run(10, 100);
  const std::string lost = count(static_cast<double>(end() - reader.state.consumed));
  EXPECT_THAT(found().at(0).reason, HasSubstr("has caught up. Retention has deleted " + lost));
}

TEST_F(Retention, ASlowSubscriptionGetsMoreTimeBeforeMaxAgeThanOneThatStands) {
  keep_seconds(1000);
  subscribe("half", 0, 5);
  run(1600, 10);
  EXPECT_THAT(found().at(0).reason, HasSubstr("is 13m 19s old"));
  EXPECT_THAT(found().at(0).reason, HasSubstr("in about 6m 4"));
}

TEST_F(Retention, AStuckSubscriptionIsWarnedAndThenLoses) {
  keep_seconds(100);
  Reader& reader = subscribe("stuck", 0, 100);
  run(10, 100);
  reader.per_second = 0;
  run(90, 100);
  EXPECT_THAT(found().at(0).reason, HasSubstr("has read nothing for 1m 30s"));
  EXPECT_EQ(found().at(0).kind, "retention_near");
  run(16, 100);
  ASSERT_GT(first_, reader.state.next);
  EXPECT_EQ(found().at(0).kind, "retention_near");  // Its connection has read ahead.
  run(14, 100);
  EXPECT_EQ(titles(), "The consumer stuck has lost messages of orders (/)");
}

TEST_F(Retention, ManyConsumersAreOneFindingOfEachKindAboutTheWorst) {
  keep_messages(1000);
  for (std::uint64_t n = 0; n != 20; ++n) offsets_.push_back({"c" + std::to_string(n), 490 + n});
  run(150, 10);
  const Findings all = found();
  ASSERT_EQ(all.size(), 2U);
  EXPECT_EQ(all[1].title, "The consumer c9 is about to lose messages of orders (/)");
  ASSERT_EQ(all[1].details.size(), 6U);
  EXPECT_EQ(all[1].details.back(), "5 more consumers are affected.");
  const Finding hidden = without_consumer_names(all[1]);
  EXPECT_EQ(hidden.title, "A consumer is about to lose messages of orders (/)");
  EXPECT_THAT(hidden.reason, testing::Not(HasSubstr("c9")));
  EXPECT_THAT(hidden.details, IsEmpty());
}

TEST(SubscriptionProgress, AReportThatIsOlderThanTheStreamsIsNoLoss) {
  SubscriptionProgress progress({});
  for (std::uint64_t n = 1; n != 50; ++n) {
    const std::uint64_t end = n * 2000;
    progress.note({n * 2000, end - 1000, end - 1000, end - 100, end});
    EXPECT_EQ(progress.progress().lost, 0U);
    EXPECT_TRUE(progress.progress().keeps_up);
  }
}

TEST(SubscriptionProgress, DeletedMessagesThatTheConnectionHasReadAheadAreNoLoss) {
  SubscriptionProgress progress({0, 100, 100, 0, 9000, 500});
  for (std::uint64_t n = 1; n != 20; ++n) progress.note({n * 2000, 100, 100, 400, 9000, 500});
  EXPECT_EQ(progress.progress().lost, 0U);
  progress.note({40'000, 900, 900, 400, 9000, 500});
  EXPECT_EQ(progress.progress().lost, 0U);
}

TEST(SubscriptionProgress, OneThatHasNotFoundItsPlaceHasLostNothing) {
  SubscriptionProgress progress({0, 0, 0, 500, 900});
  for (std::uint64_t n = 1; n != 20; ++n) progress.note({n * 2000, 0, 0, 500, 900});
  progress.note({40'000, 900, 10, 500, 900});
  EXPECT_EQ(progress.progress().lost, 0U);
}

}  // namespace
}  // namespace coney::management::findings
