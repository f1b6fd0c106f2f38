#include "persistence/groups/publish_sessions.h"

#include <gtest/gtest.h>

namespace coney {
namespace {

using Outcome = PublishSessions::Outcome;

constexpr FrontId kFront{NodeNumber{2}, 10};

TEST(PublishSessions, KnowEachOutcomeApart) {
  PublishSessions sessions;
  sessions.note({kFront, 1, 0}, Outcome::kStored);
  sessions.note({kFront, 2, 0}, Outcome::kRefused);
  sessions.note({kFront, 4, 0}, Outcome::kStored);
  EXPECT_EQ(sessions.find(kFront, 1), Outcome::kStored);
  EXPECT_EQ(sessions.find(kFront, 2), Outcome::kRefused);
  EXPECT_EQ(sessions.find(kFront, 3), Outcome::kUnknown);
  EXPECT_EQ(sessions.find(kFront, 5), Outcome::kUnknown);
}

TEST(PublishSessions, ForgetWhatTheFrontHasTheAnswerOf) {
  PublishSessions sessions;
  sessions.note({kFront, 1, 0}, Outcome::kStored);
  sessions.note({kFront, 2, 1}, Outcome::kStored);
  EXPECT_EQ(sessions.find(kFront, 1), std::nullopt);
  EXPECT_EQ(sessions.find(kFront, 2), Outcome::kStored);
}

TEST(PublishSessions, TheNextRunReplacesTheOneBeforeEvenWithALowerNumber) {
  for (const std::uint64_t run : {kFront.run + 1, kFront.run - 1}) {
    PublishSessions sessions;
    const FrontId next{kFront.node, run};
    sessions.note({kFront, 5, 4}, Outcome::kStored);
    EXPECT_EQ(sessions.find(next, 1), Outcome::kUnknown);
    sessions.note({next, 1, 0}, Outcome::kStored);
    EXPECT_EQ(sessions.find(next, 1), Outcome::kStored);
    EXPECT_EQ(sessions.find(next, 5), Outcome::kUnknown);
  }
}

TEST(PublishSessions, ComeBackAsTheyWere) {
  PublishSessions sessions;
  sessions.note({kFront, 8, 5}, Outcome::kRefused);
  std::string bytes;
  sessions.append_to(bytes);
  encoding::Cursor cursor(bytes);
  const PublishSessions read = PublishSessions::read(cursor);
  EXPECT_TRUE(cursor.ok());
  EXPECT_EQ(cursor.left(), 0U);
  EXPECT_EQ(read.find(kFront, 5), std::nullopt);
  EXPECT_EQ(read.find(kFront, 7), Outcome::kUnknown);
  EXPECT_EQ(read.find(kFront, 8), Outcome::kRefused);
}

}  // namespace
}  // namespace coney
