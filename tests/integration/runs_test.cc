// Messages that are read at once go on together, and each is still treated as its own.

#include <gtest/gtest.h>

#include <map>

#include "tests/integration/broker.h"
#include "tests/integration/client.h"
#include "tests/integration/users.h"
#include "tests/unit/persistence/temporary_directory.h"

namespace coney::test {
namespace {

// The parameter: the queues are on the publisher's shard.
class Runs : public testing::TestWithParam<bool> {
 protected:
  using Bodies = std::vector<std::string>;

  Runs() { publisher_.confirm_select(); }
  Client& declarer() { return GetParam() ? publisher_ : other_; }
  void declare_bound(const std::string& queue, const amqp::Table& arguments = {}) {
    declarer().declare(queue, kDurable, arguments);
    declarer().bind(queue, "amq.fanout", "");
  }
  Bodies bodies_of(const std::string& queue) {
    Client client(broker_->port());
    Bodies bodies(client.counts(queue).messages);
    client.consume(queue, "all", true);
    for (std::string& body : bodies) body = client.next_delivery().body;
    return bodies;
  }
  static amqp::Table table_of(const char* key, amqp::Value value) {
    amqp::Table table;
    table.set(key, std::move(value));
    return table;
  }
  void publish_with(const char* exchange, const char* body, const amqp::Table& headers) {
    std::string bytes;
    amqp::encode_table(bytes, headers);
    publisher_.publish(exchange, "a", body, {.headers = std::string_view(bytes).substr(4)});
  }

