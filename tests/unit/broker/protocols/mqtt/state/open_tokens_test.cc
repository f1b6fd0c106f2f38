#include "broker/protocols/mqtt/state/open_tokens.h"

#include <gtest/gtest.h>

namespace coney {
namespace {

TEST(OpenTokens, ARepetitionIsNotSpareWhileARecordOrAnEntryOfItsOwnHasIt) {
  constexpr std::uint64_t kSeed = std::uint64_t{1} << 32, kToken = kSeed | 7;
  OpenTokens tokens;
  const SessionRecord record{.repeated = {kSeed}};
  tokens.change({}, record);
  EXPECT_TRUE(tokens.spare_among({kToken}).behind_backlog.contains(kToken));
  tokens.add_repeated(kSeed);
  tokens.change(record, {});
  EXPECT_TRUE(tokens.spare_among({kToken}).behind_backlog.contains(kToken));
  tokens.drop_repeated(kSeed);
  EXPECT_TRUE(tokens.spare_among({kToken}).now.contains(kToken));
}

}  // namespace
}  // namespace coney
