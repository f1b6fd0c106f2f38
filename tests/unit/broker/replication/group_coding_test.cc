#include "broker/replication/group_coding.h"

#include <gtest/gtest.h>

#include "tests/unit/broker/queue/queue_ports.h"

namespace coney {
namespace {

std::string bytes_of(const GroupMessage& message) {
  ParcelWriter bytes;
  write_group_message(bytes, message);
  return bytes.take_joined();
}

std::optional<GroupMessage> message_of(const std::string& bytes) {
  const Payload whole = Payload::of(bytes);
  return decode_group_message(*whole, whole);
}

TEST(GroupCoding, LargeEntriesAreSharedAndSmallOnesKeepNoBatchAlive) {
  RaftMessage message{};
  message.kind = kEngineAppend;
  message.list = {{1, RaftEntry::Kind::kOperations, Payload::of(std::string(100'000, 'x'))},
                  {1, RaftEntry::Kind::kOperations, Payload::of("small")}};
  ParcelWriter bytes;
  write_group_message(bytes, message);
  EXPECT_EQ(bytes.take().at(1).owner(), message.list[0].payload.owner());
  const Payload whole = Payload::of(bytes_of(message));
  const auto read = std::get<RaftMessage>(decode_group_message(*whole, whole).value());
  EXPECT_EQ(*read.list[0].payload, *message.list[0].payload);
  EXPECT_EQ(read.list[0].payload.owner(), whole.owner());
  EXPECT_NE(read.list[1].payload.owner(), whole.owner());
}

TEST(GroupCoding, FieldsOfLinksTakeNoBytesUnlessTheyAreSet) {
  using namespace std::string_literals;
  const ProxyId from{NodeNumber{2}, 3};
  EXPECT_EQ(bytes_of(ProxyMessage{from, 4, CreditRequest{5, 6, 7}}), "\1\2\3\4\4\5\6\7"s);
  EXPECT_EQ(bytes_of(ProxyMessage{from, 4, SettleRequest{5, 6, 7}}), "\1\2\3\4\2\5\6\7\0\0\0"s);
  EXPECT_EQ(bytes_of(LeaderMessage{4, PublishedNotice{5, false, 7}}), "\2\4\1\5\0\7"s);
}

TEST(GroupCoding, FieldsOfLinksAreReadAsTheyWereWritten) {
  const auto asked = [](auto request) {
    const GroupMessage read = message_of(bytes_of(ProxyMessage{{}, 4, request})).value();
    return std::get<decltype(request)>(std::get<ProxyMessage>(read).what);
  };
  const auto said = [](auto notice) {
    const GroupMessage read = message_of(bytes_of(LeaderMessage{4, notice})).value();
    return std::get<decltype(notice)>(std::get<LeaderMessage>(read).what);
  };
  const LinkGrant grant{300, 2, true, true};
  EXPECT_EQ(asked(CreditRequest{.grant = grant}).grant, grant);
  EXPECT_EQ(*asked(SettleRequest{.annotations = Payload::of("map")}).annotations, "map");
  EXPECT_TRUE(said(PublishedNotice{.lacks_disk = true}).lacks_disk);
  const LinkNotice notice{LinkNotice::Kind::kAvailable, 2, 9};
  EXPECT_EQ(said(ConsumerNotice{1, notice}).notice, notice);
}

TEST(GroupCoding, MessageIsReadAsItWasWritten) {
  RaftMessage message{};
  message.kind = kEngineInstall;
  message.version = 2;
  message.granted = true;
  message.term = 300;
  message.index = 1'000'000;
  message.commit = 7;
  message.from = MemberId{0x105};
  message.to = MemberId{0x206};
  message.leader_time = 12'345;
  message.entries = 2;
  message.list = {{300, RaftEntry::Kind::kNothing, nullptr},
                  {301, RaftEntry::Kind::kOperations, std::make_shared<const std::string>("x")}};
  message.members = {{MemberId{0x105}, true}};
  message.state = std::make_shared<const std::string>("");
  const std::string bytes = encode_raft_message(message);
  const auto read = decode_raft_message(bytes);
  ASSERT_TRUE(read);
  EXPECT_EQ(encode_raft_message(*read), bytes);
  EXPECT_EQ(read->kind, kEngineInstall);
  EXPECT_EQ(read->index, 1'000'000U);
  EXPECT_EQ(read->from, MemberId{0x105});
  EXPECT_EQ(read->entries, 2U);
  EXPECT_EQ(*read->list[1].payload, "x");
  EXPECT_EQ(read->members, message.members);
  ASSERT_TRUE(read->state);
}

TEST(GroupCoding, ARaftMessageOfAnUnknownKindIsRefused) {
  RaftMessage message{};
  for (const int kind : {0, kEngineElectNow + 1}) {
    message.kind = static_cast<std::uint8_t>(kind);
    EXPECT_FALSE(decode_raft_message(encode_raft_message(message)));
  }
}

TEST(GroupCoding, ProxiesAndLeadersAreUnderstood) {
  const Payload text = std::make_shared<const std::string>("text");
  const std::vector<GroupMessage> all = {
      ProxyMessage{{NodeNumber{3}, 7}, 9, AttachRequest{5, {text, text}, {{70'000, 2}, {1, 0}}}},
      ProxyMessage{{NodeNumber{3}, 7},
                   9,
                   PublishRequest{6, 5, test::queue_message("small"), {1, {2, 3}, true}}},
      ProxyMessage{{NodeNumber{3}, 7}, 9, SettleRequest{1, 2, 3, Settlement::kGiveBack, true}},
      LeaderMessage{
          9,
          DeliveryNotice{
              70'000, true, test::queue_message(std::string(100'000, 'x')), 4, false, {1, 2}}},
      LeaderMessage{9, OwnDeliveryNotice{6, {70'000, true, {}, 4, false, {1, 2}}}},
      LeaderMessage{9, CallAnswer{8, text}},
      RepairRequest{7, 300},
      SurveyMessage{MemberId{0x101},
                    5,
                    true,
                    {ReplicaReport::State::kComplete,
                     true,
                     4,
                     3,
                     900,
                     {{MemberId{0x102}, true}},
                     true,
                     {MemberId{0x101}},
                     {7}}},
      RepairPart{{7, 300}, text, 200, true},
      CopyPart{1, text, false, 300}};
  for (const GroupMessage& message : all) {
    const std::string bytes = bytes_of(message);
    const auto read = message_of(bytes);
    ASSERT_TRUE(read) << message.index();
    EXPECT_EQ(read->index(), message.index());
    EXPECT_EQ(bytes_of(*read), bytes) << message.index();
  }
  const auto read = message_of(bytes_of(all[0]));
  const auto& attach = std::get<AttachRequest>(std::get<ProxyMessage>(*read).what);
  EXPECT_EQ(attach.held, (std::vector<HeldMessage>{{70'000, 2}, {1, 0}}));
}

TEST(GroupCoding, ProxyOfAnOlderNodeDoesNotTakeItsOwnMessages) {
  const auto takes_own = [](const std::string& bytes) {
    const GroupMessage read = message_of(bytes).value();
    return std::get<AttachRequest>(std::get<ProxyMessage>(read).what).takes_own;
  };
  const std::string bytes = bytes_of(ProxyMessage{{}, 9, AttachRequest{.takes_own = true}});
  EXPECT_TRUE(takes_own(bytes));
  EXPECT_FALSE(takes_own(bytes.substr(0, bytes.size() - 2)));
}

TEST(GroupCoding, DamagedBytesAreNone) {
  RaftMessage message{};
  message.kind = kEngineAppend;
  message.list = {{1, RaftEntry::Kind::kOperations, std::make_shared<const std::string>("abcdef")}};
  const std::string bytes = encode_raft_message(message);
  EXPECT_FALSE(decode_raft_message(bytes.substr(0, bytes.size() - 8)));
}

}  // namespace
}  // namespace coney
