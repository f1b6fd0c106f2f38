// Consumers with link credit on three nodes, while links are lost and leaders change. No consumer
// gets more than it has allowed, every question is answered once, and no credit is lost.
// CONEY_SEED repeats a run.

#include <random>

#include "tests/support/seed.h"
#include "tests/unit/broker/queue/link_ports.h"
#include "tests/unit/broker/queue/queue_nodes.h"

namespace coney::test {
namespace {

class LinkWorld : public QueueNodes {
 public:
  LinkWorld(QueueType type, std::uint64_t seed)
      : QueueNodes(type), is_stream_(type == QueueType::kStream), random_(seed) {
    configure([](QueueSettings& settings) { settings.delivery_limit = -1; });
    const StreamReading first{{StreamStart::Kind::kFirst}, {}};
    for (std::size_t n = 1; n <= kNodes; ++n) {
      Reader& reader = readers_.emplace_back(Reader{{node(n).host, 1}, *node(n).queue});
      reader.link.subscribe(reader.queue, 0, is_stream_ ? std::optional(first) : std::nullopt);
    }
  }

  void TestBody() override {
    for (int n = 0; n != 200; ++n) {
      act();
      for (Reader& reader : readers_) check(reader);
    }
    wait(4000);
    for (Reader& reader : readers_) {
      check(reader);
      EXPECT_FALSE(reader.link.credit.is_asked());
    }
    use_up_credit();
  }

 private:
  struct Reader {
    TestLink link;
    Queue& queue;
    std::uint64_t highest = 0;  // The highest limit since the last drain.
    std::size_t settled = 0;
  };

  std::size_t below(std::size_t limit) { return random_() % limit; }

  void act() {
    Reader& reader = readers_[below(kNodes)];
    const std::size_t choice = below(40);
    if (choice < 8) return publish(1 + below(kNodes), "m");
    if (choice < 14) return allow(reader, reader.link.credit.sent + below(5));
    if (choice < 18) return settle(reader);
    if (choice < 22 && !reader.link.credit.is_asked())
      return reader.link.ask(reader.queue, below(2) == 0);
    if (choice == 22) return cut_off(1 + below(kNodes));
    if (choice == 23) return void(reader.queue.call(TransferCall{number(1 + below(kNodes))}));
    if (choice == 24) return wait(100);
    step();
  }
  void allow(Reader& reader, std::uint64_t limit) {
    reader.highest = std::max(reader.highest, limit);
    reader.link.allow(reader.queue, limit);
  }
  void settle(Reader& reader) {
    if (reader.settled == reader.link.deliveries.size()) return;
    const QueuePosition position = reader.link.deliveries[reader.settled++].position;
    if (is_stream_) return reader.queue.credit(reader.link.key, 1);
    if (below(3) == 0)
      return reader.queue.settle_annotated(position, Settlement::kRequeue,
                                           annotation_map("x-a", "b"));
    reader.queue.settle(position, 1,
                        below(2) == 0 ? Settlement::kAcknowledge : Settlement::kGiveBack, false);
  }
  // The messages on the node's links are lost.
  void cut_off(std::size_t n) {
    std::erase_if(wire_, [n](const OnItsWay& each) {
      return each.from == number(n) || each.to == number(n);
    });
    for (std::size_t other = 1; other <= kNodes; ++other) {
      if (other == n) continue;
      node(n).links.linked.erase(number(other));
      node(n).queue->link_changed(number(other), false);
    }
    change_links(n, false);
    wait(below(2) * 500);
    set_reachable(n, true);
  }

  static void check(Reader& reader) {
    const bool was_draining = reader.link.credit.grant.drain;
    for (const std::string& each : reader.link.news()) EXPECT_NE(each, "unasked");
    EXPECT_LE(reader.link.credit.sent, reader.highest);
    if (was_draining && !reader.link.credit.is_asked()) reader.highest = reader.link.credit.sent;
  }
  void use_up_credit() {
    for (Reader& reader : readers_) allow(reader, reader.link.credit.sent + 3);
    run();
    for (int n = 0; n != 9; ++n) publish(1, "m");
    wait(500);
    for (Reader& reader : readers_) {
      reader.link.read();
      EXPECT_EQ(reader.link.credit.sent, reader.link.credit.grant.limit);
    }
  }

  const bool is_stream_;
  std::mt19937_64 random_;
  std::deque<Reader> readers_;
};

void run_link_worlds(QueueType type) {
  const std::uint64_t first = seed_of_this_run();
  for (std::uint64_t seed = first; seed != first + 12 && !testing::Test::HasFailure(); ++seed) {
    SCOPED_TRACE("CONEY_SEED=" + std::to_string(seed));
    LinkWorld(type, seed).TestBody();
  }
}

TEST(LinkCreditModel, HoldsInAQuorumQueue) {
  run_link_worlds(QueueType::kQuorum);
}

TEST(LinkCreditModel, HoldsInAMirroredQueue) {
  run_link_worlds(QueueType::kClassic);
}

TEST(LinkCreditModel, HoldsInAStream) {
  run_link_worlds(QueueType::kStream);
}

}  // namespace
}  // namespace coney::test
