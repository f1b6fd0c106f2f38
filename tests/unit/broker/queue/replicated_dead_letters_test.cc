#include "tests/unit/broker/queue/queue_nodes.h"

namespace coney::test {
namespace {

using Bodies = std::vector<std::string>;

// Messages expire at once, and their dead letters must arrive in the queue "dead".
class ReplicatedDeadLetters : public QueueNodes {
 protected:
  ReplicatedDeadLetters() {
    configure([](QueueSettings& settings) {
      settings.message_ttl = 0;
      settings.overflow = Overflow::kRejectPublish;
      settings.dead_letter_at_least_once = true;
    });
  }

  // Accepts the dead letters that the node has sent, until it sends no more.
  Bodies accept_letters(std::size_t at) {
    Bodies bodies;
    while (!node(at).host.letters.empty()) {
      for (const DeadLetterMail& letter : std::exchange(node(at).host.letters, {})) {
        bodies.emplace_back(letter.message->body());
        node(at).queue->dead_letter_arrived(letter.position, letter.queue, true);
      }
      run();
    }
    return bodies;
  }
  Bodies accept_letters_of_survivors() {
    Bodies bodies = accept_letters(2);
    for (std::string& body : accept_letters(3)) bodies.push_back(std::move(body));
    return bodies;
  }
  void let_die(std::string_view body) {
    publish(1, body);
    wait(20);
  }
};

TEST_F(ReplicatedDeadLetters, ThoseThatWaitOutliveTheLeaderAfterEarlierOnesHaveArrived) {
  for (const char* body : {"a", "b"}) {
    let_die(body);
    EXPECT_EQ(accept_letters(1), Bodies{body});
  }
  let_die("c");
  let_die("d");
  lose(1);
  wait(1000);
  EXPECT_EQ(accept_letters_of_survivors(), (Bodies{"c", "d"}));
}

TEST_F(ReplicatedDeadLetters, ALeaderThatReturnsSendsOnlyThoseThatHaveNotArrived) {
  let_die("a");
  node(1).host.letters.clear();
  transfer_to(2);
  EXPECT_EQ(accept_letters(2), Bodies{"a"});
  let_die("b");
  transfer_to(1);
  EXPECT_EQ(accept_letters(1), Bodies{"b"});
}

TEST_F(ReplicatedDeadLetters, AReplicaThatCopiesTheQueueGetsThemAll) {
  const std::string large(100'000, 'x');
  lose(3);
  for (int n = 0; n != 120; ++n) let_die(large);
  bring_back(3);
  wait(5000);
  transfer_to(3);
  EXPECT_EQ(accept_letters(3).size(), 120U);
}

TEST_F(ReplicatedDeadLetters, OneWaitsForABoundQueueWhoseNodeIsAway) {
  Catalog& catalog = node(1).host.catalog();
  catalog.apply(ExchangePut{share(ExchangeRecord{.vhost = "/", .name = "all", .type = "fanout"})});
  catalog.apply(QueuePut{.record = queue_record("away")});
  for (const char* queue : {"dead", "away"}) {
    catalog.apply(
        BindingPut{share(BindingRecord{.vhost = "/", .source = "all", .destination = queue})});
  }
  configure([](QueueSettings& settings) { settings.dead_letter_exchange = "all"; });
  let_die("a");
  EXPECT_EQ(accept_letters(1), Bodies{"a"});
  const QueueId back{ShardId{0}, 2, 1};
  catalog.apply(QueuePut{.record = queue_record("away"), .id = back, .has_moved = true});
  wait(1000);
  ASSERT_EQ(node(1).host.letters.size(), 1U);
  EXPECT_EQ(node(1).host.letters.front().queue, back);
}

TEST_F(ReplicatedDeadLetters, ThoseThatWaitAreCountedAtEveryNode) {
  let_die("ab");
  let_die("cd");
  for (std::size_t n = 1; n <= kNodes; ++n) {
    const QueueGauges gauges = node(n).queue->report().gauges;
    run();
    EXPECT_EQ(gauges.messages_dlx, 2U);
    EXPECT_EQ(gauges.message_bytes_dlx, 4U);
    EXPECT_EQ(gauges.messages(), 2U);
    EXPECT_EQ(gauges.messages_ready, 0U);
  }
}

}  // namespace
}  // namespace coney::test
