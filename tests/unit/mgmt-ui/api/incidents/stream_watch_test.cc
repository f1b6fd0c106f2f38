// When streams are asked for their stored offsets, and who is shown the results.

#include "mgmt-ui/features/findings/stream_watch.h"

#include <gmock/gmock.h>

#include "mgmt-ui/base/body/row.h"
#include "mgmt-ui/views/stats/statistics.h"
#include "tests/unit/mgmt-ui/api/api_fixture.h"

namespace coney::management::findings {
namespace {

// Each stream holds the offsets 100 to 199, and retention has overtaken its consumer.
class StreamWatchTest : public ApiTest {
 protected:
  void declare(const std::string& name, bool has_retention = true) {
    QueueRecord record{.vhost = "/", .name = name};
    record.durable = true;
    record.type = "stream";
    record.arguments.set("x-queue-type", amqp::Value::text("stream"));
    if (has_retention) record.arguments.set("x-max-age", amqp::Value::text("1h"));
    execute_now(DeclareQueue{std::move(record), ShardId{0}, {}});
    const CatalogQueue& queue = *directory_.find_vhost("/")->find_queue(name);
    QueueUpdate update{queue.id, queue.record, {}, {}};
    update.gauges.first_offset = 100;
    update.gauges.next_offset = 200;
    statistics_.take(std::vector<StatsEvent>{update});
  }

  void pass_seconds(int seconds) {
    for (int n = 0; n != seconds; ++n) {
      time_ += 1000;
      watch_.tick();
    }
  }

  // Returns the field of each row, with spaces between them.
  static std::string fields(Row rows, std::string_view field) {
    std::vector<std::string> all;
    for (const Row& row : rows.items()) all.push_back(row[field].text());
    return joined(all);
  }
  std::string titles() { return fields(Row(body_of("/api/coney/findings"))["findings"], "title"); }

  const Statistics& statistics() const override { return statistics_; }
  StreamWatch* stream_watch() override { return &watch_; }
  bool has_stream_calls() const override { return has_stream_calls_; }
  void ask(QueueId, QueueCall call, ThenQueue then) override {
    const bool inspects = std::holds_alternative<InspectStream>(std::get<StreamCall>(call).what);
    ++(inspects ? inspections_ : datings_);
    if (is_silent_) return unanswered_.push_back(std::move(then));
    then({.stream = std::make_shared<StreamAnswer>(
              StreamAnswer{.extent = {100, 200},
                           .time = static_cast<std::uint64_t>(wall_milliseconds()),
                           .offsets = {{"billing", 9}}})});
  }

  Millisecond time_ = 1'000'000;
  Statistics statistics_{[this] { return time_; }, [] { return NodeSample{}; }};
  StreamWatch watch_{services(), directory_.catalog()};
  bool has_stream_calls_ = true, is_silent_ = false;
  std::size_t inspections_ = 0, datings_ = 0;
  std::vector<ThenQueue> unanswered_;
};

TEST_F(StreamWatchTest, AsksOnlyOnRequestAndOnlyStreamsNearTheirRetention) {
  declare("short");
  declare("endless", false);
  pass_seconds(120);
  EXPECT_EQ(inspections_, 0U);
  EXPECT_EQ(titles(), "The consumer billing has lost messages of short (/)");
  EXPECT_EQ(inspections_, 1U);
}

TEST_F(StreamWatchTest, AsksNothingWhileAnOlderNodeIsInTheCluster) {
  declare("short");
  has_stream_calls_ = false;
  EXPECT_EQ(titles(), "");
  EXPECT_EQ(fields(Row(body_of("/api/coney/streams")), "name"), "short");
  EXPECT_EQ(inspections_ + datings_, 0U);
}

TEST_F(StreamWatchTest, AsksManyStreamsLessOftenAndDatesAMessageOnce) {
  for (int n = 0; n != 300; ++n) declare("s" + std::to_string(n));
  const auto refresh = [this] { watch_.refresh(StreamWatch::Wanted::kNearRetention, [](bool) {}); };
  for (int second = 0; second != 6; ++second) {
    refresh();
    pass_seconds(1);
  }
  EXPECT_EQ(watch_.findings().size(), 300U);
  EXPECT_EQ(inspections_, 300U);
  refresh();
  EXPECT_EQ(inspections_, 600U);
  EXPECT_EQ(datings_, 600U);
}

TEST_F(StreamWatchTest, StreamsThatDoNotAnswerHoldUpOneRequestBriefly) {
  for (int n = 0; n != 20; ++n) declare("s" + std::to_string(n));
  is_silent_ = true;
  std::optional<bool> is_complete;
  const auto note = [&is_complete](bool value) { is_complete = value; };
  watch_.refresh(StreamWatch::Wanted::kAll, note);
  EXPECT_EQ(inspections_, StreamWatch::kMostLooks);
  pass_seconds(2);
  EXPECT_EQ(std::exchange(is_complete, std::nullopt), false);
  pass_seconds(2);
  for (const ThenQueue& then : unanswered_) then({.stream = std::make_shared<StreamAnswer>()});
  watch_.refresh(StreamWatch::Wanted::kAll, note);
  EXPECT_TRUE(is_complete.has_value());
  EXPECT_EQ(inspections_, 20U);
}

TEST_F(StreamWatchTest, AFindingEndsWithItsStream) {
  declare("short");
  ASSERT_NE(titles(), "");
  execute_now(DeleteQueue{.vhost = "/", .name = "short"});
  EXPECT_EQ(titles(), "");
}

TEST_F(StreamWatchTest, NamesOfConsumersNeedThePermissionToRead) {
  declare("short");
  add_user("ann", {"management"});
  as("ann");
  EXPECT_EQ(titles(), "");
  EXPECT_EQ(fields(Row(body_of("/api/coney/streams")), "name"), "");
  as_guest();
  put("/api/permissions/%2F/ann", R"({"configure":"","write":".*","read":"^other$"})");
  as("ann");
  EXPECT_EQ(titles(), "A consumer has lost messages of short (/)");
}

TEST_F(StreamWatchTest, TheListKeepsPartitionsTogetherAndShowsTheLag) {
  put("/api/exchanges/%2F/sales", R"({"type":"direct","durable":true})");
  for (const char* name : {"apac", "mail", "west", "tax"}) declare(name, false);
  for (const auto& [name, order] : {std::pair("west", "2"), std::pair("apac", "10")}) {
    post(std::string("/api/bindings/%2F/e/sales/q/") + name,
         std::string(R"({"arguments":{"x-stream-partition-order":)") + order + "}}");
  }
  const boost::json::value rows = body_of("/api/coney/streams/%2F?sort=name");
  EXPECT_EQ(fields(Row(rows), "name"), "mail west apac tax");
  EXPECT_EQ(fields(Row(rows), "super_stream"), "sales sales");
  EXPECT_EQ(Row(rows).items().at(0)["largest_lag"].number(), 100);
  EXPECT_EQ(fields(Row(body_of("/api/coney/streams?page=1&name=sales"))["items"], "name"),
            "apac west");
}

}  // namespace
}  // namespace coney::management::findings
