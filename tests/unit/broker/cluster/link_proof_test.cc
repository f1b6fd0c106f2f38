#include "broker/cluster/link_proof.h"

#include <gtest/gtest.h>

namespace coney {
namespace {

const LinkGreeting kGreeting{
    .lane = 1, .member = MemberId{0x1203}, .incarnation = 4, .session = 99};

TEST(LinkProof, GreetingIsReadAsItWasWritten) {
  const auto read = decode_greeting(encode_greeting(kGreeting));
  ASSERT_TRUE(read);
  EXPECT_EQ(read->lane, 1U);
  EXPECT_EQ(read->member, MemberId{0x1203});
  EXPECT_EQ(read->incarnation, 4U);
  EXPECT_EQ(read->session, 99U);
  EXPECT_FALSE(decode_greeting("GET / HTTP/1.1"));
  EXPECT_FALSE(decode_greeting(encode_greeting(kGreeting).substr(0, 30)));
}

TEST(LinkProof, EachGreetingIsAnother) {
  EXPECT_NE(encode_greeting(kGreeting), encode_greeting(kGreeting));
}

TEST(LinkProof, OnlyWhoKnowsTheSecretHasTheProof) {
  const std::string dials = encode_greeting(kGreeting), accepts = encode_greeting(kGreeting);
  const std::string proof = link_proof("secret", LinkSide::kDials, dials, accepts);
  EXPECT_TRUE(is_link_proof(proof, "secret", LinkSide::kDials, dials, accepts));
  EXPECT_FALSE(is_link_proof(proof, "other", LinkSide::kDials, dials, accepts));
  EXPECT_FALSE(is_link_proof("", "secret", LinkSide::kDials, dials, accepts));
}

TEST(LinkProof, ProofIsGoodForOneSideOfOneLink) {
  const std::string dials = encode_greeting(kGreeting), accepts = encode_greeting(kGreeting);
  const std::string proof = link_proof("secret", LinkSide::kAccepts, dials, accepts);
  EXPECT_FALSE(is_link_proof(proof, "secret", LinkSide::kDials, dials, accepts));
  EXPECT_FALSE(is_link_proof(proof, "secret", LinkSide::kAccepts, dials, dials));
}

}  // namespace
}  // namespace coney
