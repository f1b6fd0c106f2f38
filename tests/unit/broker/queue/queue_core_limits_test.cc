// What a queue does beyond first in, first out: priorities, time to live, length limits, delivery
// limits, single active consumer, and what becomes of messages that may not stay.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <string>
#include <vector>

#include "amqp/properties.h"
#include "broker/queue/core/queue_core.h"
#include "broker/queue/interfaces/consumer_gate.h"

namespace coney {
namespace {

using Log = std::vector<std::string>;

std::string_view name_of(DeathReason reason) {
  constexpr std::string_view kNames[] = {"rejected", "expired", "maxlen", "limit"};
  return kNames[static_cast<int>(reason)];
}

// A queue and all that it says. "1:a" is message a to consumer 1, "1:a!" redelivered, "a expired" a
// dead letter.
class World : public QueueSink {
 public:
  explicit World(QueueSettings settings)
      : core(*this, std::make_shared<QueueSettings>(std::move(settings))) {
    core.set_time(1000);
  }

  bool admit(const ConsumerOptions&) override { return true; }
  void deliver(const ConsumerKey& to, const ConsumerOptions&, QueuePosition position,
               const MessageFacts& facts, MessageRef message) override {
    log_.push_back(std::to_string(to.number) + ":" + std::string(message->body()) +
                   (facts.redelivered ? "!" : ""));
    positions.push_back(position);
    counts.push_back(facts.counts);
  }
  bool has_room_for_dead_letter() override { return has_room; }
  std::uint64_t least_age(std::optional<ArrivalTimes::Span>) override { return age; }
  std::uint64_t uptime() override { return now; }
  void dead_letter(DeadLetter letter) override {
    log_.push_back(std::string(letter.message->body()) + " " + std::string(name_of(letter.reason)));
    letters.push_back(std::move(letter));
  }

  void publish(const std::string& body, const amqp::PropertyList& properties = {},
               bool tracked = false) {
    std::string header;
    amqp::encode_content_header(header, body.size(), properties);
    MessageBuilder builder("", "q", header, body.size(), tracked);
    builder.append(body);
    if (core.refuses(body.size())) {
      core.refuse(builder.finish());
      log_.push_back(body + " refused");
    } else {
      core.publish(builder.finish(), tracked);
    }
  }
  void publish_with_priority(const std::string& body, std::uint8_t priority) {
    publish(body, {.priority = priority});
  }
  void publish_with_expiration(const std::string& body, std::string_view expiration) {
    publish(body, {.expiration = expiration});
  }

  static ConsumerKey key(ConsumerNumber number) { return {ConnectionId{}, 1, number}; }
  void consume(ConsumerNumber number, std::uint32_t prefetch = 0, std::int32_t priority = 0) {
    ConsumerOptions options;
    options.prefetch = prefetch;
    options.priority = priority;
    core.subscribe(key(number), options);
    core.resume(key(number));
  }
  std::string get(bool no_ack = true) {
    auto got = core.get(no_ack);
    if (!got) return "";
    positions.push_back(got->position);
    return std::string(got->message->body());
  }
  std::string get_all() {
    std::string all;
    for (auto got = core.get(true); got; got = core.get(true)) all += got->message->body();
    return all;
  }
  Log take_log() { return std::exchange(log_, {}); }

  bool has_room = true;
  std::uint64_t age = 0, now = 0;
  QueueCore core;
  std::vector<QueuePosition> positions;
  std::vector<DeliveryCounts> counts;
  std::vector<DeadLetter> letters;

