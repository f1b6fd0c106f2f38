#include "broker/replication/leader_session.h"

#include <gtest/gtest.h>

#include "tests/unit/broker/queue/queue_ports.h"

namespace coney {
namespace {

constexpr NodeNumber kOne{1};
constexpr NodeNumber kTwo{2};

class Clients final : public SessionClients {
 public:
  void answered(Sequence sequence, bool stored) override { answers.push_back({sequence, stored}); }
  void deliver(const DeliveryNotice& delivery) override { delivered.push_back(delivery.position); }
  void lost(QueuePosition position) override { taken.push_back(position); }

  std::vector<std::pair<Sequence, bool>> answers;
  std::vector<QueuePosition> delivered, taken;
};

class LeaderSessionTest : public ::testing::Test {
 protected:
  void publish(const char* text) { front_.publish(test::queue_message(text)); }
  // What goes to the leader: a for attach, the texts of publishes, s for settlements.
  std::string sent() {
    std::string text;
    for (const ProxyMessage& message : front_.take_messages()) {
      if (std::holds_alternative<AttachRequest>(message.what)) text += "a";
      if (std::holds_alternative<SettleRequest>(message.what)) text += "s";
      if (const auto* one = std::get_if<PublishRequest>(&message.what))
        text += one->message->body();
    }
    return text;
  }

  Clients clients_;
  LeaderSession front_{{NodeNumber{3}, 1}, clients_};
};

TEST_F(LeaderSessionTest, KeepsWhatComesUntilSomebodyLeads) {
  publish("1");
  EXPECT_EQ(sent(), "");
  front_.receive(kOne, {1, LeadsNotice{}});
  publish("2");
  EXPECT_EQ(sent(), "a12");
}

TEST_F(LeaderSessionTest, AttachesOnceToALeaderThatAnnouncesItselfTwice) {
  publish("1");
  front_.receive(kOne, {1, LeadsNotice{}});
  EXPECT_EQ(sent(), "a1");
  front_.receive(kOne, {1, LeadsNotice{}});
  EXPECT_EQ(sent(), "");
  front_.disconnected(kOne);
  front_.receive(kOne, {1, LeadsNotice{}});
  EXPECT_EQ(sent(), "a1");
}

TEST_F(LeaderSessionTest, SendsTheNextLeaderWhatIsNotAnswered) {
  front_.receive(kOne, {1, LeadsNotice{}});
  publish("1");
  publish("2");
  front_.receive(kOne, {1, PublishedNotice{1, true}});
  sent();
  front_.receive(kTwo, {2, LeadsNotice{}});
  EXPECT_EQ(sent(), "a2");
  EXPECT_EQ(front_.leader(), kTwo);
}

TEST_F(LeaderSessionTest, AnswersClientsOnce) {
  front_.receive(kOne, {1, LeadsNotice{}});
  publish("1");
  front_.receive(kOne, {1, PublishedNotice{1, false}});
  front_.receive(kOne, {1, PublishedNotice{1, false}});
  EXPECT_EQ(clients_.answers, (std::vector<std::pair<Sequence, bool>>{{1, false}}));
}

TEST_F(LeaderSessionTest, DeliversOnlyThoseOfItsOwnPublishesThatItStillHas) {
  front_.receive(kOne, {1, LeadsNotice{}});
  publish("1");
  publish("2");
  front_.receive(kOne, {1, PublishedNotice{1, true}});
  for (const Sequence publish : {0U, 1U, 2U, 3U}) {
    front_.receive(kOne, {1, OwnDeliveryNotice{publish, {10 + publish, false, {}}}});
  }
  EXPECT_EQ(clients_.delivered, std::vector<QueuePosition>{12});
}

TEST_F(LeaderSessionTest, PassesOverWhoLedBefore) {
  front_.receive(kTwo, {2, LeadsNotice{}});
  front_.receive(kOne, {1, DeliveryNotice{5, false, {}}});
  front_.receive(kOne, {1, LeadsNotice{}});
  EXPECT_TRUE(clients_.delivered.empty());
  EXPECT_EQ(front_.leader(), kTwo);
}

TEST_F(LeaderSessionTest, SaysAgainWhatIsHeldAndWhatWasSettled) {
  front_.receive(kOne, {1, LeadsNotice{}});
  front_.receive(kOne, {1, DeliveryNotice{5, false, {}}});
  front_.receive(kOne, {1, DeliveryNotice{6, false, {}}});
  front_.settle(5, 1, Settlement::kAcknowledge);
  sent();
  front_.receive(kTwo, {2, LeadsNotice{}});
  const auto messages = front_.take_messages();
  ASSERT_EQ(messages.size(), 2U);
  EXPECT_EQ(std::get<AttachRequest>(messages[0].what).held,
            (std::vector<HeldMessage>{{6, 0}, {5, 0}}));
  EXPECT_EQ(std::get<SettleRequest>(messages[1].what).first, 5U);
}

TEST_F(LeaderSessionTest, WhatWasLostIsNotSettled) {
  front_.receive(kOne, {1, LeadsNotice{}});
  front_.receive(kOne, {1, DeliveryNotice{5, false, {}}});
  front_.receive(kOne, {1, LostNotice{5}});
  sent();
  front_.settle(5, 1, Settlement::kAcknowledge);
  EXPECT_EQ(sent(), "");
  EXPECT_EQ(clients_.taken, (std::vector<QueuePosition>{5}));
}

}  // namespace
}  // namespace coney
