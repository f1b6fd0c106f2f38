#include "broker/queue/replicated/joined_slices.h"

#include "tests/unit/broker/queue/queue_nodes.h"

namespace coney::test {
namespace {

// The queue answers each call with one message, as one does whose chunks are that small.
class JoinedSlicesTest : public testing::Test {
 protected:
  BrowseSlice browse(const BrowseCall& call) {
    const auto source = [this](const BrowseCall& rest, const BrowseThen& then) {
      const QueuePosition at = rest.from.value_or(MessagePlace{}).position;
      if (at == end_) return then({});
      BrowseSlice slice{.failed = at == failing_, .next = MessagePlace{0, at + 1}};
      if (!slice.failed) slice.messages.push_back({{0, at}, queue_message(body_), {}});
      then(std::move(slice));
    };
    std::optional<BrowseSlice> answer;
    join_slices(source, call, [&answer](BrowseSlice slice) {
      EXPECT_FALSE(answer);
      answer = std::move(slice);
    });
    return answer.value();
  }

  QueuePosition end_ = 1000, failing_ = 1000;
  std::string body_ = "m";
};

TEST_F(JoinedSlicesTest, OneAnswerReachesTheEndOfManySmallChunks) {
  end_ = 40;
  const BrowseSlice slice = browse({});
  ASSERT_EQ(slice.messages.size(), 40);
  for (QueuePosition at = 0; at != end_; ++at) EXPECT_EQ(slice.messages[at].place.position, at);
  EXPECT_FALSE(slice.next);
}

TEST_F(JoinedSlicesTest, EndsAtTheLimitsOfMessagesReadsAndBytes) {
  EXPECT_EQ(browse({.most = 3}).next, (MessagePlace{0, 3}));
  EXPECT_EQ(browse({}).next, (MessagePlace{0, 64}));
  body_.assign(BrowseCall::kMostBytes / 2, 'm');
  EXPECT_EQ(browse({}).next, (MessagePlace{0, 2}));
}

TEST_F(JoinedSlicesTest, LeavesAFailingChunkToTheNextCall) {
  failing_ = 2;
  const BrowseSlice first = browse({});
  EXPECT_FALSE(first.failed);
  EXPECT_EQ(first.messages.size(), 2);
  const BrowseSlice second = browse({.from = first.next});
  EXPECT_TRUE(second.failed);
  EXPECT_EQ(second.next, (MessagePlace{0, 3}));
}

TEST(JoinedSlicesBackward, TheMessagesOfUnpackedChunksDescend) {
  const auto source = [](const BrowseCall& rest, const BrowseThen& then) {
    const QueuePosition first = rest.from.value().position - 2;
    BrowseSlice slice{.next = first == 0 ? std::nullopt : std::optional(MessagePlace{0, first})};
    for (const QueuePosition at : {first, first + 1})
      slice.messages.push_back({{0, at}, queue_message("m"), {}});
    then(std::move(slice));
  };
  std::vector<QueuePosition> positions;
  join_slices(source, {.backward = true, .from = MessagePlace{0, 6}},
              [&positions](const BrowseSlice& slice) {
                for (const BrowsedMessage& each : slice.messages)
                  positions.push_back(each.place.position);
              });
  EXPECT_EQ(positions, (std::vector<QueuePosition>{5, 4, 3, 2, 1, 0}));
}

}  // namespace
}  // namespace coney::test
