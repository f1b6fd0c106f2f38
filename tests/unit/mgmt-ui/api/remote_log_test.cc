#include "mgmt-ui/views/cluster/remote_log.h"

#include <gtest/gtest.h>

namespace coney::management {
namespace {

class RemoteLogTest : public testing::Test, protected Services {
 protected:
  void write(std::string_view text) {
    time_ += std::chrono::seconds(1);
    tail_->add({time_, log::Level::kInfo, log::Category::kDefault, text});
  }
  void follow(const std::string& backlog) {
    NodeRequest request;
    request.request.query.emplace_back("backlog", backlog);
    events_ = follow_remote_log(*this, NodeNumber{2}, request);
  }
  void tick() { std::exchange(timer_, {})(); }

  // Returns the message of each line and the name of each other event.
  std::string next() {
    tick();
    std::string seen;
    const std::string text = events_->take();
    const auto between = [&text](std::size_t from, std::string_view begin, char end) {
      from = text.find(begin, from) + begin.size();
      return text.substr(from, text.find(end, from) - from);
    };
    for (std::size_t at = 0; at != text.size(); at = text.find("\n\n", at) + 2) {
      const std::string name = between(at, "event: ", '\n');
      seen += (name == "log" ? between(at, R"("message":")", '"') : name) + ";";
    }
    return seen;
  }

  std::optional<log::LogTail> tail_{std::in_place};
  bool is_reachable_ = true, is_old_ = false;
  std::shared_ptr<EventSubscription> events_;
  std::function<void()> timer_;

 private:
  const Config& config() const override { return config_; }
  void submit(TopologyCommand, Then) override {}
  void run_after(std::chrono::milliseconds, const std::function<void()>& then) override {
    timer_ = then;
  }
  void ask_node(NodeNumber, const NodeRequest& asked, ThenNode then) override {
    if (!is_reachable_) return then(std::nullopt);
    const auto backlog = std::stoul(std::string(asked.request.parameter("backlog").value()));
    LogCursor cursor = is_old_ ? LogCursor{} : log_cursor_in(asked.request).value();
    Answer plain;
    plain.body = read_log_after(*tail_, {}, backlog, cursor);
    then(is_old_ ? plain : remote_log_answer(plain.body, cursor));
  }

  Config config_;
  std::chrono::system_clock::time_point time_;
};

TEST_F(RemoteLogTest, EachLineAfterTheBacklogComesOnce) {
  for (const char* text : {"a", "b", "c"}) write(text);
  follow("2");
  EXPECT_EQ(next(), "b;c;");
  EXPECT_EQ(next(), "");
  write("d");
  EXPECT_EQ(next(), "d;");
}

TEST_F(RemoteLogTest, TheFirstLineOfAnEmptyLogIsNoBacklog) {
  follow("0");
  write("a");
  EXPECT_EQ(next(), "a;");
}

TEST_F(RemoteLogTest, ACutLinkIsReportedOnceAndLosesNoLine) {
  write("a");
  follow("0");
  is_reachable_ = false;
  write("b");
  EXPECT_EQ(next(), "interrupted;");
  EXPECT_EQ(next(), "");
  is_reachable_ = true;
  EXPECT_EQ(next(), "resumed;b;");
}

TEST_F(RemoteLogTest, ARestartedNodeIsReadFromItsFirstLine) {
  write("a");
  follow("0");
  tail_.emplace();
  for (const char* text : {"b", "c"}) write(text);
  EXPECT_EQ(next(), "b;c;");
  tail_.emplace();
  write("d");
  EXPECT_EQ(next(), "d;");
}

TEST_F(RemoteLogTest, ASlowReaderIsToldHowManyLinesItHasMissed) {
  write("a");
  follow("1");
  for (std::size_t n = 0; n != log::LogTail::kMostLines + 5; ++n) write("b");
  EXPECT_EQ(next(), "a;");
  tick();
  EXPECT_TRUE(events_->take().ends_with("event: dropped\ndata: {\"count\":5}\n\n"));
}

TEST_F(RemoteLogTest, AnOlderNodeGivesItsBacklogOnce) {
  is_old_ = true;
  write("a");
  follow("9");
  EXPECT_EQ(next(), "a;interrupted;");
  EXPECT_EQ(next(), "");
}

TEST_F(RemoteLogTest, TheQuestionsEndWithTheReader) {
  follow("0");
  events_.reset();
  tick();
  EXPECT_FALSE(timer_);
}

}  // namespace
}  // namespace coney::management
