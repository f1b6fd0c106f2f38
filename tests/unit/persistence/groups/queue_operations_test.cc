#include "persistence/groups/queue_operations.h"

#include <gtest/gtest.h>

#include <random>

namespace coney {
namespace {

constexpr PublishOrigin kOrigin{{NodeNumber{3}, 1'000'000}, 70, 69};

std::vector<QueueOperation> read_all(std::string_view bytes) {
  OperationReader reader(bytes);
  std::vector<QueueOperation> list;
  while (const QueueOperation* one = reader.next()) list.push_back(*one);
  EXPECT_TRUE(reader.ok());
  return list;
}

TEST(QueueOperations, ComeBackAsTheyWere) {
  OperationWriter writer;
  writer.add(PublishOperation{1ULL << 56 | 5, kOrigin, {1234, {2, 3}, true}, "key", "body"});
  writer.add(RefuseOperation{kOrigin});
  writer.add(SettleOperation{7, 300});
  writer.add(ReturnOperation{8, 1, {4, 5}, 99});
  writer.add(StateOperation{50, {{1, 1}, {10, 49}}});
  const Payload payload = writer.take();
  EXPECT_TRUE(writer.empty());

  const auto list = read_all(*payload);
  ASSERT_EQ(list.size(), 5U);
  const auto& publish = std::get<PublishOperation>(list[0]);
  EXPECT_EQ(publish.position, 1ULL << 56 | 5);
  EXPECT_EQ(publish.origin.proxy, kOrigin.proxy);
  EXPECT_EQ(publish.origin.sequence, 70U);
  EXPECT_EQ(publish.origin.answered, 69U);
  EXPECT_EQ(publish.facts, (MessageFacts{1234, {2, 3}, true}));
  EXPECT_EQ(publish.prefix, "key");
  EXPECT_EQ(publish.data, "body");
  EXPECT_EQ(std::get<RefuseOperation>(list[1]).origin.sequence, 70U);
  EXPECT_EQ(std::get<SettleOperation>(list[2]).count, 300U);
  EXPECT_EQ(std::get<ReturnOperation>(list[3]).counts, (DeliveryCounts{4, 5}));
  EXPECT_EQ(std::get<ReturnOperation>(list[3]).ready_at, 99U);
  EXPECT_EQ(std::get<StateOperation>(list[4]).live, (std::vector<PositionRange>{{1, 1}, {10, 49}}));
}

TEST(QueueOperations, AnnotationsHaveKind8ForEver) {
  const std::string frozen = "\x08\x05\xac\x02map";
  OperationWriter writer;
  writer.add(AnnotateOperation{300, "map"});
  EXPECT_EQ(*writer.take(), frozen);
  const auto read = std::get<AnnotateOperation>(read_all(frozen).at(0));
  EXPECT_EQ(read.position, 300U);
  EXPECT_EQ(read.annotations, "map");
}

TEST(QueueOperations, KindsOfLaterVersionsArePassedOver) {
  OperationWriter writer;
  writer.add(SettleOperation{7, 1});
  const std::string later = std::string("\x40\x02xy", 4).append(*writer.take());
  EXPECT_EQ(read_all(later).size(), 1U);
}

TEST(QueueOperations, BytesThatAreNoneEndTheReader) {
  OperationWriter writer;
  writer.add(PublishOperation{5, kOrigin, {}, "key", "body"});
  const Payload whole = writer.take();
  for (std::size_t length = 1; length < whole->size(); ++length) {
    OperationReader reader(std::string_view(*whole).substr(0, length));
    EXPECT_FALSE(reader.next());
    EXPECT_FALSE(reader.ok());
  }
  std::mt19937 random(1);
  for (int round = 0; round < 20'000; ++round) {
    std::string bytes(random() % 40, '\0');
    for (char& byte : bytes) byte = static_cast<char>(random() % 8 == 0 ? random() : random() % 8);
    OperationReader reader(bytes);
    while (reader.next()) {
    }
  }
}

TEST(QueueOperations, ThoseOfStreamsKeepTheirBytesForEver) {
  using namespace std::string_literals;
  const std::string frozen =
      "\x01\x0d\x09\0\0\0\0\x07\0\0\x04\x01pru"s
      "\x09\x04\x03\x01\x02\x01"
      "\x0a\x05\x07\xac\x02\x05p"
      "\x0a\x02\0c"s;
  OperationWriter writer;
  writer.add(PublishOperation{9, {}, {.time = 7, .further = 2}, "p", "ru"});
  writer.add(AcceptOperation{{{NodeNumber{3}, 1}, 2, 1}});
  writer.add(TrackOperation{Tracked::kPublishingId, "p", 300, 5});
  writer.add(TrackOperation{Tracked::kOffset, "c"});
  EXPECT_EQ(*writer.take(), frozen);
  const auto list = read_all(frozen);
  ASSERT_EQ(list.size(), 4U);
  EXPECT_EQ(std::get<PublishOperation>(list[0]).facts, (MessageFacts{.time = 7, .further = 2}));
  EXPECT_EQ(std::get<AcceptOperation>(list[1]).origin.sequence, 2U);
  const auto &id = std::get<TrackOperation>(list[2]), &offset = std::get<TrackOperation>(list[3]);
  EXPECT_TRUE(id.kind == Tracked::kPublishingId && id.name == "p" && id.value == 300U &&
              id.follows == 5U);
  EXPECT_TRUE(offset.kind == Tracked::kOffset && offset.name == "c" && !offset.value &&
              !offset.follows);
}

TEST(QueueOperations, ACloseHasNoFields) {
  const std::string frozen("\x0c\0", 2);
  OperationWriter writer;
  writer.add(CloseOperation{});
  EXPECT_EQ(*writer.take(), frozen);
  EXPECT_TRUE(std::holds_alternative<CloseOperation>(read_all(frozen).at(0)));
}

TEST(QueueOperations, ATurnHasAKindOfItsOwn) {
  const std::string frozen = "\x0b\x03\x02\x07g";
  OperationWriter writer;
  writer.add(TrackOperation{Tracked::kTurn, "g", 7});
  EXPECT_EQ(*writer.take(), frozen);
  const auto turn = std::get<TrackOperation>(read_all(frozen).at(0));
  EXPECT_TRUE(turn.kind == Tracked::kTurn && turn.name == "g" && turn.value == 7U);
}

TEST(QueueOperations, ARunCannotBeginBeforeTheFirstPosition) {
  OperationWriter writer;
  writer.add(PublishOperation{1, {}, {.further = 2}, "p", "run"});
  const Payload bytes = writer.take();
  OperationReader reader(*bytes);
  EXPECT_EQ(reader.next(), nullptr);
  EXPECT_FALSE(reader.ok());
}

}  // namespace
}  // namespace coney
