#include "broker/cluster/join_messages.h"

#include <gtest/gtest.h>

namespace coney {
namespace {

TEST(Enrolment, IsReadAsItWasWritten) {
  const JoinRequest request{JoinRequest::Kind::kLeave, "rabbit@one", MemberId{258}};
  const auto asked = decode_join_request(encode(request));
  ASSERT_TRUE(asked);
  EXPECT_EQ(asked->kind, request.kind);
  EXPECT_EQ(asked->name, request.name);
  EXPECT_EQ(asked->member, request.member);

  const JoinAnswer answer{
      JoinAnswer::Kind::kDone,
      "",
      77,
      {{NodeNumber{1}, "rabbit@one", MemberId{257}}, {NodeNumber{2}, "rabbit@two", MemberId{258}}}};
  const auto told = decode_join_answer(encode(answer));
  ASSERT_TRUE(told);
  EXPECT_EQ(told->kind, answer.kind);
  EXPECT_EQ(told->cluster, 77U);
  EXPECT_EQ(told->nodes, answer.nodes);
}

TEST(Enrolment, DamagedBytesAreNone) {
  EXPECT_FALSE(decode_join_request("\x01\x7Fname"));
  EXPECT_FALSE(decode_join_answer(std::string("\x02\x00\x01\x7F", 4)));
}

}  // namespace
}  // namespace coney
