#include <gmock/gmock.h>

#include <fstream>

#include "mgmt-ui/features/findings/of_queues.h"
#include "tests/support/source_path.h"

namespace coney::management::findings {
namespace {

using boost::json::parse;
using testing::HasSubstr;

template <typename View>
View parsed_view(const char* text) {
  return read_fields<View>(Row(parse(text)));
}

// The queue has looked like this for a minute.
Findings of_queue(const QueueSample& sample, const char* trend, const QueueHealthView& queue = {}) {
  QueueMemory memory;
  memory.record = std::make_shared<QueueRecord>();
  for (const Millisecond now : {1000U, 61'000U}) memory.observe(sample, now, 0);
  Findings found;
  check_queue(memory, queue, parsed_view<TrendView>(trend), {}, found);
  return found;
}

std::string kinds_of(const Findings& found) {
  std::vector<std::string> kinds;
  for (const Finding& finding : found) kinds.emplace_back(finding.kind);
  return joined(kinds);
}

TEST(Findings, AClockDiffersOnlyBeyondTheTimeThatTheAnswersTook) {
  const auto nodes = parsed_view<std::vector<NodeView>>(
      R"([{"name":"a","system_time":9000},{"name":"b","system_time":4000},
                               {"name":"c","system_time":9100},{"name":"old"}])");
  Findings found;
  check_clocks(nodes, 3500, found);
  EXPECT_EQ(kinds_of(found), "");
  check_clocks(nodes, 100, found);
  ASSERT_EQ(kinds_of(found), "clock_differs");
  EXPECT_EQ(found[0].title, "The clock of b is 5s behind the clock of a");
}

TEST(Findings, AConsumerThatHangsIsOneFindingUnlessItsQueueIsPaused) {
  const QueueSample hanging{.ready = 5000, .unacknowledged = 20, .consumers = 1};
  const Findings found = of_queue(hanging, "null");
  ASSERT_EQ(kinds_of(found), "not_acknowledging");
  EXPECT_EQ(found[0].reason,
            "20 messages are held by 1 consumer, and none has been acknowledged for 1m. 5,000 "
            "messages are ready.");
  EXPECT_EQ(kinds_of(of_queue(hanging, "null", {.is_paused = true})), "queue_paused");
}

TEST(Findings, ARetryQueueIsNotFlaggedUnlessItHadConsumers) {
  QueueHealthView expiring;
  expiring.arguments.set("x-message-ttl", amqp::Value::int32(30'000));
  QueueHealthView retry = expiring;
  retry.arguments.set("x-dead-letter-exchange", amqp::Value::text(""));
  EXPECT_EQ(kinds_of(of_queue({.ready = 5000}, R"({"change":900,"seconds":600})", retry)), "");
  EXPECT_EQ(kinds_of(of_queue({.ready = 5000}, R"({"had_consumers":true})", retry)),
            "no_consumers");
  EXPECT_EQ(kinds_of(of_queue({.ready = 5000}, "null", expiring)), "no_consumers");
}

TEST(Findings, SlowGrowthIsFoundUntilTheQueueIsDrained) {
  const char* trend = R"({"change":300,"seconds":600})";
  EXPECT_EQ(kinds_of(of_queue({.ready = 300, .consumers = 1}, "null")), "");
  EXPECT_THAT(of_queue({.ready = 300, .consumers = 1}, trend).at(0).reason,
              HasSubstr("grown by 300 in the last 10m"));
  EXPECT_EQ(kinds_of(of_queue({.ready = 5, .consumers = 1}, trend)), "");
}

TEST(Findings, AnAlarmNamesTheBlockedPublishers) {
  Findings found;
  check_alarm(parsed_view<AlarmView>(R"({"name":"memory","used":9437184,"limit":8388608})"),
              {"shop"}, found);
  EXPECT_EQ(found.at(0).reason,
            "Memory use is 9.0 MiB; the limit is 8.0 MiB. 1 publisher is blocked: shop.");
}

TEST(Findings, TheDaysThatADiskHasLeftComeFromItsTrend) {
  Findings found;
  check_node(parsed_view<NodeView>(R"({"name":"n","disk_free":1e11})"),
             parsed_view<TrendView>(R"({"change":1.8e9,"seconds":3600})"), found);
  EXPECT_EQ(found.at(0).title, "The disk of n will be full in about 2d 7h");
}

TEST(Findings, OnlyALogThatStillFailsIsFound) {
  Findings found;
  check_storage(parsed_view<StorageHealthView>(
                    R"({"log":{"failing":false,"error":"old"},"damage":{"chunks":0}})"),
                found);
  check_storage(
      parsed_view<StorageHealthView>(R"({"log":{"failing":true,"error":"No space left"}})"), found);
  ASSERT_EQ(kinds_of(found), "log_failing");
  EXPECT_THAT(found[0].reason, HasSubstr("No space left"));
}

TEST(Findings, AllDamageOfANodeIsOneFinding) {
  Findings found;
  check_storage(parsed_view<StorageHealthView>(
                    R"({"damage":{"incomplete_files":2,"log_blocks":0,"chunks":1}})"),
                found);
  ASSERT_EQ(kinds_of(found), "storage_damaged");
  EXPECT_THAT(found[0].reason,
              HasSubstr("2 missing or truncated files and 1 damaged segment chunk."));
}

TEST(Findings, CertificatesAreFoundFourWeeksAhead) {
  constexpr double kOneDay = 86'400'000;
  boost::json::value ports = boost::json::array();
  for (const int day : {0, 21, 41})
    ports.as_array().push_back(boost::json::object{
        {"protocol", "https"}, {"port", day}, {"certificate_expires_at", day * kOneDay}});
  Findings found;
  check_certificates(read_fields<std::vector<ListenerView>>(Row(ports)), kOneDay, found);
  ASSERT_EQ(found.size(), 2U);
  EXPECT_EQ(found[0].title, "The certificate of https on port 0 has expired");
  EXPECT_EQ(found[1].title, "The certificate of https on port 21 expires in 20d");
}

TEST(Findings, EachKindHasAnAlertRule) {
  std::string rules;
  std::getline(std::ifstream(test::source_path("packaging/alerts.yml")), rules, '\0');
  for (const Kind& kind : kKinds)
    EXPECT_THAT(rules, HasSubstr("kind=\"" + std::string(kind.name) + '"'));
}

}  // namespace
}  // namespace coney::management::findings
