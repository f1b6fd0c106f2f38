#include "persistence/groups/publish_sessions.h"

#include <gtest/gtest.h>

namespace coney {
namespace {

using Outcome = PublishSessions::Outcome;

constexpr ProxyId kProxy{NodeNumber{2}, 10};

TEST(PublishSessions, KnowEachOutcomeApart) {
  PublishSessions sessions;
  sessions.note({kProxy, 1, 0}, Outcome::kStored);
  sessions.note({kProxy, 2, 0}, Outcome::kRefused);
  sessions.note({kProxy, 4, 0}, Outcome::kStored);
  EXPECT_EQ(sessions.find(kProxy, 1), Outcome::kStored);
  EXPECT_EQ(sessions.find(kProxy, 2), Outcome::kRefused);
  EXPECT_EQ(sessions.find(kProxy, 3), Outcome::kUnknown);
  EXPECT_EQ(sessions.find(kProxy, 5), Outcome::kUnknown);
}

TEST(PublishSessions, ForgetWhatTheProxyHasTheAnswerOf) {
  PublishSessions sessions;
  sessions.note({kProxy, 1, 0}, Outcome::kStored);
  sessions.note({kProxy, 2, 1}, Outcome::kStored);
  EXPECT_EQ(sessions.find(kProxy, 1), std::nullopt);
  EXPECT_EQ(sessions.find(kProxy, 2), Outcome::kStored);
}

TEST(PublishSessions, TheNextRunReplacesTheOneBeforeEvenWithALowerNumber) {
  for (const std::uint64_t run : {kProxy.incarnation + 1, kProxy.incarnation - 1}) {
    PublishSessions sessions;
    const ProxyId next{kProxy.node, run};
    sessions.note({kProxy, 5, 4}, Outcome::kStored);
    EXPECT_EQ(sessions.find(next, 1), Outcome::kUnknown);
    sessions.note({next, 1, 0}, Outcome::kStored);
    EXPECT_EQ(sessions.find(next, 1), Outcome::kStored);
    EXPECT_EQ(sessions.find(next, 5), Outcome::kUnknown);
  }
}

TEST(PublishSessions, ComeBackAsTheyWere) {
  PublishSessions sessions;
  sessions.note({kProxy, 8, 5}, Outcome::kRefused);
  std::string bytes;
  sessions.append_to(bytes);
  encoding::Cursor cursor(bytes);
  const PublishSessions read = PublishSessions::read(cursor);
  EXPECT_TRUE(cursor.ok());
  EXPECT_EQ(cursor.left(), 0U);
  EXPECT_EQ(read.find(kProxy, 5), std::nullopt);
  EXPECT_EQ(read.find(kProxy, 7), Outcome::kUnknown);
  EXPECT_EQ(read.find(kProxy, 8), Outcome::kRefused);
}

}  // namespace
}  // namespace coney
