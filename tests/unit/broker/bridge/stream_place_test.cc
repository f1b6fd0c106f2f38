#include "broker/bridge/stream_place.h"

#include <gtest/gtest.h>

#include "broker/model/message/message_draft.h"

namespace coney {
namespace {

class StreamPlaceTest : public testing::Test {
 protected:
  using Verdict = StreamPlace::Verdict;

  // A shovel has forwarded the offsets 4 and 5, and has 6 on its way.
  void SetUp() override {
    plan_.kind = BridgeKind::kShovel;
    plan_.local_stream = StoredQueueId{1};
    define("src-uri", "amqp://");
    define("src-queue", "s");
    StreamPlace place = resumed();
    for (const std::int64_t offset : {4, 5, 6}) deliver(place, offset);
    place.note_arrived(2);
    plan_.stream_place = place.take_change({}, true).value_or("");
  }
  void define(const char* key, const char* value) {
    plan_.definition.set(key, amqp::Value::text(value));
  }
  StreamPlace resumed() const { return {plan_, 1000}; }
  Verdict deliver(StreamPlace& place, std::int64_t offset, const char* content = "same") {
    MessageDraft draft;
    draft.headers.set("content", amqp::Value::text(content));
    draft.headers.set("x-stream-offset", amqp::Value::int64(offset));
    return place.take(++tag_, *draft.finish(), plan_.local_stream);
  }

  BridgePlan plan_;
  DeliveryTag tag_ = 0;
};

TEST_F(StreamPlaceTest, ResumesWithTheLastArrivedMessageAndDoesNotRepeatIt) {
  StreamPlace place = resumed();
  EXPECT_EQ(place.start(), amqp::Value::int64(5));
  EXPECT_EQ(deliver(place, 5), Verdict::kHasArrived);
  EXPECT_EQ(deliver(place, 6), Verdict::kForward);
}

TEST_F(StreamPlaceTest, ReadsFromTheBeginningIfTheOffsetHasAnotherMessage) {
  StreamPlace place = resumed();
  EXPECT_EQ(deliver(place, 5, "other"), Verdict::kIsOfOtherHistory);
  EXPECT_EQ(place.start(), amqp::Value::text("first"));
}

TEST_F(StreamPlaceTest, AnEqualMessageDoesNotHideThatTheStreamWasReplaced) {
  plan_.local_stream = StoredQueueId{2};
  StreamPlace place = resumed();
  EXPECT_EQ(deliver(place, 5), Verdict::kIsOfOtherHistory);
}

TEST_F(StreamPlaceTest, KnowsItsStreamAlsoThroughASocket) {
  plan_.local_stream = {};
  StreamPlace place = resumed();
  EXPECT_EQ(deliver(place, 5), Verdict::kHasArrived);
}

TEST_F(StreamPlaceTest, GoesOnIfRetentionHasDeletedThePlace) {
  StreamPlace place = resumed();
  EXPECT_EQ(deliver(place, 9), Verdict::kForward);
}

TEST_F(StreamPlaceTest, ReadsFromTheBeginningIfTheLastMessageNeverComes) {
  StreamPlace place = resumed();
  EXPECT_FALSE(place.has_waited_in_vain({}));
  EXPECT_TRUE(place.has_waited_in_vain(StreamPlace::Time(std::chrono::minutes(1))));
  EXPECT_EQ(place.start(), amqp::Value::text("first"));
}

TEST_F(StreamPlaceTest, ThePlaceOutlivesAnotherHostAndDestinationButNotAnotherSource) {
  define("src-uri", "amqp://localhost");
  define("dest-queue", "other");
  EXPECT_EQ(resumed().start(), amqp::Value::int64(5));
  define("src-queue", "other");
  EXPECT_EQ(resumed().start(), std::nullopt);
}

}  // namespace
}  // namespace coney
