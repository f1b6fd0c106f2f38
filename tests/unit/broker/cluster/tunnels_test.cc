#include "broker/cluster/tunnels.h"

#include <gtest/gtest.h>

#include <array>
#include <deque>
#include <memory>

namespace coney {
namespace {

using Lines = std::vector<std::string>;

LinkGreeting greeting_of(int node) {
  return {.member = MemberId(256 + node)};
}

class HeardEvents final : public MeshEvents {
 public:
  void connected(NodeNumber node, const LinkGreeting&) override { note("up", node); }
  void disconnected(NodeNumber node) override { note("down", node); }
  void ended(NodeNumber) override {}
  void received(NodeNumber node, Lane, Payload message) override { note(*message, node); }
  void asked(std::string, std::function<void(std::string)>) override {}
  Lines take() { return std::exchange(lines_, {}); }

 private:
  void note(std::string_view what, NodeNumber node) {
    lines_.push_back(std::string(what) + " " + std::to_string(static_cast<int>(node)));
  }

  Lines lines_;
};

// Node 2 has links to nodes 1 and 3, which have none to each other.
class ThreeInALine : public testing::Test {
 protected:
  ThreeInALine() {
    for (int node = 1; node <= 3; ++node) {
      const auto send = [this, node](NodeNumber to, Lane lane, const Parcel& pieces) {
        std::string bytes;
        for (const Payload& piece : pieces) bytes += *piece;
        wire_.push_back({node, static_cast<int>(to), lane, bytes});
      };
      tunnels_[node] = std::make_unique<Tunnels>(greeting_of(node), send, heard_[node]);
      for (int other = 1; other <= 3; ++other) {
        tunnels_[node]->set_node(NodeNumber(other),
                                 {NodeNumber(other), "n", MemberId(256 + other)});
      }
    }
    link(1, 2);
    link(2, 3);
    wait();
  }

  void link(int one, int other) {
    tunnels_[one]->linked(NodeNumber(other), greeting_of(other));
    tunnels_[other]->linked(NodeNumber(one), greeting_of(one));
    run();
  }
  void cut(int one, int other) {
    wire_.clear();
    tunnels_[one]->unlinked(NodeNumber(other));
    tunnels_[other]->unlinked(NodeNumber(one));
    run();
  }
  void send(int from, int to, const std::string& text) {
    tunnels_[from]->send(NodeNumber(to), Lane::kMessages, {Payload::of(text)});
  }
  void run() {
    for (; !wire_.empty(); wire_.pop_front()) {
      const Sent next = wire_.front();
      tunnels_[next.to]->receive(NodeNumber(next.from), next.lane, Payload::of(next.bytes));
    }
  }
  void wait() {
    for (int second = 0; second != 2; ++second) {
      now_ += std::chrono::seconds(1);
      for (int node = 1; node <= 3; ++node) tunnels_[node]->tick(now_);
      run();
    }
  }

  struct Sent {
    int from = 0, to = 0;
    Lane lane{};
    std::string bytes;
  };
  std::array<HeardEvents, 4> heard_;
  std::array<std::unique_ptr<Tunnels>, 4> tunnels_;
  std::deque<Sent> wire_;
  Tunnels::Time now_{};
};

TEST_F(ThreeInALine, TheOuterNodesTalkThroughTheMiddleOne) {
  send(1, 3, "a");
  send(1, 3, "b");
  send(3, 1, "c");
  run();
  EXPECT_EQ(heard_[1].take(), (Lines{"up 3", "c 3"}));
  EXPECT_EQ(heard_[2].take(), Lines{});
  EXPECT_EQ(heard_[3].take(), (Lines{"up 1", "a 1", "b 1"}));
}

TEST_F(ThreeInALine, BothEndsLearnOfALossBeforeAnyLaterMessage) {
  send(1, 3, "lost");
  cut(2, 3);
  link(2, 3);
  wait();
  send(1, 3, "later");
  run();
  EXPECT_EQ(heard_[1].take(), (Lines{"up 3", "down 3", "up 3"}));
  EXPECT_EQ(heard_[3].take(), (Lines{"up 1", "down 1", "up 1", "later 1"}));
}

TEST_F(ThreeInALine, TheTunnelEndsWhenTheDirectLinkIsBack) {
  link(1, 3);
  wait();
  EXPECT_EQ(heard_[1].take(), (Lines{"up 3", "down 3"}));
  EXPECT_EQ(heard_[3].take(), (Lines{"up 1", "down 1"}));
}

}  // namespace
}  // namespace coney
