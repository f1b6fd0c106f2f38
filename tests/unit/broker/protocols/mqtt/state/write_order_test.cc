#include "broker/protocols/mqtt/state/write_order.h"

#include <gtest/gtest.h>

#include <array>
#include <string>
#include <vector>

namespace coney {
namespace {

// The nodes have been started together, so their uptimes agree.
class WriteOrders : public testing::Test {
 protected:
  struct Node {
    KeyedIndex index{{}, true};
    LeadersClock clock{0};
    WriteOrder order{index, clock};
  };
  struct Write {
    Node& node;
    std::string value;
    WriteOrder::Write order;
    std::optional<KeyVersion> version{};
  };

  WriteOrders() {
    mark();
    for (Node& node : nodes_) read(node);
  }

  void elect(std::uint64_t origin) { leaders_origin_ = origin; }
  void mark() { log_.push_back(KeyedRecord{"+"}.encode()); }
  void store_other_topic() { log_.push_back(KeyedRecord{"other", {}, "x"}.encode(KeyVersion{})); }
  void store(const Write& write) {
    if (write.version) log_.push_back(KeyedRecord{"t", {}, write.value}.encode(write.version));
  }
  void read(Node& node) {
    node.clock.note(leaders_origin_ / 1000, leaders_origin_ + now_, now_, now_);
    for (QueuePosition at = node.index.end(); at != log_.size(); ++at) {
      const auto replaced = node.index.apply(at, log_[at], now_);
      if (replaced && replaced->key == "+") node.order.note_mark(at);
    }
  }
  // Half a second passes after the write has begun.
  Write begin(Node& node, std::string value) {
    const std::uint64_t began_at = std::exchange(now_, now_ + 500);
    return {node, std::move(value), node.order.begin(began_at, 0, true)};
  }
  void stamp(Write& write) {
    read(write.node);
    write.version = write.node.order.stamp(write.order, "t", now_);
  }
  void stamp_and_store(Write& write) {
    stamp(write);
    store(write);
  }
  std::string value() {
    read(nodes_[2]);
    return std::string(nodes_[2].index.find("t")->value());
  }

