// Runs and reads in a StreamCore.

#include <gtest/gtest.h>

#include "tests/unit/broker/queue/stream/sample_runs.h"
#include "tests/unit/broker/queue/stream/stream_fixture.h"

namespace coney::test {
namespace {

class StreamReads : public testing::Test, public StreamFixture {
 protected:
  using Kind = StreamStart::Kind;

  StreamPagePtr unpack(const StreamMessage& run) override {
    ++unpacked_;
    auto page = std::make_shared<StreamPage>();
    for (const char letter : letters_in(*run.message))
      page->messages.push_back(
          {run.first() + page->messages.size(), run.time, stream_message({letter})});
    return page;
  }
  bool may_scan() override { return may_scan_; }

  void append_run(std::string_view letters, std::optional<std::string_view> filter = {}) {
    core.append(run_of_letters(letters, {.filter_value = filter}), now,
                static_cast<std::uint32_t>(letters.size() - 1));
  }
  void publish_run(std::string_view letters, std::optional<std::string_view> filter = {}) {
    append_run(letters, filter);
    core.commit(core.end());
  }
  void begin_read(QueuePosition from, std::uint32_t most_bytes = 1 << 20,
                  StreamFilter filter = {}) {
    core.read(++read_, {{Kind::kOffset, from}, std::move(filter)}, most_bytes, now);
  }
  bool is_due() { return core.take_due_reads() == std::vector{read_}; }
  // The entries, and where reading goes on.
  std::string end_read() {
    const StreamAnswer answer = core.end_read(read_).value();
    return shown_entries(answer.entries) + " >" + std::to_string(answer.next);
  }
  QueuePosition start_of(StreamStart start) {
    core.read(++read_, {start, {}}, 0, now);
    EXPECT_TRUE(is_due());
    return core.end_read(read_).value().next;
  }

  // A lost file had the runs "abcde" and "fg". Its placeholders have two offsets each.
  void restore_placeholders() {
    for (const QueuePosition first : {0, 2, 4}) core.restore_chunk({first, first + 1}, 2, 0);
    core.restore_chunk({6, 6}, 1, 0);
    core.restored(7);
  }
  void repair(ChunkNumber number, std::string_view letters, QueuePosition first) {
    const auto count = static_cast<std::uint32_t>(letters.size());
    const StreamMessage run{first + count - 1, now, run_of_letters(letters), count - 1};
    pages[number] = std::make_shared<StreamPage>(StreamPage{{run}});
    core.set_repaired(number, {first, run.offset}, count);
    arrive(number);
  }

