#include "broker/shard/queue_table.h"

#include <gtest/gtest.h>

#include "broker/queue/local/message_queue.h"
#include "tests/unit/broker/queue/queue_ports.h"

namespace coney {
namespace {

class QueueTableTest : public testing::Test {
 protected:
  static QueueId id_of(std::uint32_t generation) { return {ShardId{0}, 3, generation}; }
  void put_and_take(std::uint32_t generation) {
    table_.put(std::make_unique<MessageQueue>(host_, journal_, id_of(generation),
                                              std::make_shared<QueueRecord>(),
                                              plain_queue_settings(), StoredQueueId{}));
    table_.take(id_of(generation));
  }

  test::FakeHost host_;
  test::FakeJournal journal_;
  QueueTable table_{ShardId{0}, 100};
};

TEST_F(QueueTableTest, KnowsTheQueuesThatThisIncarnationHasDeleted) {
  put_and_take(101);
  put_and_take(102);
  EXPECT_TRUE(table_.has_had(id_of(101)));
  EXPECT_TRUE(table_.has_had(id_of(102)));
  EXPECT_FALSE(table_.has_had(id_of(100)));
  EXPECT_FALSE(table_.has_had(id_of(103)));
}

// Other nodes may publish to such an id, and must not get the confirms of a deleted queue.
TEST_F(QueueTableTest, HasNotHadAnIdWhoseDeclarationWasTakenBack) {
  put_and_take(102);
  EXPECT_FALSE(table_.has_had(id_of(101)));
  put_and_take(104);
  EXPECT_FALSE(table_.has_had(id_of(101)));
  EXPECT_FALSE(table_.has_had(id_of(103)));
  EXPECT_TRUE(table_.has_had(id_of(104)));
}

}  // namespace
}  // namespace coney
