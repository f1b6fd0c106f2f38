#include "broker/bridge/transit.h"

#include <gtest/gtest.h>

#include <map>
#include <random>

#include "broker/model/message/message_draft.h"

namespace coney {
namespace {

class TransitTest : public testing::Test {
 protected:
  using Tags = std::vector<DeliveryTag>;
  using Acknowledgements = std::vector<Transit::Acknowledgement>;

  void deliver(DeliveryTag count) {
    for (DeliveryTag tag = 1; tag <= count; ++tag) {
      MessageRef message = MessageDraft().finish();
      tags_[&*message] = tag;
      transit_.add(tag, std::move(message));
    }
  }
  Tags send() {
    Tags sent;
    while (const Message* message = transit_.send_next()) sent.push_back(tags_.at(message));
    return sent;
  }
  // As the source does it.
  void take_acknowledged(std::set<DeliveryTag>& unacked) {
    for (const auto [tag, multiple] : transit_.take_acknowledgements()) {
      ASSERT_EQ(unacked.erase(tag), 1U);
      if (multiple) unacked.erase(unacked.begin(), unacked.lower_bound(tag));
    }
  }

  Transit transit_;
  std::map<const Message*, DeliveryTag> tags_;
};

TEST_F(TransitTest, AcknowledgesOnlyWhatIsConfirmed) {
  deliver(4);
  send();
  EXPECT_TRUE(transit_.take_acknowledgements().empty());
  transit_.confirm(4, false, true);
  transit_.confirm(2, true, true);
  EXPECT_EQ(transit_.take_acknowledgements(), (Acknowledgements{{4, false}, {2, true}}));
}

TEST_F(TransitTest, RepeatsOnlyWhatALostDestinationHasNotConfirmed) {
  deliver(4);
  send();
  transit_.confirm(2, false, true);
  transit_.destination_lost();
  EXPECT_EQ(send(), Tags{1});
  transit_.confirm(1, false, true);
  EXPECT_EQ(send(), (Tags{3, 4}));
}

TEST_F(TransitTest, ConfirmsFromBeforeALostSourceAcknowledgeNothing) {
  deliver(2);
  send();
  transit_.source_lost();
  deliver(2);
  send();
  transit_.confirm(2, true, true);
  transit_.confirm(99, true, true);
  EXPECT_TRUE(transit_.take_acknowledgements().empty());
}

TEST_F(TransitTest, WhatALostSourceHadSettledStays) {
  deliver(2);
  MessageRef settled = MessageDraft().finish();
  tags_[&*settled] = 0;
  transit_.add(0, std::move(settled));
  send();
  transit_.source_lost();
  transit_.destination_lost();
  EXPECT_EQ(send(), Tags{0});
  transit_.confirm(1, false, true);
  EXPECT_TRUE(transit_.take_acknowledgements().empty());
  EXPECT_EQ(transit_.bytes(), 0U);
}

TEST_F(TransitTest, TheSourceKeepsExactlyWhatHasNotArrivedWhateverIsAnswered) {
  std::mt19937_64 random(1);
  deliver(500);
  std::set<DeliveryTag> unacked;
  for (const auto& [message, tag] : tags_) unacked.insert(tag);
  std::set<DeliveryTag> missing = unacked;
  for (PublishSequence sequence = 0; !missing.empty(); transit_.retry()) {
    std::vector<std::pair<PublishSequence, DeliveryTag>> sent;
    for (const DeliveryTag tag : send()) sent.emplace_back(++sequence, tag);
    ASSERT_FALSE(sent.empty());
    std::shuffle(sent.begin(), sent.end(), random);
    for (const auto& [number, tag] : sent) {
      transit_.confirm(number, false, random() % 3 != 0 && missing.erase(tag) == 1);
    }
    take_acknowledged(unacked);
    ASSERT_EQ(unacked, missing);
  }
  EXPECT_EQ(transit_.bytes(), 0U);
}

}  // namespace
}  // namespace coney
