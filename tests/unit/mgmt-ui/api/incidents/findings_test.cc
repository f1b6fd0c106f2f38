#include <gmock/gmock.h>

#include <fstream>

#include "mgmt-ui/api/findings/finding.h"
#include "tests/support/source_path.h"

namespace coney::management::findings {
namespace {

using boost::json::parse;
using testing::HasSubstr;

// Later fields replace earlier ones.
Findings of_queue(const std::string& fields, const char* trend = "null",
                  const char* oldest = "null") {
  Findings found;
  check_queue(Row(parse(R"({"name":"q","vhost":"/","messages_ready":5000,)" + fields + "}")),
              Row(parse(trend)), Row(parse(oldest)), found);
  return found;
}

std::string kinds_of(const Findings& found) {
  std::vector<std::string> kinds;
  for (const Finding& finding : found) kinds.emplace_back(finding.kind);
  return joined(kinds);
}

std::string acking(int rate) {
  return R"("consumers":1,"messages_unacknowledged":20,"messages_details":{"rate":30},"consumer_capacity":0.1,)"
         R"("message_stats":{"deliver":20,"ack_details":{"rate":)" +
         std::to_string(rate) + "}}";
}

std::string dying(const std::string& reason) {
  return R"("arguments":{"x-dead-letter-exchange":"dead"},"message_stats":{"dead_letter_details":{"rate":3}},)"
         R"("dead_letters_details":{")" +
         reason + R"(":{"rate":3}})";
}

TEST(Findings, AClockDiffersOnlyBeyondTheTimeThatTheAnswersTook) {
  const auto nodes = parse(R"([{"name":"a","system_time":9000},{"name":"b","system_time":4000},
                               {"name":"c","system_time":9100},{"name":"old"}])");
  Findings found;
  check_clocks(Row(nodes), 3500, found);
  EXPECT_EQ(kinds_of(found), "");
  check_clocks(Row(nodes), 100, found);
  ASSERT_EQ(kinds_of(found), "clock_differs");
  EXPECT_EQ(found[0].title, "The clock of b is 5s behind the clock of a");
}

TEST(Findings, AConsumerThatHangsIsOneFinding) {
  const Findings found = of_queue(
      acking(0) + R"(,"oldest_ready_age_ms":900000)", "null",
      R"({"consumer_tag":"tag","position":1,"user":"app","user_provided_name":"mailer","age":900})");
  ASSERT_EQ(kinds_of(found), "not_acknowledging");
  EXPECT_EQ(found[0].reason,
            "20 messages are held by 1 consumer, and none has been acknowledged recently. The "
            "consumer tag (mailer, app) has held the message at position 1 for 15m. 5,000 messages "
            "are ready, and the queue is growing by 30/s; the oldest message has waited 15m.");
}

TEST(Findings, AConsumerIsFoundBeforeItTimesOut) {
  const Findings found = of_queue(acking(4), "null", R"({"age":1700,"timeout":1800000})");
  ASSERT_EQ(kinds_of(found), "consumer_timeout");
  EXPECT_THAT(found[0].reason,
              HasSubstr("28m 20s; its channel will be closed at the 30m consumer timeout"));
}

TEST(Findings, BusyConsumersNeedHelpAndQuickOnesAHigherPrefetch) {
  EXPECT_THAT(of_queue(acking(4)).at(0).fix, HasSubstr("add consumers"));
  EXPECT_THAT(of_queue(acking(400)).at(0).fix, HasSubstr("raise their prefetch"));
}

TEST(Findings, APausedQueueIsPausedWhateverItsConsumersDo) {
  for (const int rate : {0, 4})
    EXPECT_EQ(kinds_of(of_queue(acking(rate) + R"(,"paused":true)")), "queue_paused");
}

TEST(Findings, DeathsFromWaitingBelongToTheMissingConsumers) {
  EXPECT_EQ(kinds_of(of_queue(dying("maxlen"))), "no_consumers");
  EXPECT_THAT(of_queue(dying("maxlen")).at(0).reason,
              HasSubstr("to the exchange dead at 3.0/s: 3.0/s maxlen"));
  EXPECT_EQ(kinds_of(of_queue(dying("rejected"))), "no_consumers dead_lettering");
}

TEST(Findings, ARetryQueueIsNotFlaggedUnlessItHadConsumers) {
  const std::string retry = R"("arguments":{"x-dead-letter-exchange":"","x-message-ttl":30000})";
  EXPECT_EQ(kinds_of(of_queue(retry, R"({"change":900,"seconds":600})")), "");
  EXPECT_EQ(kinds_of(of_queue(dying("expired"))), "");
  EXPECT_EQ(kinds_of(of_queue(retry, R"({"had_consumers":true})")), "no_consumers");
  EXPECT_EQ(kinds_of(of_queue(retry + R"(,"message_stats":{"deliver":1})")), "no_consumers");
  EXPECT_EQ(kinds_of(of_queue(R"("arguments":{"x-message-ttl":30000})")), "no_consumers");
}

TEST(Findings, SlowGrowthIsFoundUntilTheQueueIsDrained) {
  const char* trend = R"({"change":300,"seconds":600})";
  EXPECT_EQ(kinds_of(of_queue(R"("messages_ready":300,"consumers":1)")), "");
  EXPECT_THAT(of_queue(R"("messages_ready":300,"consumers":1)", trend).at(0).reason,
              HasSubstr("grown by 300 in the last 10m"));
  EXPECT_EQ(kinds_of(of_queue(R"("messages_ready":5,"consumers":1)", trend)), "");
}

TEST(Findings, AnAlarmNamesOnlyTheBlockedPublishers) {
  Findings found;
  check_alarm(
      Row(parse(R"({"name":"memory","used":9437184,"limit":8388608})")),
      Row(parse(R"([{"name":"shop","state":"blocked"},{"name":"worker","state":"blocking"}])")),
      found);
  EXPECT_EQ(found.at(0).reason,
            "Memory use is 9.0 MiB; the limit is 8.0 MiB. 1 publisher is blocked: shop.");
}

TEST(Findings, TheDaysThatADiskHasLeftComeFromItsTrend) {
  Findings found;
  check_node(Row(parse(R"({"name":"n","disk_free":1e11})")),
             Row(parse(R"({"change":1.8e9,"seconds":3600})")), found);
  EXPECT_EQ(found.at(0).title, "The disk of n will be full in about 2d 7h");
}

TEST(Findings, OnlyALogThatStillFailsIsFound) {
  Findings found;
  check_storage(Row(parse(R"({"log":{"failing":false,"error":"old"},"damage":{"chunks":0}})")),
                found);
  check_storage(Row(parse(R"({"log":{"failing":true,"error":"No space left"}})")), found);
  ASSERT_EQ(kinds_of(found), "log_failing");
  EXPECT_THAT(found[0].reason, HasSubstr("No space left"));
}

TEST(Findings, AllDamageOfANodeIsOneFinding) {
  Findings found;
  check_storage(Row(parse(R"({"damage":{"incomplete_files":2,"log_blocks":0,"chunks":1}})")),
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
  check_certificates(Row(ports), kOneDay, found);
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
