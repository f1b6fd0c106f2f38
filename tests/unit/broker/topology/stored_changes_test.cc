#include "broker/topology/stored_changes.h"

#include <gtest/gtest.h>

#include <random>

#include "tests/fuzz/changes_entry.h"
#include "tests/unit/persistence/fuzz_seeds.h"

namespace coney {
namespace {

using amqp::Table;
using amqp::Value;

// Some of everything, in random order.
class RandomChanges {
 public:
  explicit RandomChanges(std::uint64_t seed) : random_(seed) {}

  Changes some() {
    Changes changes;
    for (std::size_t count = below(20); count != 0; --count) changes.push_back(one());
    return changes;
  }

 private:
  std::size_t below(std::size_t limit) { return random_() % limit; }
  bool coin() { return below(2) == 0; }
  std::string text() {
    std::string text(below(below(8) == 0 ? 300 : 12), '\0');
    for (char& each : text) each = static_cast<char>(random_());
    return text;
  }
  std::optional<std::int64_t> number() {
    return coin() ? std::nullopt : std::optional(static_cast<std::int64_t>(random_()));
  }
  Table table() {
    Table table;
    for (std::size_t n = below(4); n != 0; --n) {
      table.append("k" + std::to_string(n), coin() ? Value::text(text()) : Value::int64(-5));
    }
    return table;
  }

  Change one() {
    switch (below(12)) {
      case 0:
        return VhostPut{share(
            VhostRecord{text(), text(), {text(), text()}, text(), number(), number(), coin()})};
      case 1:
        return UserPut{
            share(UserRecord{text(), text(), PasswordHashing::kMd5, {text()}, number(), number()})};
      case 2:
        return PermissionPut{share(PermissionRecord{text(), text(), text(), text(), text()})};
      case 3:
        return PolicyPut{share(
            PolicyRecord{text(), coin(), text(), text(), PolicyTarget::kStreams, -1.5, table()})};
      case 4:
        return ParameterPut{share(ParameterRecord{text(), text(), text(), text()})};
      case 5:
        return ExchangePut{
            share(ExchangeRecord{text(), text(), text(), coin(), coin(), coin(), table()})};
      case 6:
        return QueuePut{
            .record = share(QueueRecord{text(), text(), text(), coin(), coin(), coin(), table()}),
            .owner = {ShardId{3}, 70'000, 5},
            .stored_id = StoredQueueId{random_()}};
      case 7:
        return BindingPut{share(
            BindingRecord{text(), text(), DestinationKind::kExchange, text(), text(), table()})};
      case 8:
        return QueueRemoved{text(), text(), {}};
      case 9:
        return PolicyRemoved{text(), coin(), text()};
      case 10:
        return TopicPermissionRemoved{text(), text(), text()};
      case 11:
        return NodePut{share(NodeRecord{NodeNumber{7}, text(), MemberId{random_()}, coin()})};
      default:
        return TracingPut{text(), coin()};
    }
  }

  std::mt19937_64 random_;
};

TEST(StoredChanges, AreReadAsTheyWereWritten) {
  for (std::uint64_t seed = 1; seed != 300; ++seed) {
    const Changes changes = RandomChanges(seed).some();
    const std::string bytes = encode_changes(changes);
    const auto read = decode_changes(bytes);
    ASSERT_TRUE(read) << seed;
    ASSERT_EQ(read->size(), changes.size()) << seed;
    EXPECT_EQ(encode_changes(*read), bytes) << seed;
  }
}

TEST(StoredChanges, RecordsAreWhole) {
  const QueueRecord record{
      "v", "q", "quorum", true, false, false, {{"x-max-length", Value::int32(7)}}};
  const QueuePut put{.record = share(record),
                     .id = {ShardId{1}, 2, 3},
                     .stored_id = StoredQueueId{9},
                     .from_disk = true};
  const auto read = decode_changes(encode_changes({put}));
  const auto& again = std::get<QueuePut>(read->at(0));
  EXPECT_EQ(*again.record, record);
  EXPECT_EQ(again.stored_id, StoredQueueId{9});
  EXPECT_EQ(again.id, put.id);
  EXPECT_FALSE(again.from_disk);
}

TEST(StoredChanges, EachNodeHasAPlaceOfItsOwnForAReplicatedQueue) {
  const std::vector<MemberId> members = {MemberId{0x101}, MemberId{0x202}};
  const QueuePut put{.record = share(QueueRecord{.vhost = "v", .name = "q"}),
                     .id = {ShardId{1}, 2, 3},
                     .stored_id = StoredQueueId{9},
                     .members = members,
                     .bootstrap_count = 2};
  const auto read =
      decode_changes(encode_changes({put, QueueMembersPut{"v", "q", {}, members, 1}}));
  ASSERT_TRUE(read && read->size() == 2);
  EXPECT_EQ(std::get<QueuePut>(read->at(0)).members, members);
  EXPECT_FALSE(std::get<QueuePut>(read->at(0)).id.valid());
  EXPECT_EQ(std::get<QueueMembersPut>(read->at(1)).members, members);
  EXPECT_EQ(std::get<QueuePut>(read->at(0)).bootstrap_count, 2U);
  EXPECT_EQ(std::get<QueueMembersPut>(read->at(1)).bootstrap_count, 1U);
}

TEST(StoredChanges, WhatFollowsFromOthersIsLeftOut) {
  EXPECT_EQ(encode_changes({QueueSettingsPut{"v", "q", {}, plain_queue_settings()},
                            ExchangeAlternatePut{"v", "e", "a"}}),
            "");
}

TEST(StoredChanges, ChangesOfANewerVersionArePassedOver) {
  const std::string known = encode_changes({UserRemoved{"u"}});
  const auto read = decode_changes(std::string("\x7F\x03new", 5) + known);
  ASSERT_TRUE(read);
  ASSERT_EQ(read->size(), 1U);
  EXPECT_EQ(std::get<UserRemoved>(read->at(0)).name, "u");
}

TEST(StoredChanges, ChangesOfANewerVersionThatAreNeededAreNotPassedOver) {
  EXPECT_FALSE(decode_changes(std::string("\x80\x03new", 5)));
}

TEST(StoredChanges, FuzzSeeds) {
  run_seeds("changes", fuzz::changes);
}

TEST(StoredChanges, DamagedBytesAreNone) {
  const std::string bytes = encode_changes(RandomChanges(7).some());
  for (std::size_t length = 1; length < bytes.size(); length += 3) {
    const auto read = decode_changes(bytes.substr(0, length));  // whole changes, or none
    if (!read) continue;
    EXPECT_EQ(encode_changes(*read), bytes.substr(0, length));
  }
}

}  // namespace
}  // namespace coney