  TemporaryDirectory directory_;
  std::optional<LocalBroker> broker_{std::in_place, directory_ / "data"};
  Client publisher_{broker_->port()}, other_{broker_->port()};
};

TEST_P(Runs, QueueRefusesOnlyThoseThatDoNotFit) {
  amqp::Table limited = table_of("x-max-length-bytes", amqp::Value::int32(5));
  limited.set("x-overflow", amqp::Value::text("reject-publish"));
  declare_bound("limited", limited);
  declare_bound("open");
  const Bodies all{"a", "b", "c", "long", "long", "d", "e", "f"};
  for (const std::string& body : all) publisher_.publish("amq.fanout", "", body, persistent());
  publisher_.wait_for_confirms();
  EXPECT_EQ(publisher_.take_refused(), (std::set<std::uint64_t>{4, 5, 8}));
  EXPECT_EQ(bodies_of("limited"), (Bodies{"a", "b", "c", "d", "e"}));
  EXPECT_EQ(bodies_of("open"), all);
}

TEST_P(Runs, OnlyThePersistentOnesOutliveTheBroker) {
  declare_bound("a");
  declare_bound("b");
  Bodies kept;
  for (int n = 0; n != 1000; ++n) {
    const bool is_kept = n % 400 > 5;
    if (is_kept) kept.push_back(std::to_string(n));
    publisher_.publish("amq.fanout", "", std::to_string(n),
                       is_kept ? persistent() : amqp::PropertyList{});
  }
  publisher_.wait_for_confirms();
  publisher_.close();
  other_.close();
  broker_.emplace(directory_ / "data");
  EXPECT_EQ(bodies_of("a"), kept);
  EXPECT_EQ(bodies_of("b"), kept);
}

TEST_P(Runs, EachKeepsItsPriorityAcrossARestart) {
  declare_bound("classic", table_of("x-max-priority", amqp::Value::int32(9)));
  declare_bound("quorum", table_of("x-queue-type", amqp::Value::text("quorum")));
  // A body is the priority, which "-" lacks, and a letter. A capital letter is transient.
  for (const std::string body :
       {"-a", "-b", "-c", "1d", "1e", "9f", "9g", "-h", "4i", "-J", "-K"}) {
    amqp::PropertyList properties = body[1] >= 'a' ? persistent() : amqp::PropertyList{};
    if (body[0] != '-') properties.priority = static_cast<std::uint8_t>(body[0] - '0');
    publisher_.publish("amq.fanout", "", body, properties);
  }
  publisher_.wait_for_confirms();
  publisher_.close();
  other_.close();
  broker_.emplace(directory_ / "data");
  EXPECT_EQ(bodies_of("classic"), (Bodies{"9f", "9g", "4i", "1d", "1e", "-a", "-b", "-c", "-h"}));
  EXPECT_EQ(bodies_of("quorum"),
            (Bodies{"9f", "9g", "-a", "-b", "-c", "-h", "4i", "-J", "-K", "1d", "1e"}));
}

TEST_P(Runs, BodiesOfAllSizesKeepTheirOrder) {
  declare_bound("a");
  Bodies all;
  for (const std::size_t size : {1, 0, 2, 3, 7, 8, 15, 17, 32, 33, 4030, 4096, 9000, 140'000, 5}) {
    for (const char last : {'x', 'y', 'z'})
      all.push_back((std::string(size, '-') + last).substr(1));
  }
  for (const std::string& body : all) publisher_.publish("", "a", body);
  publisher_.wait_for_confirms();
  EXPECT_TRUE(bodies_of("a") == all);
}

TEST_P(Runs, HeadersStillDecideWhereEachGoes) {
  declarer().declare_exchange("hash", "x-consistent-hash", false,
                              table_of("hash-header", amqp::Value::text("id")));
  for (const char* queue : {"a", "b"}) {
    declarer().declare(queue, kDurable);
    declarer().bind(queue, "hash", "1");
  }
  for (int n = 0; n != 40; ++n)
    publish_with("hash", "x", table_of("id", amqp::Value::text(std::to_string(n))));
  publisher_.wait_for_confirms();
  EXPECT_GT(other_.counts("a").messages, 5U);
  EXPECT_GT(other_.counts("b").messages, 5U);
}

TEST_P(Runs, CopyOfOneIsNoCopyOfItsNeighbours) {
  declare_bound("a");
  declare_bound("b");
  for (const char* key : {"To", "To", "CC", "To", "To", "BCC", "To"}) {
    publish_with("", key, table_of(key, amqp::Value::array({amqp::Value::text("b")})));
  }
  publisher_.wait_for_confirms();
  EXPECT_EQ(bodies_of("a").size(), 7U);
  EXPECT_EQ(bodies_of("b"), (Bodies{"CC", "BCC"}));
}

TEST_P(Runs, MessagesWithKeysOfTheirOwnReachTheirQueuesInOrder) {
  for (const std::string queue : {"a", "b"}) {
    declarer().declare(queue, kDurable);
    declarer().bind(queue, "amq.topic", queue + ".#");
  }
  std::map<std::string, Bodies> expected;
  for (int n = 0; n != 1000; ++n) {
    const std::string word = n % 11 == 10 ? "nobody" : n % 7 < 4 ? "a" : "b";
    expected[word].push_back(word + "." + std::to_string(n));
    publisher_.publish("amq.topic", expected[word].back(), expected[word].back(), persistent());
  }
  publisher_.wait_for_confirms();
  EXPECT_TRUE(publisher_.take_refused().empty());
  EXPECT_EQ(bodies_of("a"), expected["a"]);
  EXPECT_EQ(bodies_of("b"), expected["b"]);
}

TEST_P(Runs, AcksInFrontOfARepeatedOneCount) {
  declare_bound("a");
  for (const char* body : {"1", "2", "3", "4"}) publisher_.publish("", "a", body);
  publisher_.wait_for_confirms();
  publisher_.consume("a", "all");
  for (int n = 0; n != 4; ++n) publisher_.next_delivery();
  const int code = refusal([this] {
    for (const std::uint64_t tag : {3, 1, 3, 4}) publisher_.ack(tag);
    publisher_.flush();
  });
  EXPECT_EQ(code, 406);
  EXPECT_EQ(bodies_of("a"), (Bodies{"2", "4"}));
}

INSTANTIATE_TEST_SUITE_P(OnEitherShard, Runs, testing::Bool());

}  // namespace
}  // namespace coney::test
