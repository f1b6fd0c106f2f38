// The findings about queues and exchanges, from the statistics of each second to the API's answer.

#include <gmock/gmock.h>

#include "mgmt-ui/features/findings/watches.h"
#include "mgmt-ui/views/stats/statistics.h"
#include "tests/unit/mgmt-ui/cli/cli_fixture.h"

namespace coney::management::queue_findings {
namespace {

namespace json = boost::json;
using testing::HasSubstr;

class QueueFindings : public cli::CliTest {
 protected:
  QueueFindings() {
    statistics_.look_up_queues_in(directory_.catalog());
    findings::add_watches(components_, services(), directory_.catalog());
  }

  // The result is reported in each second that passes.
  QueueUpdate& declare(const std::string& name, const std::string& arguments = "") {
    EXPECT_EQ(put("/api/queues/%2F/" + name, R"({"durable":true,"arguments":{)" + arguments + "}}")
                  .status,
              201U);
    const CatalogQueue& queue = *directory_.find_vhost("/")->find_queue(name);
    return queues_[name] = {queue.id, queue.record, {}, {}};
  }
  static std::string dying_into(const std::string& queue) {
    return R"("x-dead-letter-exchange":"","x-dead-letter-routing-key":")" + queue + '"';
  }
  void bind(const std::string& exchange, const std::string& queue, const std::string& key) {
    EXPECT_EQ(
        post("/api/bindings/%2F/e/" + exchange + "/q/" + queue, R"({"routing_key":")" + key + "\"}")
            .status,
        201U);
  }
  ChannelId connect(const std::string& product = "pika") {
    const ChannelId channel{{ShardId{0}, ++connections_, 1}, 1};
    auto properties = std::make_shared<amqp::Table>();
    properties->set("product", amqp::Value::text(product));
    auto facts = std::make_shared<ConnectionFacts>();
    facts->vhost = "/";
    facts->client_properties = properties;
    tell(ConnectionOpened{channel.connection, facts});
    tell(ChannelOpened{channel});
    return channel;
  }
  void hold(QueueUpdate& queue, ChannelId channel, std::uint64_t messages, std::uint32_t prefetch) {
    auto facts = std::make_shared<ConsumerFacts>();
    facts->queue = queue.id;
    tell(ConsumerOpened{{channel.connection, channel.number, 1}, facts});
    tell(ChannelUpdate{
        channel,
        {},
        {.messages_unacknowledged = messages, .consumers = 1, .prefetch_count = prefetch}});
    ++queue.gauges.consumers;
    queue.gauges.messages_unacknowledged += messages;
  }
  void drop(const std::string& exchange, const std::string& key = "") {
    tell(UnroutableUpdate{connect(), {exchange, key, 0, 1}});
  }
  void tell(const StatsEvent& event) { statistics_.take({&event, 1}); }

  // Returns the kinds and names of the findings after so many seconds.
  std::string after(int seconds, const std::function<void()>& each_second = [] {}) {
    for (int second = 0; second != seconds; ++second) {
      time_ += 1000;
      each_second();
      for (const auto& [name, update] : queues_) tell(update);
      components_.tick();
    }
    found_ = body_of("/api/coney/findings").at("findings");
    std::vector<std::string> all;
    for (const findings::Row& one : findings::Row(found_).items())
      all.push_back(one["kind"].text() + " " + one["name"].text());
    return findings::joined(all, ", ");
  }
  std::string first(const char* field) const { return json::serialize(found_.at(0).at(field)); }

  const Statistics& statistics() const override { return statistics_; }
  const Components* components() const override { return &components_; }
  void unacked(ConnectionId, ChannelNumber, UnackedCall, ThenUnacked then) override {
    then({.deliveries = {{.age = held_for_}}});
  }

  Millisecond time_ = 1'700'000'000'000, held_for_ = 0;
  Statistics statistics_{[this] { return time_; }, [] { return NodeSample{}; }};
  Components components_;
  std::map<std::string, QueueUpdate> queues_;
  std::uint32_t connections_ = 0;
  json::value found_;
};

