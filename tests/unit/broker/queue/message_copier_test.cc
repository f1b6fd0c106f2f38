#include <gtest/gtest.h>

#include <cstddef>
#include <string>
#include <variant>

#include "broker/model/message/stored_message.h"
#include "tests/unit/broker/queue/queue_nodes.h"

namespace coney::test {
namespace {

// Node 3 has missed a backlog, of which the leader has each message in a chunk of its own.
class CopyOfAQueue : public QueueNodes {
 protected:
  static constexpr std::size_t kMessages = 1000;

  CopyOfAQueue() {
    node(1).journal.set_window(1);
    lose(3);
    for (std::size_t n = 0; n != kMessages; ++n) {
      publish(1, body_of(n));
      run();
    }
  }

  static std::string body_of(std::size_t n) { return std::string(1000, 'x') + std::to_string(n); }

  void expect_all_messages_at_the_copy() {
    transfer_to(3);
    for (std::size_t n = 0; n != kMessages; ++n) {
      const auto got = ask(3, GetCall{.no_ack = true}).delivery;
      ASSERT_TRUE(got && got->message->body() == body_of(n)) << n;
    }
  }
};

TEST_F(CopyOfAQueue, SmallChunksShareAPart) {
  std::size_t parts = 0;
  change_on_wire_ = [&parts](const OnItsWay& each) {
    parts += std::holds_alternative<CopyPart>(each.message) ? 1 : 0;
  };
  bring_back(3);
  wait(5000);
  EXPECT_GT(parts, 1U);
  EXPECT_LT(parts, kMessages / 20);
  expect_all_messages_at_the_copy();
}

TEST_F(CopyOfAQueue, HasTheMessagesOfAPurgeThatIsNeverCommitted) {
  node(2).is_up = false;
  node(1).queue->call(PurgeCall{}, {.then = [](const auto&) {}});
  run();
  ASSERT_EQ(node(1).queue->report().gauges.messages_ready, 0U);
  change_on_wire_ = [this](const OnItsWay& each) {
    const auto* part = std::get_if<CopyPart>(&each.message);
    if (part && part->is_last) held_raft_.emplace();
  };
  bring_back(3);
  for (int tries = 0; tries != 500 && !held_raft_; ++tries) wait(10);
  ASSERT_TRUE(held_raft_);
  lose(1);
  held_raft_.reset();
  bring_back(2);
  set_reachable(1, false);
  wait(5000);
  expect_all_messages_at_the_copy();
}

using SecondCopy = QueueNodes;

// A new leader's snapshot can end before the messages that its predecessor has already sent.
TEST_F(SecondCopy, KeepsTheMessagesBehindItsSnapshot) {
  const ReplicaQueue made = node(3).make_replica(node(3).settings, node(3).place);
  made.queue->bootstrap();
  auto& queue = dynamic_cast<MessageQueue&>(*made.queue);
  MessageCopier copier(queue, dynamic_cast<MessageReplica&>(*queue.replication()));
  const auto snapshot_of = [](PositionRange live) {
    OperationWriter snapshot;
    snapshot.add(StateOperation{live.last + 1, {live}});
    return snapshot.take();
  };
  const MessageRef message = queue_message("m");
  const StoredMessage stored(*message);
  OperationWriter five;
  for (QueuePosition position = 0; position != 5; ++position)
    five.add(PublishOperation{position, {}, {}, stored.prefix(), stored.data()});
  copier.begin_copy(*snapshot_of({0, 1}));
  copier.copy(five.take());
  copier.end_copy();
  ASSERT_EQ(queue.core().ready_count(), 5U);
  copier.begin_copy(*snapshot_of({1, 2}));
  copier.end_copy();
  EXPECT_EQ(queue.core().ready_count(), 4U);
}

}  // namespace
}  // namespace coney::test
