#include "broker/cluster/link_tls.h"

#include <gtest/gtest.h>

namespace coney {
namespace {

using Handshake = LinkTls::Handshake;

class LinkTlsTest : public testing::Test {
 protected:
  static const SharedKeyContext& context() {
    static const SharedKeyContext context("the secret of the cluster");
    return context;
  }
  void pass(LinkTls& from, LinkTls& to) {
    if (const Payload bytes = from.take_output()) to.receive(*passed_.emplace_back(bytes));
  }
  void connect() {
    for (int round = 0; round != 2; ++round) {
      dialer_.shake_hands();
      pass(dialer_, acceptor_);
      acceptor_.shake_hands();
      pass(acceptor_, dialer_);
    }
    ASSERT_EQ(dialer_.shake_hands(), Handshake::kDone) << dialer_.failure();
    ASSERT_EQ(acceptor_.shake_hands(), Handshake::kDone) << acceptor_.failure();
  }
  std::string encrypted(std::deque<Payload> pieces) {
    std::string bytes;
    while (!pieces.empty() && dialer_.encrypt(pieces)) bytes += *dialer_.take_output();
    return bytes;
  }
  std::optional<std::string> decrypted(std::string_view bytes) {
    acceptor_.receive(bytes);
    std::string text;
    std::array<char, 1000> room{};
    while (const auto count = acceptor_.decrypt(room)) {
      if (*count == 0) return text;
      text.append(room.data(), *count);
    }
    return std::nullopt;
  }

  std::vector<Payload> passed_;
  LinkTls dialer_{context().native(), true}, acceptor_{context().native(), false};
};

TEST_F(LinkTlsTest, PiecesOfAnySizeArriveInOrderAndCannotBeReadOnTheWay) {
  ASSERT_NO_FATAL_FAILURE(connect());
  const std::string large(1'000'000, 'x');
  const std::string bytes = encrypted(
      {Payload::of("a password"), Payload::of(""), Payload::of(large), Payload::of("end")});
  EXPECT_EQ(bytes.find("password"), std::string::npos);
  EXPECT_TRUE(decrypted(bytes) == "a password" + large + "end");
  EXPECT_EQ(dialer_.session_key(), acceptor_.session_key());
}

TEST_F(LinkTlsTest, TheOtherEndLearnsThatTheLinkWasGivenUpOnPurpose) {
  ASSERT_NO_FATAL_FAILURE(connect());
  EXPECT_EQ(decrypted(*dialer_.close()), std::nullopt);
  EXPECT_EQ(acceptor_.failure(), "it has given up the link");
}

TEST_F(LinkTlsTest, ACallerMayUseTheAcceptedSecretAndNoOther) {
  const SharedKeyContext rotating("the next secret", "the secret of the cluster");
  acceptor_ = LinkTls(rotating.native(), false);
  ASSERT_NO_FATAL_FAILURE(connect());
  LinkTls caller(rotating.native(), true), unprepared(context().native(), false);
  caller.shake_hands();
  pass(caller, unprepared);
  EXPECT_EQ(unprepared.shake_hands(), Handshake::kWrongKey);
}

TEST_F(LinkTlsTest, AnAlteredByteIsAnError) {
  ASSERT_NO_FATAL_FAILURE(connect());
  std::string bytes = encrypted({Payload::of("DELETE /api/vhosts/a")});
  bytes[10] ^= 1;
  EXPECT_EQ(decrypted(bytes), std::nullopt);
}

TEST_F(LinkTlsTest, ACallerWithAnotherSecretGetsOnlyAnAlert) {
  const SharedKeyContext other("a guess");
  LinkTls stranger(other.native(), true);
  stranger.shake_hands();
  const Payload hello = stranger.take_output();
  EXPECT_EQ(hello->front(), LinkTls::kFirstByte);
  acceptor_.receive(*hello);
  EXPECT_EQ(acceptor_.shake_hands(), Handshake::kWrongKey) << acceptor_.failure();
  const Payload answer = acceptor_.take_output();
  constexpr std::size_t kAlertSize = 7;
  EXPECT_EQ(answer->size(), kAlertSize);
  stranger.receive(*answer);
  EXPECT_EQ(stranger.shake_hands(), Handshake::kWrongKey) << stranger.failure();
}

}  // namespace
}  // namespace coney