 private:
  Log log_;
};

// ---- priorities ----

TEST(QueueCorePriorities, HigherOnesComeFirstAndKeepTheirOrder) {
  World queue({.max_priority = 5});
  queue.publish("a");
  queue.publish_with_priority("b", 3);
  queue.publish_with_priority("c", 5);
  queue.publish_with_priority("d", 3);
  queue.publish_with_priority("e", 200);  // counts as 5
  queue.publish_with_priority("f", 0);
  EXPECT_EQ(queue.core.ready_count(), 6u);
  EXPECT_EQ(queue.get_all(), "cebdaf");
}

TEST(QueueCorePriorities, RequeuedMessageKeepsLevelAndPlace) {
  World queue({.max_priority = 5});
  queue.publish_with_priority("a", 1);
  queue.publish_with_priority("b", 2);
  queue.publish_with_priority("c", 2);
  EXPECT_EQ(queue.get(false), "b");
  queue.core.requeue(queue.positions[0], 1, Return::kFailed);
  EXPECT_EQ(queue.core.unacked_count(), 0u);
  EXPECT_EQ(queue.get_all(), "bca");
}

TEST(QueueCorePriorities, AreIgnoredByAQueueWithout) {
  World queue({});
  queue.publish_with_priority("a", 1);
  queue.publish_with_priority("b", 9);
  EXPECT_EQ(queue.get_all(), "ab");
}

TEST(QueueCorePriorities, OfAQuorumQueueEndAt31AndDefaultTo4) {
  World queue({.type = QueueType::kQuorum});
  queue.publish_with_priority("a", 3);
  queue.publish("b");
  queue.publish_with_priority("c", 4);
  queue.publish_with_priority("d", 2);
  queue.publish_with_priority("e", 31);
  queue.publish_with_priority("f", 255);
  EXPECT_EQ(queue.get_all(), "efbcad");
}

TEST(QueueCorePriorities, LimitTakesTheHeadWhichIsTheHighest) {
  World queue({.max_length = 2, .max_priority = 9});
  queue.publish_with_priority("1", 1);
  queue.publish_with_priority("5", 5);
  queue.publish_with_priority("9", 9);
  EXPECT_EQ(queue.get_all(), "51");
}

// ---- order of what comes back ----

TEST(QueueCoreQuorum, ReturnedMessagesWaitInTheOrderOfTheirReturn) {
  World queue({.type = QueueType::kQuorum});
  for (const char* body : {"1", "2", "3", "4", "5"}) queue.publish(body);
  for (int n = 0; n != 3; ++n) queue.get(false);
  for (int n : {2, 1, 0}) queue.core.requeue(queue.positions[n], 1, Return::kFailed);
  EXPECT_EQ(queue.get_all(), "32145");
}

TEST(QueueCoreQuorum, ReturnedMessagesComeBeforeAllOthersWhateverTheirPriority) {
  World queue({.type = QueueType::kQuorum});
  for (std::uint8_t priority : {9, 1, 3}) {
    queue.publish_with_priority(std::to_string(priority), priority);
  }
  for (int n = 0; n != 3; ++n) queue.get(false);  // 9, 3, 1
  queue.publish_with_priority("new", 31);
  for (int n : {2, 0}) queue.core.requeue(queue.positions[n], 1, Return::kFailed);
  EXPECT_EQ(queue.get_all(), "19new");
}

TEST(QueueCorePriorities, WhatComesBackTogetherIsInOrderAgainBeforeItIsDelivered) {
  World queue({.max_priority = 5});
  queue.consume(1);
  queue.publish_with_priority("low", 0);
  queue.publish_with_priority("high", 5);
  queue.take_log();
  queue.core.requeue(queue.positions[0], 1, Return::kGivenBack, true);
  EXPECT_EQ(queue.take_log(), Log{});
  queue.core.requeue(queue.positions[1], 1, Return::kGivenBack);
  EXPECT_EQ(queue.take_log(), (Log{"1:high!", "1:low!"}));
}

// ---- time to live ----

TEST(QueueCoreTtl, MessagesDieAtTheHeadOnly) {
  World queue({.dead_letter_exchange = "x"});
  queue.publish("stays");
  queue.publish_with_expiration("short", "200");
  EXPECT_EQ(queue.core.next_expiry(), std::nullopt);
  queue.core.set_time(1600);
  queue.core.expire();
  EXPECT_EQ(queue.core.ready_count(), 2u);
  EXPECT_EQ(queue.get(), "stays");
  EXPECT_EQ(queue.core.ready_count(), 0u);
  EXPECT_EQ(queue.take_log(), Log{"short expired"});
}

TEST(QueueCoreTtl, TheSmallerOfQueueAndMessageCounts) {
  World queue({.message_ttl = 500});
  queue.publish_with_expiration("a", "10000");
  EXPECT_EQ(queue.core.next_expiry(), 1500u);
  queue.publish_with_expiration("b", "100");
  queue.core.set_time(1499);
  queue.core.expire();
  EXPECT_EQ(queue.core.ready_count(), 2u);
  queue.core.set_time(1500);
  queue.core.expire();
  EXPECT_EQ(queue.core.ready_count(), 0u);
}

TEST(QueueCoreTtl, ZeroIsNowOrNever) {
  World queue({.message_ttl = 0});
  queue.publish("a");
  EXPECT_EQ(queue.core.ready_count(), 0u);
  queue.consume(1);
  queue.publish("b");
  EXPECT_EQ(queue.take_log(), Log{"1:b"});
}

TEST(QueueCoreTtl, OfZeroIsOverWhenTheMessageComesBackAtOnce) {
  for (QueueType type : {QueueType::kClassic, QueueType::kQuorum}) {
    World queue({.type = type, .message_ttl = 0, .dead_letter_exchange = "x"});
    queue.consume(1, 1);
    queue.publish("a");
    queue.core.requeue(queue.positions[0], 1, Return::kFailed);
    EXPECT_EQ(queue.take_log(), (Log{"1:a", "a expired"}));
  }
}

TEST(QueueCoreTtl, WhatIsTooMuchAndTooOldDiesOfWhatItsKindOfQueueLooksAtFirst) {
  for (auto [type, reason] :
       {std::pair(QueueType::kClassic, "maxlen"), {QueueType::kQuorum, "expired"}}) {
    World queue({.type = type, .message_ttl = 0, .max_length = 0, .dead_letter_exchange = "x"});
    queue.publish("a");
    EXPECT_EQ(queue.take_log(), Log{std::string("a ") + reason});
  }
}

TEST(QueueCoreTtl, WhatIsTooOldIsNotDelivered) {
  World queue({.message_ttl = 100});
  queue.publish("a");
  queue.core.set_time(1050);
  queue.publish("b");
  queue.core.set_time(1120);
  queue.consume(1);
  EXPECT_EQ(queue.take_log(), Log{"1:b"});
}

TEST(QueueCoreTtl, RequeuedMessageKeepsItsTimeAndUnackedOnesDoNotExpire) {
  World queue({.message_ttl = 100, .dead_letter_exchange = "x"});
  queue.publish("a");
  EXPECT_EQ(queue.get(false), "a");
  queue.core.set_time(2000);
  queue.core.expire();
  EXPECT_EQ(queue.core.unacked_count(), 1u);
  queue.core.requeue(queue.positions[0], 1, Return::kGivenBack);
  EXPECT_EQ(queue.take_log(), Log{"a expired"});
  EXPECT_EQ(queue.core.ready_count(), 0u);
}

TEST(QueueCoreTtl, NewOneHoldsForNewMessagesOnly) {
  World queue({});
  queue.publish("a");
  queue.core.change_settings(std::make_shared<QueueSettings>(QueueSettings{.message_ttl = 10}));
  queue.publish("b");
  queue.core.set_time(5000);
  queue.core.expire();
  EXPECT_EQ(queue.core.ready_count(), 2u);
  EXPECT_EQ(queue.get_all(), "a");
}

TEST(QueueCoreTtl, TimeFallsWithTheClock) {
  World queue({.message_ttl = 100});
  queue.core.set_time(500);
  queue.publish("a");
  EXPECT_EQ(queue.core.next_expiry(), 600u);
}

TEST(QueueCoreTtl, MessageFromAClockThatWasAheadExpiresByItsAge) {
  World queue({.message_ttl = 100});
  queue.core.set_time(9'000'000);
  queue.publish("a");
  queue.core.set_time(1000);
  queue.age = 60;
  EXPECT_EQ(queue.core.next_expiry(), 1040u);
  queue.age = 100;
  EXPECT_EQ(queue.get_all(), "");
}

TEST(QueueCoreTtl, LoweredTtlIsNotTakenForAWrongClock) {
  World queue({.message_ttl = 900'000});
  queue.publish("a");
  queue.core.change_settings(std::make_shared<QueueSettings>(QueueSettings{.message_ttl = 10}));
  queue.age = 5000;
  EXPECT_EQ(queue.get_all(), "a");
}

TEST(QueueCoreTtl, ExpiredMessageWaitsForRoomAndIsNotDelivered) {
  World queue({.dead_letter_exchange = "x"});
  queue.publish_with_expiration("a", "10");
  queue.publish("b");
  queue.has_room = false;
  queue.core.set_time(2000);
  EXPECT_EQ(queue.get(), "");
  queue.consume(1);
  EXPECT_EQ(queue.take_log(), Log{});
  EXPECT_EQ(queue.core.next_expiry(), std::nullopt);
  queue.has_room = true;
  queue.core.resume_deaths();
  EXPECT_EQ(queue.take_log(), (Log{"a expired", "1:b"}));
}

// ---- length ----

TEST(QueueCoreLength, HeadIsDroppedWhenThereIsTooMuch) {
  World queue({.max_length = 2, .dead_letter_exchange = "x"});
  for (const char* body : {"a", "b", "c"}) queue.publish(body);
  EXPECT_EQ(queue.take_log(), Log{"a maxlen"});
  EXPECT_EQ(queue.get_all(), "bc");
}

TEST(QueueCoreLength, ANewLeaderServesWaitingConsumersBeforeItDropsTheHead) {
  World queue({.max_length = 1, .dead_letter_exchange = "x"});
  queue.core.lead(false);
  queue.consume(1, 1);
  for (const char* body : {"a", "b", "c"}) queue.publish(body);
  queue.core.lead(true);
  EXPECT_EQ(queue.take_log(), (Log{"1:a", "b maxlen"}));
}

TEST(QueueCoreLength, BytesAreThoseOfBodies) {
  World queue({.max_length_bytes = 5});
  queue.publish("123");
  queue.publish("45");
  EXPECT_EQ(queue.core.ready_count(), 2u);
  queue.publish("6");
  EXPECT_EQ(queue.get_all(), "456");
  queue.publish("too long");
  EXPECT_EQ(queue.core.ready_count(), 0u);
}

TEST(QueueCoreLength, UnackedMessagesDoNotCount) {
  World queue({.max_length = 1});
  queue.publish("a");
  queue.get(false);
  queue.publish("b");
  EXPECT_EQ(queue.core.ready_count(), 1u);
  EXPECT_EQ(queue.core.unacked_count(), 1u);
}

TEST(QueueCoreLength, ZeroLetsAMessageGoToWhoWaitsForIt) {
  World queue({.max_length = 0});
  queue.publish("a");
  queue.consume(1);
  queue.publish("b");
  EXPECT_EQ(queue.take_log(), Log{"1:b"});
}

TEST(QueueCoreLength, PublishIsRefusedExactlyWhenItDoesNotFit) {
  World queue({.max_length = 1, .overflow = Overflow::kRejectPublish});
  queue.publish("a");
  queue.publish("b");
  EXPECT_EQ(queue.take_log(), Log{"b refused"});
  EXPECT_EQ(queue.get_all(), "a");
}

TEST(QueueCoreLength, MessagesUnderWayCountOnlyWhenNoConsumerHasRoomForThem) {
  World queue({.max_length = 1, .overflow = Overflow::kRejectPublish});
  queue.core.set_under_way(1, 1);
  EXPECT_TRUE(queue.core.refuses(1));
  queue.consume(1, 1);
  queue.consume(2, 2);
  queue.core.set_under_way(3, 3);
  EXPECT_FALSE(queue.core.refuses(1));
  queue.core.set_under_way(4, 4);
  EXPECT_TRUE(queue.core.refuses(1));
  queue.consume(3);
  EXPECT_FALSE(queue.core.refuses(1));
  queue.core.pause(true);
  EXPECT_TRUE(queue.core.refuses(1));
}

TEST(QueueCoreLength, MessagesAtTheHorizonCountOnlyWhenNoConsumerHasRoomForThem) {
  World queue({.max_length = 1, .overflow = Overflow::kRejectPublish});
  queue.core.lanes().leave_in_two_steps();
  queue.core.lanes().at(0).set_horizon(0);
  queue.publish("a");
  EXPECT_TRUE(queue.core.refuses(1));
  queue.consume(1, 2);
  EXPECT_EQ(queue.core.ready_count(), 1U);
  EXPECT_FALSE(queue.core.refuses(1));
}

TEST(QueueCoreLength, AnExpiredMessageTakesNoRoomIfItsPriorityPutsItAtTheHead) {
  World queue({.max_length = 2, .max_priority = 5, .overflow = Overflow::kRejectPublish});
  queue.core.set_time(10);
  queue.publish_with_priority("a", 3);
  EXPECT_FALSE(queue.core.will_expire_on_arrival(3, {.time = 10}));
  EXPECT_TRUE(queue.core.will_expire_on_arrival(4, {.time = 10}));
}

TEST(QueueCoreLength, ConsumersHaveRoomAlsoWhileANewLeaderWaitsForOtherNodes) {
  World queue({.max_length = 1, .overflow = Overflow::kRejectPublish});
  queue.consume(1, 2);
  queue.core.lead(false);
  queue.core.set_under_way(2, 2);
  EXPECT_FALSE(queue.core.refuses(1));
}

TEST(QueueCoreLength, WhatIsRefusedMayGoToTheDeadLetterExchange) {
  World queue(
      {.max_length = 1, .overflow = Overflow::kRejectPublishDlx, .dead_letter_exchange = "x"});
  queue.publish("a");
  queue.publish("b");
  EXPECT_EQ(queue.take_log(), (Log{"b maxlen", "b refused"}));
}

TEST(QueueCoreLength, QuorumQueueTakesOneMoreBeforeItRefuses) {
  World queue({.type = QueueType::kQuorum, .max_length = 1, .overflow = Overflow::kRejectPublish});
  for (const char* body : {"a", "b", "c"}) queue.publish(body);
  EXPECT_EQ(queue.take_log(), Log{"c refused"});
}

TEST(QueueCoreLength, QuorumQueueDropsTheHeadForRejectPublishDlx) {
  World queue({.type = QueueType::kQuorum,
               .max_length = 1,
               .overflow = Overflow::kRejectPublishDlx,
               .dead_letter_exchange = "x"});
  queue.publish("a");
  queue.publish("b");
  EXPECT_EQ(queue.take_log(), Log{"a maxlen"});
}

TEST(QueueCoreLength, NewLimitHoldsAtOnce) {
  World queue({});
  for (const char* body : {"a", "b", "c"}) queue.publish(body);
  queue.core.change_settings(std::make_shared<QueueSettings>(QueueSettings{.max_length = 1}));
  EXPECT_EQ(queue.get_all(), "c");
}

// ---- death ----

TEST(QueueCoreDeath, RejectedMessageIsADeadLetter) {
  World queue({.dead_letter_exchange = "x"});
  queue.publish("a");
  queue.get(false);
  queue.core.reject(queue.positions[0], 1, Return::kFailed);
  EXPECT_EQ(queue.take_log(), Log{"a rejected"});
  EXPECT_FALSE(queue.letters[0].kept);
  EXPECT_EQ(queue.core.unacked_count(), 0u);
}

TEST(QueueCoreDeath, WithoutDeadLetterExchangeMessagesAreGone) {
  World queue({});
  queue.publish("a");
  queue.get(false);
  queue.core.reject(queue.positions[0], 1, Return::kFailed);
  EXPECT_EQ(queue.take_log(), Log{});
  EXPECT_EQ(queue.core.unacked_count(), 0u);
}

TEST(QueueCoreDeath, WhatTheDiskHasStaysUntilItIsBuried) {
  World queue({.dead_letter_exchange = "x"});
  queue.publish("a", {}, true);
  queue.get(false);
  queue.core.reject(queue.positions[0], 1, Return::kFailed);
  ASSERT_TRUE(queue.letters[0].kept);
  EXPECT_EQ(queue.core.unacked_count(), 0u);
  EXPECT_TRUE(queue.core.lanes().at(0).departures().empty());
  queue.core.acknowledge(queue.positions[0], 1);  // nobody's any more
  EXPECT_TRUE(queue.core.lanes().at(0).departures().empty());
  queue.core.release_dead(queue.letters[0].position);
  EXPECT_EQ(queue.core.lanes().at(0).departures().size(), 1u);
  queue.core.release_dead(queue.letters[0].position);
}

TEST(QueueCoreDeath, PurgeMakesNoDeadLetters) {
  World queue({.dead_letter_exchange = "x"});
  queue.publish("a");
  EXPECT_EQ(queue.core.purge(), 1u);
  EXPECT_EQ(queue.take_log(), Log{});
}

// ---- delivery counts ----

TEST(QueueCoreCounts, FailuresCountTowardsTheLimitWhatIsGivenBackDoesNot) {
  World queue({.dead_letter_exchange = "x", .delivery_limit = 1});
  queue.publish("a");
  queue.consume(1, 1);
  queue.core.requeue(queue.positions.back(), 1, Return::kGivenBack);
  queue.core.requeue(queue.positions.back(), 1, Return::kUnseen);
  queue.core.requeue(queue.positions.back(), 1, Return::kFailed);
  EXPECT_EQ(queue.take_log(), (Log{"1:a", "1:a!", "1:a!", "1:a!"}));
  EXPECT_EQ(queue.counts.back(), (DeliveryCounts{1, 2}));
  queue.core.requeue(queue.positions.back(), 1, Return::kFailed);
  EXPECT_EQ(queue.take_log(), Log{"a limit"});
}

TEST(QueueCoreCounts, QuorumQueueGivesUpAfterTwentyOneDeliveries) {
  World queue({.type = QueueType::kQuorum});
  queue.publish("a");
  queue.consume(1, 1);
  for (int n = 0; n != 20; ++n) {
    queue.core.requeue(queue.positions.back(), 1, Return::kFailed);
  }
  EXPECT_EQ(queue.positions.size(), 21u);
  EXPECT_EQ(queue.counts.back().returned, 20u);
  queue.core.requeue(queue.positions.back(), 1, Return::kFailed);
  EXPECT_EQ(queue.positions.size(), 21u);
  EXPECT_EQ(queue.core.ready_count() + queue.core.unacked_count(), 0u);
}

TEST(QueueCoreCounts, ClassicQueueHasNoLimitAndMinusOneIsNone) {
  for (QueueSettings settings :
       {QueueSettings{}, QueueSettings{.type = QueueType::kQuorum, .delivery_limit = -1}}) {
    World queue(settings);
    queue.publish("a");
    queue.consume(1, 1);
    for (int n = 0; n != 50; ++n) {
      queue.core.requeue(queue.positions.back(), 1, Return::kFailed);
    }
    EXPECT_EQ(queue.positions.size(), 51u);
  }
}

// ---- delayed retries ----

TEST(QueueCoreDelayedRetry, MessageWaitsLongerEachTimeUpToTheMaximum) {
  World queue({.type = QueueType::kQuorum,
               .delayed_retry = DelayedRetry::kAll,
               .delayed_retry_min = 500,
               .delayed_retry_max = 700});
  queue.publish("a");
  queue.consume(1, 1);
  queue.take_log();
  queue.core.requeue(queue.positions.back(), 1, Return::kFailed);
  EXPECT_EQ(queue.core.ready_count() + queue.core.unacked_count(), 0u);
  EXPECT_EQ(queue.core.next_retry(), 500u);
  queue.core.set_steady_time(499);
  queue.core.expire();
  EXPECT_EQ(queue.take_log(), Log{});
  queue.core.set_steady_time(500);
  queue.core.expire();
  EXPECT_EQ(queue.take_log(), Log{"1:a!"});
  queue.core.requeue(queue.positions.back(), 1, Return::kFailed);
  EXPECT_EQ(queue.core.next_retry(), 1200u);
}

// 'r' is basic.reject, and 'n' is basic.nack.
std::vector<std::uint64_t> delays_after(std::string_view returns, std::int64_t most,
                                        double factor) {
  World queue({.delayed_retry = DelayedRetry::kAll,
               .delayed_retry_min = 10,
               .delayed_retry_max = most,
               .delayed_retry_multiplier = factor});
  queue.publish("a");
  std::vector<std::uint64_t> delays;
  for (std::uint64_t now = 0; const char how : returns) {
    EXPECT_EQ(queue.get(false), "a");
    queue.core.requeue(0, 1, how == 'r' ? Return::kFailed : Return::kGivenBack);
    delays.push_back(queue.core.next_retry().value() - now);
    queue.core.set_steady_time(now += delays.back());
  }
  return delays;
}

TEST(QueueCoreDelayedRetry, DelayGrowsAsInRabbitMqOrByItsMultiplier) {
  using Delays = std::vector<std::uint64_t>;
  EXPECT_EQ(delays_after("rrr", 0, 0), (Delays{10, 10, 10}));
  EXPECT_EQ(delays_after("nnrrnr", 90, 0), (Delays{10, 10, 10, 20, 20, 30}));
  EXPECT_EQ(delays_after("nrn", 0, 3), (Delays{10, 30, 90}));
  EXPECT_EQ(delays_after("nnn", 20, 1.5), (Delays{10, 15, 20}));
}

TEST(QueueCoreDelayedRetry, WaitingMessageCountsTowardsTheLimitAndIsPurged) {
  World queue({.max_length = 1,
               .overflow = Overflow::kRejectPublish,
               .delayed_retry = DelayedRetry::kAll,
               .delayed_retry_min = 10});
  queue.publish("a");
  queue.get(false);
  queue.core.requeue(0, 1, Return::kFailed);
  EXPECT_TRUE(queue.core.refuses(1));
  EXPECT_EQ(queue.core.purge(), 1u);
  EXPECT_EQ(queue.core.next_retry(), std::nullopt);
}

TEST(QueueCoreDelayedRetry, TypeSaysWhichOnesWait) {
  for (auto [type, how, waits] : {std::tuple{DelayedRetry::kFailed, Return::kFailed, true},
                                  {DelayedRetry::kFailed, Return::kGivenBack, false},
                                  {DelayedRetry::kReturned, Return::kGivenBack, true},
                                  {DelayedRetry::kReturned, Return::kFailed, false},
                                  {DelayedRetry::kAll, Return::kUnseen, false},
                                  {DelayedRetry::kDisabled, Return::kFailed, false}}) {
    World queue({.type = QueueType::kQuorum, .delayed_retry = type, .delayed_retry_min = 10});
    queue.publish("a");
    queue.get(false);
    queue.core.requeue(queue.positions[0], 1, how);
    EXPECT_EQ(queue.core.ready_count(), waits ? 0u : 1u);
  }
}

TEST(QueueCoreDelayedRetry, OthersAreDeliveredMeanwhileAndAcksDoNotReachIt) {
  World queue(
      {.type = QueueType::kQuorum, .delayed_retry = DelayedRetry::kAll, .delayed_retry_min = 100});
  queue.publish("a");
  queue.get(false);
  queue.core.requeue(queue.positions[0], 1, Return::kFailed);
  queue.publish("b");
  EXPECT_EQ(queue.get(), "b");
  queue.core.acknowledge(queue.positions[0], 1);
  queue.core.set_time(1'000'000);  // somebody has set the clock
  EXPECT_EQ(queue.get(), "");
  queue.core.set_steady_time(100);
  EXPECT_EQ(queue.get(), "a");
}

// ---- groups and rates ----

QueueSettings grouped_by_type() {
  return {.order = {.group_by = GroupBy{.property = &amqp::PropertyList::type}}};
}

void publish_grouped(World& queue, const Log& bodies, bool tracked = false) {
  for (const std::string& body : bodies) queue.publish(body, {.type = body.substr(0, 1)}, tracked);
}

TEST(QueueCoreGroups, MessagesThatWereOutBeforeTheRuleComeBackOneByOne) {
  World queue({});
  publish_grouped(queue, {"a0", "a1", "a2", "b0"});
  queue.consume(1, 2);
  queue.core.change_settings(std::make_shared<QueueSettings>(grouped_by_type()));
  queue.core.requeue(0, 2, Return::kFailed);
  EXPECT_EQ(queue.take_log(), (Log{"1:a0", "1:a1", "1:b0", "1:a0!"}));
  queue.core.acknowledge(0, 1);
  EXPECT_EQ(queue.take_log(), Log{"1:a1!"});
  queue.core.change_settings(plain_queue_settings());
  queue.core.acknowledge(3, 1);
  EXPECT_EQ(queue.take_log(), Log{"1:a2"});
  EXPECT_FALSE(queue.core.choice().has_rules());
}

TEST(QueueCoreGroups, ASeenMessageOfAnotherGroupDoesNotFlagAnUnseenOne) {
  World queue(grouped_by_type());
  publish_grouped(queue, {"a0", "b0"});
  queue.consume(1);
  queue.core.requeue(1, 1, Return::kFailed);
  ASSERT_EQ(queue.take_log(), (Log{"1:a0", "1:b0", "1:b0!"}));
  queue.core.return_unseen(0, 2);
  EXPECT_EQ(queue.take_log(), (Log{"1:a0", "1:b0!"}));
}

TEST(QueueCoreGroups, BlockedMessagesExpireAndAreDroppedOldestFirst) {
  QueueSettings settings = grouped_by_type();
  settings.max_length = 2;
  settings.message_ttl = 10;
  settings.dead_letter_exchange = "";
  World queue(settings);
  queue.consume(1);
  publish_grouped(queue, {"a0", "a1", "a2", "b0", "a3"});
  EXPECT_EQ(queue.take_log(), (Log{"1:a0", "1:b0", "a1 maxlen"}));
  queue.core.set_time(queue.core.next_expiry().value());
  queue.core.expire();
  EXPECT_EQ(queue.take_log(), (Log{"a2 expired", "a3 expired"}));
}

TEST(QueueCoreGroups, StoredMessageIsDeliveredOnceTheLogHasItsAnnouncement) {
  World queue(grouped_by_type());
  publish_grouped(queue, {"a0", "a1", "b0", "c0"}, true);
  queue.consume(1, 2);
  const auto batch = queue.core.choice().announcements().take_unlogged();
  EXPECT_EQ(batch.positions, (std::vector<QueuePosition>{0, 2}));
  EXPECT_EQ(queue.take_log(), Log{});
  queue.core.announced(batch.end);
  EXPECT_EQ(queue.take_log(), (Log{"1:a0", "1:b0"}));
  EXPECT_EQ(queue.core.lanes().lowest().ordered_end(), 0u);
}

TEST(QueueCoreGroups, RequeuedMessageLeadsItsGroupAndWaitsForItsTurn) {
  World queue(grouped_by_type());
  publish_grouped(queue, {"a0", "a1", "b0"});
  queue.consume(1, 1);
  queue.core.requeue(0, 1, Return::kGivenBack);
  queue.core.acknowledge(2, 1);
  EXPECT_EQ(queue.take_log(), (Log{"1:a0", "1:b0", "1:a0!"}));
}

// A client holds "a0", "b0" and "c0". The ready messages are "a1" to "a3", which are shelved.
class QueueCoreShelvedHead : public testing::Test {
 protected:
  static constexpr QueuePosition kA0 = 0, kB0 = 4, kC0 = 5;

  void fill(QueueSettings limit) {
    publish_grouped(queue, {"a0", "a1", "a2", "a3", "b0", "c0"});
    for (const char* body : {"a0", "b0", "c0"}) ASSERT_EQ(get(), body);
    for (QueuePosition place = kA0 + 1; place != kB0; ++place) {
      lane.find(place)->set_stored();
      disk[place] = lane.find(place)->message;
      lane.shelve(kC0, place);
    }
    limit.order = grouped_by_type().order;
    limit.dead_letter_exchange = "";
    queue.core.change_settings(std::make_shared<QueueSettings>(std::move(limit)));
  }
  std::string get() { return queue.core.prepare_get(false) ? queue.get(false) : "waits"; }
  void nack(QueuePosition first, std::uint64_t count = 1) {
    queue.core.requeue(first, count, Return::kGivenBack);
  }
  // Answers all requests to the disk, and returns what the queue has done meanwhile.
  Log read() {
    while (const std::optional<QueuePosition> place = lane.next_wanted()) {
      lane.unshelve(*place, disk.at(*place), {}, false);
      lane.paged_changed();
    }
    return queue.take_log();
  }

  World queue{grouped_by_type()};
  MessageLane& lane = queue.core.lanes().lowest();
  std::map<QueuePosition, MessageRef> disk;
};

TEST_F(QueueCoreShelvedHead, IsDroppedForAReturnAndNotDelivered) {
  fill({.max_length = 3});
  queue.core.acknowledge(kA0, 1);
  nack(kB0);
  queue.consume(1);
  EXPECT_THAT(read(), testing::UnorderedElementsAre("a1 maxlen", "1:a2", "1:b0!"));
}

TEST_F(QueueCoreShelvedHead, IsDroppedAlthoughTheReturnedMessageHasLeftAgain) {
  fill({.max_length = 3});
  nack(kB0);
  EXPECT_EQ(get(), "b0");
  EXPECT_EQ(read(), Log{"a1 maxlen"});
}

TEST_F(QueueCoreShelvedHead, IsDroppedForALimitInBytes) {
  fill({.max_length_bytes = 6});
  queue.consume(1);
  nack(kB0);
  EXPECT_EQ(read(), (Log{"1:b0!", "a1 maxlen"}));
}

TEST_F(QueueCoreShelvedHead, TakesTheNextOneAlongForTwoReturnsAtOnce) {
  fill({.max_length = 3});
  queue.consume(1);
  nack(kB0, 2);
  EXPECT_EQ(read(), (Log{"1:b0!", "1:c0!", "a1 maxlen", "a2 maxlen"}));
}

TEST_F(QueueCoreShelvedHead, MakesRoomForLaterReturnsBeforeItHasBeenRead) {
  fill({.max_length = 3});
  queue.consume(1);
  for (const QueuePosition position : {kB0, kC0, kA0}) nack(position);
  EXPECT_EQ(read(), (Log{"1:b0!", "1:c0!", "1:a0!", "a1 maxlen"}));
}

TEST_F(QueueCoreShelvedHead, KeepsNoPublishedMessageWaiting) {
  fill({.max_length = 3});
  queue.consume(1);
  nack(kB0);
  publish_grouped(queue, {"d0", "a4"});
  queue.publish("e0", {.expiration = "0", .type = "e"});
  EXPECT_EQ(queue.take_log(), (Log{"1:b0!", "1:d0", "1:e0"}));
  EXPECT_EQ(read(), Log{"a1 maxlen"});
}

TEST_F(QueueCoreShelvedHead, IsDroppedInsteadOfAnAnnouncedMessage) {
  fill({.max_length = 3});
  queue.consume(1);
  publish_grouped(queue, {"d0"}, true);
  nack(kB0);
  queue.core.announced(UINT64_MAX);
  EXPECT_EQ(read(), (Log{"1:d0", "1:b0!", "a1 maxlen"}));
}

TEST_F(QueueCoreShelvedHead, StaysIfTheReturnFits) {
  fill({.max_length = 4});
  queue.consume(1);
  nack(kB0);
  EXPECT_EQ(read(), Log{"1:b0!"});
}

TEST_F(QueueCoreShelvedHead, StaysIfAConsumerWasAlreadyWaitingForIt) {
  fill({.max_length = 3});
  queue.consume(1);
  queue.core.acknowledge(kA0, 1);
  nack(kB0);
  EXPECT_EQ(read(), (Log{"1:a1", "1:b0!"}));
}

TEST_F(QueueCoreShelvedHead, StaysIfItsDeadLetterHadNoRoomAtTheReturn) {
  fill({.max_length = 3});
  queue.consume(1);
  queue.has_room = false;
  nack(kB0);
  queue.has_room = true;
  EXPECT_EQ(read(), Log{"1:b0!"});
}

TEST_F(QueueCoreShelvedHead, StaysIfItsDeadLetterHasNoRoomAfterTheRead) {
  fill({.max_length = 3});
  queue.consume(1);
  nack(kB0);
  queue.has_room = false;
  EXPECT_EQ(read(), Log{"1:b0!"});
  EXPECT_EQ(queue.core.ready_count(), 3U);
  EXPECT_EQ(queue.core.choice().displaced_count(), 0U);
}

TEST_F(QueueCoreShelvedHead, IsNoDeadLetterAfterAPurge) {
  fill({.max_length = 3});
  nack(kB0);
  queue.core.purge();
  EXPECT_EQ(queue.core.choice().displaced_count(), 0U);
  EXPECT_EQ(read(), Log{});
}

TEST(QueueCoreRate, ConsumersAndGetShareItAndAPauseSavesNothingUp) {
  World queue({.delivery_interval = 100'000'000});
  publish_grouped(queue, {"a", "b", "c", "d"});
  EXPECT_EQ(queue.get_all(), "a");
  queue.consume(1);
  queue.consume(2);
  EXPECT_EQ(queue.core.choice().wakes_at(), 100u);
  for (const std::uint64_t time : {99, 100, 199, 5000, 5001}) {
    queue.now = time;
    queue.core.follow_rules();
    EXPECT_EQ(queue.take_log().size(), time % 100 == 0 ? 1u : 0u) << time;
  }
}

// ---- single active consumer ----

TEST(QueueCoreSingleActive, OnlyTheFirstReceivesUntilItIsCancelled) {
  World queue({.single_active_consumer = true});
  queue.consume(1);
  queue.consume(2);
  queue.consume(3);
  queue.publish("a");
  queue.publish("b");
  EXPECT_EQ(queue.take_log(), (Log{"1:a", "1:b"}));
  queue.core.cancel(World::key(1));
  EXPECT_EQ(*queue.core.consumers().active(), World::key(2));
  queue.publish("c");
  EXPECT_EQ(queue.take_log(), Log{"2:c"});
  EXPECT_EQ(queue.core.unacked_count(), 3u);
}

TEST(QueueCoreSingleActive, FullPrefetchDoesNotMoveActivity) {
  World queue({.single_active_consumer = true});
  queue.consume(1, 1);
  queue.consume(2);
  queue.publish("a");
  queue.publish("b");
  EXPECT_EQ(queue.take_log(), Log{"1:a"});
  queue.core.acknowledge(queue.positions[0], 1);
  EXPECT_EQ(queue.take_log(), Log{"1:b"});
}

TEST(QueueCoreSingleActive, NextOneGetsWhatIsWaitingAtOnce) {
  World queue({.single_active_consumer = true});
  queue.consume(1, 1);
  queue.consume(2);
  queue.publish("a");
  queue.publish("b");
  queue.take_log();
  queue.core.cancel(World::key(1));
  EXPECT_EQ(queue.take_log(), Log{"2:b"});
}

TEST(QueueCoreSingleActive, NextOneWaitsUntilAllReturnedMessagesAreBack) {
  for (QueueType type : {QueueType::kClassic, QueueType::kQuorum}) {
    World queue({.type = type, .single_active_consumer = true});
    queue.consume(1, 2);
    queue.consume(2);
    for (const char* body : {"a", "b", "c"}) queue.publish(body);
    queue.take_log();
    queue.core.cancel(World::key(1), Outstanding::kReturned);
    queue.core.requeue(queue.positions[1], 1, Return::kUnseen);
    EXPECT_EQ(queue.take_log(), Log{});
    queue.core.requeue(queue.positions[0], 1, Return::kFailed);
    EXPECT_EQ(queue.take_log(), (Log{"2:a!", "2:b", "2:c"}));
  }
}

TEST(QueueCoreSingleActive, PendingOfferDoesNotOvertakeAReturnedMessage) {
  for (const OrderRules& rules : {OrderRules{GroupBy{}, -1}, OrderRules{.time_header = "eta"}}) {
    QueueSettings settings{.single_active_consumer = true};
    settings.order = rules;
    World queue(settings);
    queue.consume(1, 2);
    queue.consume(2);
    for (const char* body : {"a", "b", "c"}) queue.publish(body, {}, true);
    queue.core.announced(UINT64_MAX);
    queue.core.acknowledge(queue.positions.at(0), 1);
    queue.core.cancel(World::key(1), Outstanding::kReturned);
    queue.core.requeue(queue.positions.at(1), 1, Return::kFailed);
    while (queue.core.choice().announcements().size() != 0) queue.core.announced(UINT64_MAX);
    EXPECT_EQ(queue.take_log(), (Log{"1:a", "1:b", "2:b!", "2:c"}));
  }
}

TEST(QueueCoreSingleActive, PriorityTakesOverInAQuorumQueueOnly) {
  for (QueueType type : {QueueType::kClassic, QueueType::kQuorum}) {
    World queue({.type = type, .single_active_consumer = true});
    queue.consume(1);
    queue.publish("a");
    queue.consume(2, 0, 10);
    queue.publish("b");
    const bool quorum = type == QueueType::kQuorum;
    EXPECT_EQ(queue.take_log(), quorum ? Log{"1:a"} : (Log{"1:a", "1:b"}));
    queue.core.acknowledge(queue.positions[0], 1);
    EXPECT_EQ(queue.take_log(), quorum ? Log{"2:b"} : Log{});
  }
}

}  // namespace
}  // namespace coney