TEST_F(QueueFindings, AnAlarmNamesOnlyTheBlockedPublishers) {
  for (const auto& [name, state] :
       {std::pair{"shop", ConnectionState::kBlocked}, {"worker", ConnectionState::kBlocking}}) {
    const ConnectionId id{ShardId{0}, ++connections_, 1};
    auto facts = std::make_shared<ConnectionFacts>();
    facts->name = name;
    facts->vhost = "/";
    tell(ConnectionOpened{id, facts});
    tell(ConnectionUpdate{.id = id, .state = state});
  }
  alarms_.memory = true;
  ASSERT_EQ(after(1), "memory_alarm rabbit@test");
  EXPECT_THAT(first("reason"), HasSubstr("1 publisher is blocked: shop."));
}

TEST_F(QueueFindings, ABacklogBehindTheQueuesOwnRateIsNoFinding) {
  QueueUpdate& queue = declare("q", R"("x-delivery-rate":"2/h")");
  hold(queue, connect(), 0, 10);
  queue.gauges.oldest_ready_at = time_;
  queue.gauges.delivery.emplace_back().holds_back = true;
  EXPECT_EQ(after(900, [&] { queue.gauges.messages_ready += 100; }), "");
  queue.gauges.delivery[0].is_full = true;
  EXPECT_EQ(after(5), "delivery_index_full q");
}

TEST_F(QueueFindings, AGroupIsStuckAlthoughOtherGroupsMove) {
  QueueUpdate& queue = declare("q", R"("x-group-by":"routing-key")");
  hold(queue, connect(), 1, 10);
  DeliveryReport& report = queue.gauges.delivery.emplace_back();
  report.holds_back = true;
  GroupReport& group = report.notable_groups.emplace_back();
  group.messages = queue.gauges.messages_ready = 7;
  group.blocked_at = time_;
  const auto work = [&queue] { queue.counters.deliveries.ack += 5; };
  EXPECT_EQ(after(30, work), "");
  EXPECT_EQ(after(30, work), "group_stuck q");
  EXPECT_THAT(first("reason"), HasSubstr("7 messages are waiting"));
  group.awaits_retry = true;
  EXPECT_EQ(after(30, work), "");
}

TEST_F(QueueFindings, ConsumersGetTimeToConnectToABacklog) {
  QueueUpdate& queue = declare("q");
  queue.gauges.messages_ready = 5000;
  EXPECT_EQ(after(15), "");
  EXPECT_EQ(after(10), "no_consumers q");
  queue.gauges.paused = true;
  EXPECT_EQ(after(1), "queue_paused q");
}

TEST_F(QueueFindings, AQueueWhoseWorkerHasDiedIsReportedAfterAMinute) {
  QueueUpdate& queue = declare("q");
  queue.gauges.consumers = 1;
  const auto publish_one = [&queue] { ++queue.gauges.messages_ready; };
  after(1, publish_one);
  queue.gauges.consumers = 0;
  EXPECT_EQ(after(55, publish_one), "");
  EXPECT_EQ(after(10, publish_one), "no_consumers q");
}

TEST_F(QueueFindings, NewDeadLettersStayReportedWhileTheirQueueCannotBeSeen) {
  QueueUpdate& queue = declare("q_error");
  queue.gauges.messages_ready = 1;
  EXPECT_EQ(after(2), "dead_letters q_error");
  queue.gauges.restoring = true;
  EXPECT_EQ(after(2), "dead_letters q_error");
}

TEST_F(QueueFindings, OneStepIsNoGrowthButASteadyRiseIs) {
  std::uint64_t& ready = declare("q").gauges.messages_ready = 1;
  after(30);
  ready = 400;
  for (int n = 0; n != 10; ++n) EXPECT_EQ(after(3), "");
  EXPECT_EQ(after(20, [&] { ready += 12; }), "no_consumers q");
  EXPECT_THAT(first("reason"), HasSubstr("growing by 12/s"));
  EXPECT_EQ(after(10), "no_consumers q");
}

TEST_F(QueueFindings, TheCountersOfAnotherLeaderAreNoActivity) {
  QueueUpdate& queue = declare("q", dying_into("nowhere"));
  hold(queue, connect(), 10, 10);
  EXPECT_EQ(after(60), "not_acknowledging q");
  queue.gauges.leader = NodeNumber{2};
  after(1);
  queue.counters = {.deliveries = {.ack = 900}, .dead_letters = {70}};
  EXPECT_EQ(after(5), "not_acknowledging q");
}

TEST_F(QueueFindings, AStuckConsumerIsFoundWithinAMinuteAndAboveUnroutableMessages) {
  QueueUpdate& queue = declare("q");
  hold(queue, connect(), 1, 1);
  queue.gauges.messages_ready = 3;
  drop("amq.topic");
  EXPECT_EQ(after(40), "unroutable amq.topic");
  EXPECT_EQ(after(15), "not_acknowledging q, unroutable amq.topic");
  ++queue.counters.deliveries.ack;
  EXPECT_EQ(after(1), "unroutable amq.topic");
}