  ReadNumber read_ = 0;
  int unpacked_ = 0;
  bool may_scan_ = true;
};

TEST_F(StreamReads, ARunOccupiesAnOffsetForEachMessage) {
  publish_run("abc");
  publish("d");
  const ChunkNumber number = seal();
  append_run("ef");
  EXPECT_EQ(core.count(), 6U);
  EXPECT_EQ(core.readable(), 4U);
  EXPECT_EQ(core.positions_of(number), (PositionRange{0, 3}));
  EXPECT_EQ(core.extent().end, 4U);
  EXPECT_EQ(core.extent().last_run, 3U);
  core.commit(core.end());
  EXPECT_EQ(core.extent().last_run, 4U);
  EXPECT_EQ(core.trim({.most_bytes = 1}, now).size(), 1U);
  EXPECT_EQ(core.count(), 2U);
  EXPECT_EQ(core.begin(), 4U);
}

TEST_F(StreamReads, FilterValuesCountTowardsTheSizeOfAChunk) {
  publish_run("a", std::string(20'000, 'f'));
  EXPECT_TRUE(core.tail_is_full(16'384));
}

TEST_F(StreamReads, AConsumerBeginsAndPausesInsideARun) {
  publish_run("abcd");
  publish("e");
  consume(1, {Kind::kOffset, 1}, 2);
  EXPECT_EQ(deliveries(), (Log{"1:b", "1:c"}));
  seal();
  publish_run("fg");
  core.credit(consumer_key(1), 2);
  core.credit(consumer_key(1), 2);
  EXPECT_EQ(deliveries(), (Log{"1:d", "1:e", "1:f", "1:g"}));
  EXPECT_EQ(offsets[1], (std::vector<QueuePosition>{1, 2, 3, 4, 5, 6}));
  EXPECT_EQ(unpacked_, 2);
}

TEST_F(StreamReads, AFilterChoosesWholeRunsWithoutUnpackingTheOthers) {
  publish_run("ab", "red");
  publish_run("cd", "blue");
  publish_run("e");
  consume(1, {Kind::kFirst}, 1, {{"blue"}});
  core.credit(consumer_key(1), 1);
  core.credit(consumer_key(1), 1);
  EXPECT_EQ(deliveries(), (Log{"1:c", "1:d"}));
  EXPECT_EQ(unpacked_, 1);
}

TEST_F(StreamReads, UnpackingWaitsWhenTheTurnHasDoneEnough) {
  publish("a");
  publish_run("bc");
  may_scan_ = false;
  consume(1, {Kind::kFirst});
  EXPECT_EQ(deliveries(), Log{"1:a"});
  may_scan_ = true;
  core.scan();
  EXPECT_EQ(deliveries(), (Log{"1:b", "1:c"}));
}

TEST_F(StreamReads, AReadGetsWholeRunsUntilItIsFull) {
  publish_run("abc");
  publish("d");
  seal();
  publish_run("ef");
  begin_read(1);
  EXPECT_TRUE(is_due());
  EXPECT_EQ(end_read(), "0:abc 3:d 4:ef >6");
  begin_read(2, 1);
  EXPECT_EQ(end_read(), "0:abc >3");
  EXPECT_EQ(unpacked_, 0);
}

TEST_F(StreamReads, AReadWaitsForACommitAndIsNoConsumer) {
  append_run("ab");
  begin_read(0);
  EXPECT_FALSE(is_due());
  EXPECT_EQ(core.consumer_count(), 0U);
  EXPECT_TRUE(core.consumers().empty() && core.subscriptions().empty());
  append_run("c");
  core.commit(2);
  EXPECT_TRUE(is_due());
  EXPECT_EQ(end_read(), "0:ab >2");
}

TEST_F(StreamReads, AReadWaitsForItsPageAndPassesOverALostOne) {
  publish_run("ab");
  const ChunkNumber lost = seal(false);
  publish_run("cd");
  const ChunkNumber late = seal(false);
  begin_read(0);
  core.page_lost(lost);
  EXPECT_FALSE(is_due());
  arrive(late);
  EXPECT_TRUE(is_due());
  EXPECT_EQ(end_read(), "2:cd >4");
}

TEST_F(StreamReads, AReadThatItsFilterLeavesEmptyTellsHowFarItHasCome) {
  publish_run("ab", "red");
  publish_run("c");
  begin_read(0, 1000, {{"blue"}});
  EXPECT_FALSE(is_due());
  EXPECT_EQ(end_read(), " >3");
  begin_read(0, 1000, {{"blue"}, true});
  EXPECT_EQ(end_read(), "2:c >3");
}

TEST_F(StreamReads, AStartIsTheFirstOffsetOfARunOrTheEnd) {
  EXPECT_EQ(start_of({Kind::kLast}), 0U);
  publish_run("abc");
  seal();
  now = 2000;
  publish_run("de");
  EXPECT_EQ(start_of({Kind::kFirst}), 0U);
  EXPECT_EQ(start_of({Kind::kLast}), 3U);
  EXPECT_EQ(start_of({Kind::kNext}), 5U);
  EXPECT_EQ(start_of({Kind::kOffset, 2}), 0U);
  EXPECT_EQ(start_of({Kind::kOffset, UINT64_MAX}), 5U);
  EXPECT_EQ(start_of({Kind::kTime, 1001}), 3U);
  EXPECT_EQ(start_of({Kind::kTime, 2001}), 5U);
}

TEST_F(StreamReads, AStartIsUnknownUntilItsPageHasCome) {
  publish_run("abc");
  seal(false);
  core.read(++read_, {{Kind::kLast}, {}}, 0, now);
  EXPECT_FALSE(is_due());
  EXPECT_FALSE(core.end_read(read_));
}

TEST_F(StreamReads, AConsumerGetsAllOfARunThatSpansSeveralPlaceholders) {
  restore_placeholders();
  consume(1, {Kind::kOffset, 1});
  core.page_lost(ChunkNumber{1});
  core.page_lost(ChunkNumber{2});
  repair(ChunkNumber{3}, "abcde", 0);
  repair(ChunkNumber{4}, "fg", 5);
  EXPECT_EQ(deliveries(), (Log{"1:b", "1:c", "1:d", "1:e", "1:f", "1:g"}));
  EXPECT_EQ(core.count(), 7U);
}

TEST_F(StreamReads, ARepairedRunIsFoundAtEachOfItsOffsets) {
  restore_placeholders();
  repair(ChunkNumber{3}, "abcde", 0);
  repair(ChunkNumber{4}, "fg", 5);
  EXPECT_EQ(core.count(), 7U);
  for (QueuePosition offset = 0; offset != 7; ++offset) {
    const ChunkNumber holder{offset < 5 ? 3U : 4U};
    EXPECT_EQ(core.chunk_at_or_behind(offset)->number, holder) << offset;
    EXPECT_EQ(core.chunk_before(offset + 1)->number, holder) << offset;
  }
  EXPECT_FALSE(core.chunk_before(0));
}

}  // namespace
}  // namespace coney::test
