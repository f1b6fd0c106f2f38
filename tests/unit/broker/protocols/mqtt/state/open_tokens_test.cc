#include "broker/protocols/mqtt/state/open_tokens.h"

#include <gtest/gtest.h>

namespace coney {
namespace {

TEST(OpenTokens, RepetitionOutlivesItsRecordUpToALimit) {
  constexpr std::uint64_t kFirst = std::uint64_t{1} << 32;
  OpenTokens tokens;
  const auto repeat_and_end_session = [&tokens](std::uint64_t seed) {
    const SessionRecord record{.repeated = {seed}};
    tokens.change({}, record);
    tokens.change(record, {});
  };
  for (std::uint64_t n = 1; n <= OpenTokens::kMostUnrecorded; ++n)
    repeat_and_end_session(n * kFirst);
  EXPECT_TRUE(tokens.spare_among({kFirst}).behind_backlog.contains(kFirst));
  repeat_and_end_session(0);
  EXPECT_TRUE(tokens.spare_among({kFirst}).now.contains(kFirst));
}

}  // namespace
}  // namespace coney
