#include "broker/queue/replicated/delivery_horizon.h"
#include "tests/unit/broker/queue/queue_nodes.h"

namespace coney::test {
namespace {

class RedeliveredFlag : public QueueNodes {
 protected:
  static constexpr std::size_t kBacklog = 200;

  RedeliveredFlag() {
    for (std::size_t n = 0; n != kBacklog; ++n) publish(2, std::to_string(n));
    run();
  }

  // Takes all messages at node 2, and counts the flagged ones, which must come first.
  std::size_t flagged() {
    std::size_t count = 0;
    bool has_seen_new = false;
    while (const auto got = ask(2, GetCall{.no_ack = true}).delivery) {
      EXPECT_FALSE(got->facts.redelivered && has_seen_new);
      got->facts.redelivered ? void(++count) : void(has_seen_new = true);
    }
    return count;
  }
};

TEST_F(RedeliveredFlag, NoMessageHasItAfterACrashWithoutConsumers) {
  lose(1);
  wait(1000);
  EXPECT_EQ(ask(2, CountCall{}).messages, kBacklog);
  EXPECT_EQ(flagged(), 0U);
}

TEST_F(RedeliveredFlag, AfterACrashItCoversTheCreditOfTheLostConsumerAndLittleMore) {
  consume(1, 10);
  lose(1);
  wait(1000);
  const std::size_t count = flagged();
  EXPECT_GE(count, 10U);
  EXPECT_LE(count, 10 + DeliveryHorizon::kMargin);
}

TEST_F(RedeliveredFlag, ALeaderWhoseAcksAreNotCommittedStopsAtItsHorizon) {
  consume(1, 10);
  node(2).is_up = node(3).is_up = false;
  for (std::size_t n = 0; n != node(1).host.delivered.size(); ++n) acknowledge(1, n);
  node(2).is_up = node(3).is_up = true;
  lose(1);
  wait(1000);
  EXPECT_EQ(node(1).host.delivered.size(), 10 + DeliveryHorizon::kMargin);
  EXPECT_EQ(flagged(), node(1).host.delivered.size());
}

TEST_F(RedeliveredFlag, AfterAHandoverOnlyDeliveredMessagesHaveIt) {
  for (int n = 0; n != 3; ++n) ask(1, GetCall{});
  transfer_to(2);
  lose(1);
  run();
  EXPECT_EQ(flagged(), 3U);
}

TEST_F(RedeliveredFlag, AConsumerWithALowPrefetchGetsTheWholeBacklog) {
  consume(3, 1);
  for (std::size_t n = 0; n != kBacklog; ++n) acknowledge(3, n);
  EXPECT_EQ(delivered(3).back(), std::to_string(kBacklog - 1));
}

TEST(DeliveryHorizon, IsUnknownAfterALeaderThatHasCommittedNone) {
  DeliveryHorizon horizon;
  horizon.apply({2, {at_level(4, 7)}});
  horizon.enter_term(3);
  EXPECT_EQ(horizon.inherited(4), 7U);
  EXPECT_EQ(horizon.inherited(5), 0U);
  horizon.enter_term(4);
  EXPECT_EQ(horizon.inherited(4), std::nullopt);
}

TEST(DeliveryHorizon, AnAdvanceInFrontOfARetreatAllowsNothing) {
  DeliveryHorizon horizon;
  horizon.enter_term(2);
  std::vector<HorizonOperation> logged;
  for (const QueuePosition end : {100, 10, 50}) {
    horizon.plan(0, 0, end, true);
    logged.push_back(horizon.take_change().value());
  }
  std::vector<QueuePosition> allowed;
  for (const HorizonOperation& operation : logged) {
    horizon.apply(operation);
    allowed.push_back(horizon.allowed(0));
  }
  EXPECT_EQ(allowed, (std::vector<QueuePosition>{0, 10, 50}));
}

}  // namespace
}  // namespace coney::test
