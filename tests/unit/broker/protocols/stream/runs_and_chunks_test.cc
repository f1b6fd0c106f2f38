#include <gmock/gmock.h>
#include <zlib.h>

#include <deque>

#include "broker/config/protocol_config.h"
#include "broker/protocols/stream/chunk_queue.h"
#include "broker/protocols/stream/run_builder.h"

namespace coney::stream_protocol {
namespace {

using testing::ElementsAre;
using testing::Pair;

class StreamRunBuilder : public testing::Test {
 protected:
  PublishedEntry entry(std::uint64_t id, std::size_t size = 1, std::string_view filter = "") {
    append_message(kept_.emplace_back(), std::string(size, 'm'));
    return last_entry(id, filter);
  }
  PublishedEntry batch(std::uint64_t id, std::uint16_t messages, std::uint32_t unpacked) {
    append_batch(kept_.emplace_back(), Compression::kGzip, messages, unpacked, "packed");
    return last_entry(id, "");
  }

  std::deque<std::string> kept_;

 private:
  PublishedEntry last_entry(std::uint64_t id, std::string_view filter) {
    std::string_view bytes = kept_.back();
    return {id, filter, take_entry(bytes).value_or(Entry{})};
  }
};

TEST_F(StreamRunBuilder, JoinsEntriesAndMarksLaterRunsAsContinuing) {
  RunBuilder builder("writer");
  builder.add(entry(7, 1, "red"));
  builder.add(entry(8, 2, "red"));
  const RunBuilder::Run first = builder.finish(3);
  EXPECT_EQ(first.message->body(), kept_[0] + kept_[1]);
  EXPECT_THAT(first.ids, ElementsAre(7, 8));
  const StreamRun run = StreamRun::of(*first.message).value_or(StreamRun{});
  EXPECT_TRUE(!run.continues && run.filter_value == "red" && run.messages == 2);
  EXPECT_TRUE(run.publisher && run.publisher->first_id == 7 && run.publisher->previous_id == 3U);

  builder.add(batch(9, 5, 100));
  const RunBuilder::Run second = builder.finish(8);
  const StreamRun later = StreamRun::of(*second.message).value_or(StreamRun{});
  EXPECT_TRUE(later.continues && !later.filter_value && later.messages == 5 && later.entries == 1);
}

TEST_F(StreamRunBuilder, NeedsConsecutiveIdsOnlyWithAName) {
  RunBuilder named("writer"), unnamed("");
  named.add(entry(UINT64_MAX - 1));
  unnamed.add(entry(5));
  EXPECT_TRUE(unnamed.takes(entry(5)));
  EXPECT_FALSE(unnamed.takes(entry(6, 1, "red")));
  EXPECT_FALSE(named.takes(entry(UINT64_MAX - 1)));
  ASSERT_TRUE(named.takes(entry(UINT64_MAX)));
  named.add(entry(UINT64_MAX));
  EXPECT_FALSE(named.takes(entry(0)));
}

TEST_F(StreamRunBuilder, KeepsARunSmallBothPackedAndUnpacked) {
  RunBuilder builder("");
  EXPECT_TRUE(builder.takes(entry(0, 2 * StreamRun::kMostBytes)));
  builder.add(entry(0, 96));
  EXPECT_TRUE(builder.takes(entry(1, StreamRun::kMostBytes - 104)));
  EXPECT_FALSE(builder.takes(entry(1, StreamRun::kMostBytes - 103)));
  EXPECT_FALSE(builder.takes(batch(1, 1, StreamRun::kMostBytes)));
}

class StreamChunks : public testing::Test {
 protected:
  // Its entries take 100 bytes each.
  void add_run(QueuePosition first, std::uint16_t entries, bool continues = false) {
    std::string body;
    for (int n = 0; n != entries; ++n) append_message(body, std::string(96, 'm'));
    const StreamMessage run{first + entries - 1, 1,
                            StreamRun{entries, entries, continues}.with_body(body), entries - 1U};
    chunks_.add({&run, 1});
  }
  void add_message(QueuePosition offset, std::uint64_t time) {
    const std::string header = std::string("\0\x3c\0\0\0\0\0\0\0\0\0\4\0\0", 14);
    MessageBuilder builder("", "key", header, 4, true);
    builder.append("body");
    const StreamMessage message{offset, time, builder.finish()};
    chunks_.add({&message, 1});
  }
  // Returns the first offset and the number of messages of each chunk.
  std::vector<std::pair<std::uint64_t, std::uint32_t>> cut(std::size_t limit = 1 << 20,
                                                           QueuePosition last_run = 1000) {
    std::vector<std::pair<std::uint64_t, std::uint32_t>> chunks;
    while (!chunks_.empty()) {
      OutputBuffer output;
      const DeliverHead head = chunks_.write(output, {0, 2, limit, last_run}, sections_);
      check(output, head, limit);
      chunks.emplace_back(head.first_offset, head.messages);
    }
    EXPECT_EQ(chunks_.bytes(), 0U);
    return chunks;
  }

 private:
  static void check(const OutputBuffer& output, const DeliverHead& head, std::size_t limit) {
    std::string bytes;
    iovec pieces[16];
    for (const iovec& piece : std::span(pieces, output.gather(pieces, std::size(pieces))))
      bytes.append(static_cast<const char*>(piece.iov_base), piece.iov_len);
    EXPECT_TRUE(bytes.size() <= limit || head.entries == 1);
    Deliver read = decode_deliver(read_frame(bytes, UINT32_MAX).frame).value_or(Deliver{});
    EXPECT_EQ(read.head, head);
    EXPECT_EQ(head.crc, crc32_z(0, reinterpret_cast<const Bytef*>(read.entries.data()), head.size));
    for (int n = 0; n != head.entries; ++n) ASSERT_TRUE(take_entry(read.entries));
    EXPECT_TRUE(read.entries.empty());
  }

  ChunkQueue chunks_;
  DeliveredSections sections_{Amqp10Config{}};
};

TEST_F(StreamChunks, JoinOnlyAdjacentRunsThatContinue) {
  add_run(0, 200);
  add_run(200, 3, true);
  add_run(203, 1);
  add_run(210, 1, true);
  EXPECT_THAT(cut(), ElementsAre(Pair(0, 203), Pair(203, 1), Pair(210, 1)));
}

TEST_F(StreamChunks, BeginAtTheLastRun) {
  add_run(0, 2);
  add_run(2, 2, true);
  EXPECT_THAT(cut(1 << 20, 2), ElementsAre(Pair(0, 2), Pair(2, 2)));
}

TEST_F(StreamChunks, SplitARunThatExceedsTheFrame) {
  add_run(0, 5);
  add_run(5, 2, true);
  EXPECT_THAT(cut(DeliverHead::kLargestSize + 200),
              ElementsAre(Pair(0, 2), Pair(2, 2), Pair(4, 1), Pair(5, 2)));
  add_run(7, 2);
  EXPECT_THAT(cut(10), ElementsAre(Pair(7, 1), Pair(8, 1)));
}

TEST_F(StreamChunks, JoinOtherMessagesOfOneMillisecond) {
  add_message(0, 1);
  add_message(1, 1);
  add_run(2, 1, true);
  add_message(3, 1);
  add_message(4, 2);
  EXPECT_THAT(cut(), ElementsAre(Pair(0, 2), Pair(2, 1), Pair(3, 1), Pair(4, 1)));
}

}  // namespace
}  // namespace coney::stream_protocol
