#include "broker/cluster/newer_nodes.h"

#include <gtest/gtest.h>

namespace coney {
namespace {

NodeRecord record_of(std::uint64_t member) {
  return {node_of(MemberId{member}), "rabbit@" + std::to_string(member), MemberId{member}};
}

TEST(NewerNodes, ANodeThatIsBehindUsesThePeersListUntilItHasCaughtUp) {
  NewerNodes newer(MemberId{0x101});
  const std::vector<NodeRecord> nodes{record_of(0x101), record_of(0x202)};
  newer.told(decode_node_list(encode_node_list({7, nodes})).value_or(NodeList{}), {});
  EXPECT_EQ(newer.take_if_newer(7, {}), std::nullopt);
  EXPECT_EQ(newer.take_if_newer(6, {}), nodes);
  EXPECT_EQ(newer.take_if_newer(6, {}), std::nullopt);
  EXPECT_TRUE(newer.is_ahead_of(6));
  EXPECT_FALSE(newer.is_ahead_of(7));
}

TEST(NewerNodes, OlderListsAndThoseWithoutThisNodeAreIgnored) {
  NewerNodes newer(MemberId{0x101});
  const std::vector<NodeRecord> nodes{record_of(0x101), record_of(0x202)};
  newer.told({7, nodes}, {});
  newer.told({6, {record_of(0x101)}}, {});
  newer.told({8, {record_of(0x201), record_of(0x202)}}, {});
  EXPECT_EQ(newer.take_if_newer(1, {}), nodes);
}

TEST(NewerNodes, AListThatIsNeverReachedIsGivenUp) {
  NewerNodes newer(MemberId{0x101});
  newer.told({7, {record_of(0x101)}}, {});
  ASSERT_TRUE(newer.take_if_newer(1, {}));
  newer.forget_if_old(NewerNodes::Time{} + std::chrono::seconds(1));
  EXPECT_TRUE(newer.is_ahead_of(1));
  newer.forget_if_old(NewerNodes::Time{} + std::chrono::minutes(1));
  EXPECT_FALSE(newer.is_ahead_of(1));
}

}  // namespace
}  // namespace coney
