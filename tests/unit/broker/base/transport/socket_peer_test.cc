#include "broker/base/transport/socket_peer.h"

#include <gtest/gtest.h>
#include <poll.h>

#include "tests/unit/broker/base/transport/loopback.h"

namespace coney::test {
namespace {

TEST(SocketPeer, IsThereUntilItEndsItsSide) {
  SocketPair pair = connected_pair();
  EXPECT_FALSE(peer_has_ended(pair.server.get()));
  EXPECT_FALSE(has_unread_bytes(pair.server.get()));
  ::shutdown(pair.client.get(), SHUT_WR);
  ASSERT_TRUE(wait_for(pair.server.get(), POLLIN));
  EXPECT_TRUE(peer_has_ended(pair.server.get()));
  EXPECT_FALSE(has_unread_bytes(pair.server.get()));
}

TEST(SocketPeer, EndIsSeenBehindUnreadBytes) {
  SocketPair pair = connected_pair();
  send_all(pair.client.get(), "abc");
  ASSERT_TRUE(wait_for(pair.server.get(), POLLIN));
  EXPECT_TRUE(has_unread_bytes(pair.server.get()));
  EXPECT_FALSE(peer_has_ended(pair.server.get()));
  pair.client = FileDescriptor();
  ASSERT_TRUE(wait_for(pair.server.get(), POLLRDHUP));
  EXPECT_TRUE(has_unread_bytes(pair.server.get()));
  EXPECT_TRUE(peer_has_ended(pair.server.get()));
}

TEST(SocketPeer, HasSentSomethingOnceAByteHasCome) {
  SocketPair silent = connected_pair(), other = connected_pair();
  EXPECT_FALSE(has_sent_anything(silent.server.get()));
  ::shutdown(silent.client.get(), SHUT_WR);
  ASSERT_TRUE(wait_for(silent.server.get(), POLLIN));
  EXPECT_FALSE(has_sent_anything(silent.server.get())) << "its end is no byte";
  send_all(other.client.get(), "a");
  ::shutdown(other.client.get(), SHUT_WR);
  ASSERT_TRUE(wait_for(other.server.get(), POLLRDHUP));
  EXPECT_TRUE(has_sent_anything(other.server.get()));
}

TEST(SocketPeer, ResetIsAnEnd) {
  SocketPair pair = connected_pair();
  reset_on_close(pair.client.get());
  pair.client = FileDescriptor();
  ASSERT_TRUE(wait_for(pair.server.get(), POLLIN));
  EXPECT_TRUE(peer_has_ended(pair.server.get()));
}

}  // namespace
}  // namespace coney::test
