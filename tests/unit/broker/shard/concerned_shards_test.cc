#include "broker/shard/concerned_shards.h"

#include <gtest/gtest.h>

#include "broker/shard/inbox.h"

namespace coney {
namespace {

TEST(ConcernedShards, ABoundQueueWakesOnlyItsOwnShard) {
  const Changes changes{QueuePut{share(QueueRecord{}), {local_shard(5), 0, 1}},
                        BindingPut{share(BindingRecord{})}};
  EXPECT_EQ(concerned_shards({}, changes, 64), 1U << 5);
  EXPECT_TRUE(concerned_shards({}, {UserRemoved{"u"}}, 64).all());
}

TEST(Inbox, ASleepingShardKeepsOnlyTheNewestVersionInFrontOfEachMail) {
  Inbox inbox;
  const CatalogUpdatePtr older = share(CatalogUpdate{}), newer = share(CatalogUpdate{});
  EXPECT_FALSE(inbox.leave_version(older));
  EXPECT_FALSE(inbox.leave_version(newer));
  std::vector<Mail> mail;
  mail.emplace_back(ShutDownMail{});
  EXPECT_TRUE(inbox.append(mail));
  EXPECT_FALSE(inbox.leave_version(share(CatalogUpdate{})));
  inbox.take(mail);
  ASSERT_EQ(mail.size(), 3U);
  EXPECT_EQ(std::get<ChangesMail>(mail[0]).update, newer);
  EXPECT_FALSE(inbox.await_version());
  EXPECT_TRUE(inbox.leave_version(newer));
}

}  // namespace
}  // namespace coney