  std::uint64_t now_ = 1000, leaders_origin_ = 5'000'000;
  std::vector<MessageRef> log_;
  std::array<Node, 3> nodes_;
};

TEST_F(WriteOrders, ALaterWriteInFlightBeatsAnEarlierOneThatHasReadMoreOfTheLog) {
  Write early = begin(nodes_[0], "early");
  Write late = begin(nodes_[1], "late");
  stamp(late);
  store_other_topic();
  stamp(early);
  store(late);
  store(early);
  EXPECT_EQ(value(), "late");
}

TEST_F(WriteOrders, ALaterWriteWinsWithItsSecondStampIfAnEarlierOneHasANewEpoch) {
  Write early = begin(nodes_[0], "early");
  Write late = begin(nodes_[1], "late");
  stamp(late);
  mark();
  stamp(early);
  store(late);
  store(early);
  stamp_and_store(late);
  EXPECT_EQ(value(), "late");
  EXPECT_FALSE(late.order.is_overtaken);
}

TEST_F(WriteOrders, ASecondStampDoesNotBringBackAValueThatHasBeenReplaced) {
  Write early = begin(nodes_[0], "early");
  stamp_and_store(early);
  Write late = begin(nodes_[1], "late");
  stamp_and_store(late);
  mark();
  stamp_and_store(early);
  EXPECT_EQ(value(), "late");
  EXPECT_FALSE(early.order.is_overtaken);
}

TEST_F(WriteOrders, AWriteThatHasLostByAClockThatItNeverReadIsNotAcknowledged) {
  Write early = begin(nodes_[0], "early");
  Write late = begin(nodes_[1], "late");
  stamp(late);
  elect(7'000'000);
  mark();
  stamp_and_store(early);
  elect(9'000'000);
  mark();
  store(late);
  stamp(late);
  EXPECT_TRUE(late.order.is_overtaken);
}

TEST_F(WriteOrders, AHeldUpWriteYieldsToALaterOneThatIsStored) {
  Write early = begin(nodes_[0], "early");
  Write late = begin(nodes_[1], "late");
  stamp_and_store(late);
  elect(9'000'000);
  mark();
  stamp_and_store(early);
  EXPECT_EQ(value(), "late");
  EXPECT_TRUE(early.order.is_overtaken);
}

TEST_F(WriteOrders, AHeldUpWriteBeforeTheFirstReadingYieldsOnlyToALaterOne) {
  for (const bool is_rival_later : {false, true}) {
    Node unread;
    const std::uint64_t began_at = is_rival_later ? now_ : now_ + 1000;
    Write held{unread, "held", unread.order.begin(began_at, 0, false)};
    now_ += 500;
    Write rival = begin(nodes_[1], "rival");
    stamp_and_store(rival);
    now_ += 2000;
    elect(leaders_origin_ - 1);
    mark();
    stamp_and_store(held);
    EXPECT_EQ(value(), is_rival_later ? "rival" : "held");
    EXPECT_EQ(held.order.is_overtaken, is_rival_later);
    elect(leaders_origin_ + 1);
  }
}

TEST_F(WriteOrders, AWriteThatCameBeforeTheFirstReadingYieldsToALaterOneInThatReading) {
  for (const std::uint64_t waited : {1500U, 2500U}) {
    Write rival = begin(nodes_[1], "rival");
    stamp_and_store(rival);
    now_ += 1500;
    Node paused;
    read(paused);
    paused.order.note_reading(now_, true);
    Write held{paused, "held", paused.order.begin(now_, waited, true)};
    stamp_and_store(held);
    EXPECT_EQ(value(), waited > 2000 ? "rival" : "held");
    now_ += 5000;
  }
}

// Twenty seconds back, the node knows the leader's clock only to some 600 ms.
TEST_F(WriteOrders, AWriteLongBeforeTheFirstReadingYieldsIfTheOrderIsUnknown) {
  Node unread;
  Write held{unread, "held", unread.order.begin(now_, 0, false)};
  now_ += 300;
  Write rival = begin(nodes_[1], "rival");
  stamp_and_store(rival);
  now_ += 20'000;
  stamp_and_store(held);
  EXPECT_EQ(value(), "rival");
  EXPECT_TRUE(held.order.is_overtaken);
}

// The node has last looked before the log had a leader.
TEST_F(WriteOrders, AHeldUpWriteIsNotAcknowledgedIfItsNodeNeverReadTheRivalsClock) {
  Node idle;
  Write rival = begin(nodes_[1], "rival");
  stamp_and_store(rival);
  Write held = begin(idle, "held");
  now_ += 2000;
  elect(9'000'000);
  mark();
  stamp_and_store(held);
  EXPECT_EQ(value(), "rival");
  EXPECT_TRUE(held.order.is_overtaken);
}

TEST_F(WriteOrders, AHeldUpWriteDoesNotYieldWhereItsNodesEarlierWriteHasWon) {
  for (const bool is_stored_first : {true, false}) {
    Write first{nodes_[0], "first", nodes_[0].order.begin(now_, 0, true)};
    now_ += 300;
    Write rival = begin(nodes_[1], "rival");
    stamp_and_store(rival);
    Write second{nodes_[0], "second", nodes_[0].order.begin(now_, 750, true)};
    stamp(first);
    if (is_stored_first) store(first);
    stamp(second);
    if (!is_stored_first) store(first);
    store(second);
    EXPECT_EQ(value(), "second");
    EXPECT_FALSE(second.order.is_overtaken);
  }
}

TEST_F(WriteOrders, AWriteThatHasLostTooLongAgoToTellTheOrderIsNotAcknowledged) {
  Write early = begin(nodes_[0], "early");
  Write late = begin(nodes_[1], "late");
  stamp(late);
  elect(7'000'000);
  mark();
  stamp_and_store(early);
  store(late);
  now_ += 60'000;
  stamp(late);
  EXPECT_TRUE(late.order.is_overtaken);
}

TEST_F(WriteOrders, ASecondStampDoesNotUndoADeletionThatHasBeenCollected) {
  Write write = begin(nodes_[0], "deleted");
  stamp_and_store(write);
  log_.push_back(KeyedRecord{"t"}.encode());
  mark();
  read(nodes_[0]);
  nodes_[0].index.forget_garbage(nodes_[0].index.due_garbage(now_, 100).size());
  write.order.has_stored_value = true;
  stamp(write);
  EXPECT_FALSE(write.version);
  EXPECT_TRUE(write.order.is_overtaken);
}

TEST_F(WriteOrders, AnAbandonedWriteLosesAlthoughItsLeadersClockWasAhead) {
  Write early = begin(nodes_[0], "early");
  stamp(early);
  elect(1'000'000);
  mark();
  Write late = begin(nodes_[1], "late");
  stamp_and_store(late);
  store(early);
  EXPECT_EQ(value(), "late");
}

TEST_F(WriteOrders, AWriteReplacesAStoredValueWhateverItsStampSays) {
  const std::uint64_t future = nodes_[0].clock.stamp(now_ + 60'000);
  for (const std::optional<KeyVersion> stamp :
       {std::optional(KeyVersion{1, future}), std::optional<KeyVersion>()}) {
    log_.push_back(KeyedRecord{"t", {}, "stored"}.encode(stamp));
    Write write = begin(nodes_[0], "new");
    stamp_and_store(write);
    EXPECT_EQ(value(), "new");
  }
}

TEST_F(WriteOrders, TimesAlsoOrderTheWritesThatReplaceAValueWithoutAStamp) {
  log_.push_back(KeyedRecord{"t", {}, "of 0.4.0"}.encode());
  for (Node& node : nodes_) read(node);
  Write early = begin(nodes_[0], "early");
  Write late = begin(nodes_[1], "late");
  stamp(early);
  stamp_and_store(late);
  store(early);
  EXPECT_EQ(value(), "late");
}

}  // namespace
}  // namespace coney
