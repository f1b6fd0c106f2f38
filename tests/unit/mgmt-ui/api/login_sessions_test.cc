#include "mgmt-ui/http/access/login_sessions.h"

#include <gtest/gtest.h>

namespace coney::management {
namespace {

using namespace std::chrono_literals;

// The clocks of two nodes.
constexpr LoginSessions::Clock::time_point kHere{1h}, kThere{50h};

TEST(LoginSessions, AnotherNodeKnowsASessionForAsLongAndNeverSeesItsToken) {
  LoginSessions here, there;
  const std::string token = here.open("ann", "hash", kHere + 10min);
  const std::string news = here.take_news(kHere);
  EXPECT_EQ(news.find(token), std::string::npos);
  EXPECT_EQ(here.take_news(kHere), "");
  there.merge(news, kThere);
  ASSERT_NE(there.find(token, kThere + 9min), nullptr);
  EXPECT_EQ(there.find(token, kThere)->user, "ann");
  EXPECT_EQ(there.find(token, kThere + 10min), nullptr);
}

TEST(LoginSessions, ANodeThatMissedALogoutDoesNotUndoIt) {
  LoginSessions here, there;
  const std::string token = here.open("ann", "hash", kHere + 10min);
  there.merge(here.take_news(kHere), kThere);
  here.close(token);
  here.merge(there.encode_all(kThere), kHere);
  EXPECT_EQ(here.find(token, kHere), nullptr);
  there.merge(here.encode_all(kHere), kThere);
  EXPECT_EQ(there.find(token, kThere), nullptr);
}

TEST(LoginSessions, TheSessionThatExpiresFirstMakesRoom) {
  LoginSessions sessions;
  const std::string later = sessions.open("ann", "", kHere + 2min);
  const std::string sooner = sessions.open("ann", "", kHere + 1min);
  for (std::size_t n = 1; n != LoginSessions::kMaxSessions; ++n)
    sessions.open(std::to_string(n), "", kHere + 1h);
  EXPECT_EQ(sessions.find(sooner, kHere), nullptr);
  EXPECT_NE(sessions.find(later, kHere), nullptr);
}

TEST(LoginSessions, ManyLoginsOfOneUserEndNoOtherUsersSessionAtAnyNode) {
  LoginSessions here, there;
  const std::string other = here.open("ann", "", kHere + 1min);
  const std::string own = here.open("bob", "", kHere + 2min);
  for (std::size_t n = 0; n != LoginSessions::kMaxSessions; ++n) {
    here.open("bob", "", kHere + 1h);
    there.merge(here.take_news(kHere), kHere);
  }
  for (const LoginSessions* node : {&here, &there}) {
    EXPECT_NE(node->find(other, kHere), nullptr);
    EXPECT_EQ(node->find(own, kHere), nullptr);
  }
}

}  // namespace
}  // namespace coney::management
