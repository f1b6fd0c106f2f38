// A stream with random runs: browsing it, and crashing it after failed writes.

#include <deque>
#include <random>

#include "persistence/recovery/recovery.h"
#include "tests/support/seed.h"
#include "tests/unit/broker/queue/stream/lone_stream.h"
#include "tests/unit/persistence/log/log_fixture.h"

namespace coney::test {
namespace {

// The offsets that a walk shows. Each body begins with its offset.
std::vector<QueuePosition> browse_all(Queue& queue, BrowseCall call) {
  std::vector<QueuePosition> offsets;
  do {
    BrowseSlice slice;
    queue.browse(call, [&slice](BrowseSlice given) { slice = std::move(given); });
    EXPECT_LE(slice.messages.size(), call.most);
    std::uint64_t unreadable = 0;
    if (slice.chunk) slice.messages = messages_of(*slice.chunk, unreadable);
    if (slice.chunk && call.backward) std::ranges::reverse(slice.messages);
    for (const BrowsedMessage& each : slice.messages) {
      EXPECT_TRUE(each.message->body().starts_with(std::to_string(each.place.position) + " "));
      offsets.push_back(each.place.position);
    }
    call.from = slice.next;
  } while (call.from);
  return offsets;
}

TEST(StreamRunsModel, BrowsingShowsEachMessageOnceFromAnywhere) {
  std::mt19937_64 random(seed_of_this_run());
  LoneStream stream(16'384);
  QueuePosition end = 0;
  const auto next_body = [&] {
    return std::to_string(end++) + std::string(random() % 900 + 1, ' ');
  };
  while (end < 200) {
    std::string entries;
    const auto count = static_cast<std::uint16_t>(random() % 3 == 0 ? 0 : random() % 12 + 1);
    for (int n = 0; n != count; ++n) entries += plain_entry(next_body());
    if (random() % 2 == 0) entries = batch_entry(count, entries);
    stream.publish(count == 0 ? queue_message(next_body()) : run_of_entries(entries));
    stream.write();
  }
  stream.publish(run_of_letters("not committed"));
  for (int walk = 0; walk != 100; ++walk) {
    BrowseCall call{.backward = random() % 2 == 0,
                    .most = static_cast<std::uint32_t>(random() % 30 + 1)};
    if (walk % 10 != 0) call.from = MessagePlace{0, random() % (end + 20)};
    const QueuePosition from = call.from ? call.from->position : call.backward ? end : 0;
    std::vector<QueuePosition> wanted;
    for (QueuePosition offset = 0; offset != end; ++offset) {
      if ((offset < from) == call.backward) wanted.push_back(offset);
    }
    if (call.backward) std::ranges::reverse(wanted);
    ASSERT_EQ(browse_all(stream.queue, call), wanted) << "from " << from << ", most " << call.most;
  }
}

TEST(StreamRunsModel, ASliceEndsWithinALargeRun) {
  LoneStream stream;
  std::string entries;
  for (int n = 0; n != 5; ++n) entries += plain_entry(std::string(400'000, 'x'));
  stream.publish(run_of_entries(batch_entry(5, entries)));
  stream.write();
  BrowseSlice slice;
  stream.queue.browse({}, [&slice](BrowseSlice given) { slice = std::move(given); });
  EXPECT_EQ(slice.messages.size(), 3U);
  EXPECT_EQ(slice.next, (MessagePlace{0, 3}));
}

// A named publisher sends the ids 1, 2, 3 ... as bodies, and repeats what was not confirmed.
class CrashingStream {
 public:
  explicit CrashingStream(std::uint64_t seed) : random_(seed) {
    EXPECT_TRUE(writer_.begin_file({}));
  }

  void step() {
    const std::uint64_t choice = random_() % 20;
    if (choice < 8) return publish();
    if (choice < 14) return submit(random_() % 4 != 0);
    if (choice < 18) return answer();
    // A queue asks the log for one answer in a turn.
    submit(true);
    if (choice == 19) return crash();
    stream_->queue.retry_disk();
    submit(random_() % 4 != 0);
  }

  void check() {
    crash();
    std::string stored, wanted;
    for (const StreamMessage& each : stream_->entries()) stored += letters_in(*each.message);
    const auto id = call_stream(stream_->queue, QueryTracked{Tracked::kPublishingId, "p"});
    const std::uint64_t last = id->value().stream->value.value_or(0);
    for (std::uint64_t each = 1; each <= last; ++each) wanted += std::to_string(each) + " ";
    EXPECT_EQ(stored, wanted);
    EXPECT_GE(last, confirmed_);
  }

 private:
  void publish() {
    const StreamRun run{.publisher = StreamRun::Publisher{"p", next_, previous_}};
    std::string entries;
    for (std::uint64_t count = random_() % 3 + 1; count != 0; --count)
      entries += plain_entry(std::to_string(next_++) + " ");
    previous_ = next_ - 1;
    last_ids_.push_back(next_ - 1);
    const PublishOutcome outcome = stream_->publish(run_of_entries(entries, run));
    EXPECT_NE(outcome, PublishOutcome::kRefused);
    if (outcome == PublishOutcome::kTaken) confirmed_ = next_ - 1;
  }

  void submit(bool is_durable) {
    LogBatch& batch = stream_->journal.log();
    if (is_durable && !batch.empty()) {
      EXPECT_TRUE(write_batch(writer_, batch) && writer_.sync());
    }
    if (stream_->journal.submit()) answers_.push_back(is_durable);
  }

  void answer() {
    if (answers_.empty()) return;
    stream_->queue.logged(answers_.front());
    answers_.pop_front();
    for (const ConfirmMail& confirm : std::exchange(stream_->host.confirms, {}))
      confirmed_ = last_ids_.at(confirm.first.sequence - 1);
  }

  void crash() {
    const StoredQueueId known[] = {LoneStream::kStored};
    auto recovery =
        recover(disk_, DataDirectoryPaths("/data"), {known, StoredQueueId{8}}, nullptr, false);
    ASSERT_TRUE(recovery);
    std::vector<RecoveredLane> lanes;
    lanes.push_back({0, std::move(recovery->queues.at(LoneStream::kStored))});
    stream_.emplace().queue.restore(lanes, std::nullopt);
    answers_.clear();
    last_ids_.clear();
    next_ = confirmed_ + 1;
    previous_.reset();
    submit(true);
  }

  std::mt19937_64 random_;
  FaultFileSystem disk_;
  PlainSource source_{disk_, LogHistory{}};
  LogWriter writer_{source_, LogPosition{}};
  std::optional<LoneStream> stream_{std::in_place};
  std::deque<bool> answers_;             // Of the log, which the stream has not heard yet.
  std::vector<std::uint64_t> last_ids_;  // Of each publish since the last crash.
  std::uint64_t next_ = 1, confirmed_ = 0;
  std::optional<std::uint64_t> previous_;
};

TEST(StreamRunsModel, EachIdIsStoredOnceWhateverWritesFailBeforeACrash) {
  for (std::uint64_t round = 0; round != 30 && !HasFailure(); ++round) {
    SCOPED_TRACE(round);
    CrashingStream stream(seed_of_this_run() * 1000 + round);
    for (int step = 0; step != 80; ++step) stream.step();
    stream.check();
  }
}

}  // namespace
}  // namespace coney::test