TEST_F(QueueFindings, AStuckConsumerIsFoundAmongOthersThatWork) {
  QueueUpdate& queue = declare("q");
  hold(queue, connect(), 10, 10);
  hold(queue, connect(), 1, 10);
  EXPECT_EQ(after(55, [&] { ++queue.counters.deliveries.ack; }), "not_acknowledging q");
}

TEST_F(QueueFindings, ALongTaskThatKeepsNothingWaitingHasFiveMinutes) {
  hold(declare("q"), connect(), 1, 250);
  EXPECT_EQ(after(120), "");
  held_for_ = 300'000;
  EXPECT_EQ(after(1), "message_held q");
}

TEST_F(QueueFindings, ScheduledCeleryTasksAreReportedOnlyNearTheConsumerTimeout) {
  hold(declare("celery"), connect("py-amqp"), 200, 208);
  held_for_ = 900'000;
  EXPECT_EQ(after(120), "");
  held_for_ = 1'700'000;
  EXPECT_EQ(after(1), "consumer_timeout celery");
  EXPECT_THAT(first("reason"), HasSubstr("28m 20s; its channel will be closed at the 30m"));
}

TEST_F(QueueFindings, ACeleryWorkerWithoutRoomIsStuck) {
  hold(declare("celery"), connect("py-amqp"), 8, 8);
  EXPECT_EQ(after(55), "not_acknowledging celery");
}

TEST_F(QueueFindings, AMessageMayWaitForItsTurnInALargePrefetchButNotBeOvertaken) {
  QueueUpdate& queue = declare("q");
  hold(queue, connect(), 1, 500);
  queue.gauges.messages_unacknowledged = 500;
  held_for_ = 500'000;
  EXPECT_EQ(after(60, [&] { ++queue.counters.deliveries.ack; }), "");
  EXPECT_EQ(after(60, [&] { queue.counters.deliveries.ack += 20; }), "message_held q");
}

TEST_F(QueueFindings, BusyConsumersNeedHelpAndQuickOnesAHigherPrefetch) {
  QueueUpdate& queue = declare("q");
  queue.gauges = {.messages_ready = 5000, .consumers = 1, .serves = false};
  for (const auto& pace : {std::pair{4U, "add consumers"}, {400U, "raise their prefetch"}}) {
    after(45, [&] {
      queue.gauges.messages_ready += 30;
      queue.counters.deliveries.ack += pace.first;
    });
    EXPECT_THAT(first("fix"), HasSubstr(pace.second));
  }
}

TEST_F(QueueFindings, DeadLettersAreAFindingForAsLongAsTheyWait) {
  declare("work", dying_into("morgue"));
  std::uint64_t& ready = declare("morgue").gauges.messages_ready = 5000;
  EXPECT_EQ(after(1), "dead_letters morgue");
  EXPECT_EQ(after(700), "dead_letters morgue");
  EXPECT_EQ(first("page"), R"(["failed","/","morgue"])");
  ready = 0;
  EXPECT_EQ(after(1), "");
}

TEST_F(QueueFindings, APolicyForAllQueuesDoesNotHideItsDeadLetterQueue) {
  declare("work").gauges.messages_ready = 1;
  declare("morgue").gauges.messages_ready = 1;
  bind("amq.fanout", "morgue", "");
  output_of(
      R"(coneyctl set_policy all .* {"dead-letter-exchange":"amq.fanout","message-ttl":900000})");
  EXPECT_EQ(after(25), "dead_letters morgue");
}

TEST_F(QueueFindings, TheErrorQueuesOfFrameworksAreKnown) {
  for (const char* name : {"a_error", "a_skipped", "error", "myErrorQueue", "kept", "deadlines"})
    declare(name).gauges.messages_ready = 1;
  bind("amq.topic", "kept", "error.#");
  EXPECT_EQ(after(25),
            "dead_letters a_error, dead_letters a_skipped, dead_letters error, dead_letters "
            "myErrorQueue, dead_letters kept");
}

