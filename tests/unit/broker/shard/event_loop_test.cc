#include "broker/shard/event_loop.h"

#include <gtest/gtest.h>
#include <sys/socket.h>

namespace coney {
namespace {

class EventLoopTest : public testing::Test, public SocketHandler {
 protected:
  EventLoopTest() {
    int ends[2] = {-1, -1};
    socketpair(AF_UNIX, SOCK_STREAM, 0, ends);
    ours_ = FileDescriptor(ends[0]);
    theirs_ = FileDescriptor(ends[1]);
    watch_ = loop_.watch(ours_.get(), *this);
  }
  void on_readable() override { calls_ += "r"; }
  void on_writable() override { calls_ += "w"; }
  // False: the loop would never sleep.
  bool comes_to_rest() {
    for (int turn = 0; turn != 5; ++turn) {
      if (!loop_.poll()) return true;
      while (loop_.serve_socket()) {
      }
    }
    return false;
  }

  EventLoop loop_;
  FileDescriptor ours_, theirs_;
  std::unique_ptr<SocketWatch> watch_;
  std::string calls_;
};

TEST_F(EventLoopTest, BytesThatAreNotReadAreReportedWhenAskedForAndKeepNobodyAwake) {
  ASSERT_EQ(send(theirs_.get(), "x", 1, 0), 1);
  for (const char* expected : {"r", "rr"}) {
    watch_->wait_readable();
    EXPECT_TRUE(comes_to_rest());
    EXPECT_EQ(calls_, expected);
  }
}

TEST_F(EventLoopTest, NorDoesAPeerThatHasHungUp) {
  watch_->wait_readable();
  watch_->wait_writable();
  theirs_ = FileDescriptor();
  EXPECT_TRUE(comes_to_rest());
  EXPECT_EQ(calls_, "wr");
}

TEST_F(EventLoopTest, WatchThatGoesAfterItWasFoundReadyHearsNothing) {
  watch_->wait_writable();
  ASSERT_TRUE(loop_.poll());
  watch_.reset();
  EXPECT_TRUE(comes_to_rest());
  EXPECT_EQ(calls_, "");
}

TEST_F(EventLoopTest, AnAlarmReplacesTheOneBeforeAndNoOtherTask) {
  const auto now = EventLoop::Clock::now();
  loop_.set_alarm(now, [this] { calls_ += "a"; });
  loop_.post_at(now, [this] { calls_ += "b"; });
  loop_.set_alarm(now, [this] { calls_ += "c"; });
  loop_.post_at(now + std::chrono::seconds(1), [this] { calls_ += "d"; });
  loop_.run_tasks(now);
  EXPECT_EQ(calls_, "bc");
}

}  // namespace
}  // namespace coney
