#include "broker/base/owed_credit.h"

#include <gtest/gtest.h>

#include <map>

namespace coney {
namespace {

using Sums = std::map<char, int>;

Sums give_back_except(OwedCredit<char, int>& owed, char full) {
  Sums sent;
  owed.give_back_if([full](char account) { return account != full; },
                    [&sent](char account, int credit) { sent[account] += credit; });
  return sent;
}

TEST(OwedCredit, KeepsAddingUpWhileAnAccountHasNoRoom) {
  OwedCredit<char, int> owed;
  owed.of('a') += 1;
  owed.of('b') += 2;
  EXPECT_EQ(give_back_except(owed, 'b'), (Sums{{'a', 1}}));
  owed.of('b') += 3;
  EXPECT_EQ(give_back_except(owed, 'a'), (Sums{{'b', 5}}));
  EXPECT_TRUE(owed.empty());
}

TEST(OwedCredit, SendsNothingForAForgottenAccount) {
  OwedCredit<char, int> owed;
  owed.of('a') += 1;
  owed.of('b') += 2;
  owed.forget('a');
  EXPECT_EQ(give_back_except(owed, 'c'), (Sums{{'b', 2}}));
}

}  // namespace
}  // namespace coney