TEST_F(QueueFindings, ARetryLoopIsNoFinding) {
  QueueUpdate& work = declare("work", dying_into("work.dlq"));
  QueueUpdate& retry = declare("work.dlq", dying_into("work") + R"(,"x-message-ttl":5000)");
  work.gauges.messages_ready = 5;
  retry.gauges.messages_ready = 5000;
  const auto circle = [&] { retry.counters.dead_letters[1] = ++work.counters.dead_letters[0]; };
  EXPECT_EQ(after(90, circle), "");
  retry.counters.deliveries.deliver = 1;
  EXPECT_EQ(after(1), "no_consumers work.dlq");
  EXPECT_THAT(first("reason"), HasSubstr("1.0/s expired"));
}

TEST_F(QueueFindings, OccasionalDeathsAreOneFinding) {
  QueueUpdate& work = declare("work", dying_into("nowhere"));
  for (int n = 0; n != 3; ++n) {
    ++work.counters.dead_letters[0];
    EXPECT_EQ(after(40), "dead_lettering work");
  }
  EXPECT_EQ(after(30), "");
}

TEST_F(QueueFindings, EventsAndRepliesNeedNoSubscriber) {
  for (const std::string name : {"celeryev", "reply.celery.pidbox", "Shop:Paid", "pc_app_bus_x1"}) {
    put("/api/exchanges/%2F/" + name, R"({"type":"fanout"})");
    drop(name);
  }
  drop("", "0b1f6c0e-8a51-3c7e-9d0a-5f2f3f6f7a10");
  drop("amq.fanout");
  EXPECT_EQ(after(30), "unroutable amq.fanout");
  EXPECT_EQ(first("severity"), R"("warning")");
}

TEST_F(QueueFindings, UnroutableMessagesMatterUntilTheirKeyIsBound) {
  drop("", "late");
  EXPECT_EQ(after(10), "");
  EXPECT_EQ(after(10), "unroutable amq.default");
  declare("late");
  EXPECT_EQ(after(1), "");
  remove("/api/queues/%2F/late");
  EXPECT_EQ(after(30), "");
}

TEST_F(QueueFindings, AThresholdHoldsForEveryMatchingQueue) {
  for (int n = 0; n != 450; ++n) declare("q" + std::to_string(n)).gauges.messages_ready = 3;
  declare("other").gauges.messages_ready = 900;
  declare("quiet").gauges.messages_ready = 2;
  output_of("coneyctl set_threshold short ^q --max-length 2");
  after(1);
  EXPECT_EQ(found_.as_array().size(), 450U);
  EXPECT_EQ(first("reason"), R"("3 messages are ready. The threshold short allows 2.")");
  output_of("coneyctl clear_threshold short");
  EXPECT_EQ(after(1), "");
}

TEST_F(QueueFindings, TheThresholdWithTheHighestPriorityReplacesTheBuiltInRules) {
  declare("batch").gauges.messages_ready = 5000;
  declare("unused");
  queues_.erase("unused");
  hold(declare("slow"), connect(), 5, 5);
  output_of("coneyctl set_threshold all . --min-consumers 1 --max-ack-pause 1h");
  output_of("coneyctl set_threshold night ^batch --min-consumers 0 --max-age 2m --priority 1");
  EXPECT_EQ(after(100), "too_few_consumers unused");
  EXPECT_EQ(after(30), "too_few_consumers unused, message_too_old batch");
  EXPECT_THAT(output_of("coneyctl list_thresholds"), HasSubstr("night\t^batch\t\t120\t0\t\t1"));
}

TEST_F(QueueFindings, AFaultyThresholdIsRefused) {
  for (const std::string value :
       {"[]", R"({"max-age":1})", R"({"pattern":"(","max-age":1})", R"({"pattern":"a"})",
        R"({"pattern":"a","max-length":-1})", R"({"pattern":"a","max-age":"1m"})",
        R"({"pattern":"a","max-age":1,"max_length":1})"}) {
    EXPECT_EQ(put("/api/parameters/threshold/%2F/t", R"({"value":)" + value + "}").status, 400U)
        << value;
  }
  EXPECT_THAT(run("coneyctl set_threshold t a --max-age soon").errors, HasSubstr("must look like"));
}

TEST_F(QueueFindings, AUserIsToldNothingOfOtherVhosts) {
  declare("error").gauges.messages_ready = 1;
  add_user("tenant", {"management"});
  peer_ = {"127.0.0.1"};
  EXPECT_EQ(after(1), "dead_letters error");
  as("tenant");
  EXPECT_EQ(after(1), "");
}

}  // namespace
}  // namespace coney::management::queue_findings
