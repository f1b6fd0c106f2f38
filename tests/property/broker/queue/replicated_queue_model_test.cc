// Random work on a replicated queue, and a member that is told what came of it: it has the same
// messages, decides nothing, and goes on with them when it leads. CONEY_SEED repeats a run.

#include <gtest/gtest.h>

#include <cstdlib>
#include <map>
#include <random>
#include <string>
#include <vector>

#include "broker/queue/interfaces/consumer_gate.h"
#include "broker/queue/replicated/lone_proxy.h"
#include "broker/queue/replicated/message_replica.h"
#include "tests/support/seed.h"
#include "tests/unit/broker/queue/queue_ports.h"

namespace coney::test {
namespace {

constexpr ConnectionId kClient{ShardId{0}, 0, 1};

QueueSettingsPtr limited() {
  auto settings = std::make_shared<QueueSettings>();
  settings->type = QueueType::kQuorum;
  settings->max_length = 40;
  settings->message_ttl = 300;
  settings->delivery_limit = 3;
  return settings;
}

class Member {
 public:
  Member() {
    queue_.bootstrap();
    while (host_.turn_ends) turn();
  }

  // Ends a turn; what was decided in it.
  std::vector<GroupRecord> turn() {
    if (std::exchange(host_.turn_ends, false)) queue_.end_turn();
    std::vector<GroupRecord> records = journal_.take_group_records();
    if (journal_.submit()) queue_.disk().logged(true);
    return records;
  }
  void apply(const std::vector<GroupRecord>& records) {
    for (const GroupRecord& record : records) {
      const RaftEntry& entry = std::get<EntryRecord>(record).entry;
      if (entry.kind != RaftEntry::Kind::kOperations) continue;
      OperationReader reader(*entry.payload);
      while (const QueueOperation* operation = reader.next()) replica_->apply(*operation);
    }
  }
  void follow() { replica_->follow(); }
  void lead() {
    replica_->lead();
    replica_->serve(true);
  }

  void publish(const std::string& body) { queue_.publish(queue_message(body), {}, {}, {}); }
  void consume() {
    const ConsumerKey key{kClient, 1, 1};
    const auto gate = std::make_shared<ConsumerGate>(
        ConsumerGate{std::make_shared<DeliveryWindow>(), std::make_shared<ChannelLimit>()});
    queue_.call(SubscribeCall{key, {.gate = gate, .prefetch = 10}, nullptr}, {});
    queue_.resume(key);
  }
  void call(const QueueCall& call) {
    queue_.call(call, {.then = [](const QueueAnswer&) {}});
  }
  void settle(QueuePosition position, Settlement how) { queue_.settle(position, 1, how, false); }
  void pass(std::uint64_t time) {
    host_.time += time;
    queue_.on_time();
  }
  std::vector<DeliverMail>& delivered() { return host_.delivered; }

  // "body, returned/acquired" by position.
  std::map<QueuePosition, std::string> messages() {
    std::map<QueuePosition, std::string> all;
    messages_->browse({.most = 1000}, [&all](const BrowseSlice& slice) {
      for (const BrowsedMessage& each : slice.messages) {
        const DeliveryCounts counts = each.facts.counts;
        all[at_level(each.place.level, each.place.position)] =
            std::string(each.message->body()) + ", " + std::to_string(counts.returned) + "/" +
            std::to_string(counts.acquired);
      }
    });
    return all;
  }

 private:
  ReplicaQueue make_replica(QueueSettingsPtr settings, ReplicaPlacement place) {
    auto made = std::make_unique<MessageQueue>(host_, journal_, kQueue, queue_record("q"),
                                               std::move(settings), kStored);
    messages_ = made.get();
    replica_ = &MessageReplica::attach(*made, std::move(place));
    return {std::move(made), &replica_->replica()};
  }

  static constexpr QueueId kQueue{ShardId{0}, 0, 1};
  static constexpr StoredQueueId kStored{7};
  FakeHost host_;
  FakeJournal journal_{true};
  MessageQueue* messages_ = nullptr;
  MessageReplica* replica_ = nullptr;
  const MakeReplicaQueue make_ = std::bind_front(&Member::make_replica, this);
  LoneProxy queue_{host_, journal_, kQueue, queue_record("q"), limited(), kStored, make_};
};

class Work {
 public:
  explicit Work(std::uint64_t seed) : random_(seed) {}

  void step(Member& leader) {
    std::vector<DeliverMail>& delivered = leader.delivered();
    switch (below(12)) {
      case 0:
        return leader.call(GetCall{.no_ack = true});
      case 1:
        return leader.pass(below(100));
      case 2:
        return below(10) == 0 ? leader.call(PurgeCall{}) : void();
      default:
        break;
    }
    if (delivered.empty() || below(2) == 0) return leader.publish(std::to_string(++published_));
    const auto at = delivered.begin() + static_cast<std::ptrdiff_t>(below(delivered.size()));
    constexpr Settlement kHow[] = {Settlement::kAcknowledge, Settlement::kAcknowledge,
                                   Settlement::kRequeue, Settlement::kGiveBack,
                                   Settlement::kReject};
    const QueuePosition position = at->position;
    delivered.erase(at);
    leader.settle(position, kHow[below(std::size(kHow))]);
  }
  std::size_t below(std::size_t limit) { return random_() % limit; }

 private:
  std::mt19937_64 random_;
  int published_ = 0;
};

void work_together(Work& work, Member& leader, Member& follower) {
  leader.consume();
  for (int turn = 0; turn != 300; ++turn) {
    for (std::size_t steps = work.below(8); steps != 0; --steps) work.step(leader);
    follower.apply(leader.turn());
  }
  leader.call(CountCall{});  // A call makes the leader log the acks that it has deferred.
  for (int turn = 0; turn != 6; ++turn) follower.apply(leader.turn());
  EXPECT_EQ(leader.messages(), follower.messages());
  EXPECT_TRUE(follower.delivered().empty());
}

TEST(ReplicatedQueueModel, MemberThatIsToldHasTheSameMessagesAndGoesOnWithThem) {
  const std::uint64_t first = test::seed_of_this_run();
  for (std::uint64_t seed = first; seed != first + 40; ++seed) {
    SCOPED_TRACE("CONEY_SEED=" + std::to_string(seed));
    Work work(seed);
    Member one, other;
    other.follow();
    work_together(work, one, other);
    one.follow();
    one.delivered().clear();
    EXPECT_EQ(one.messages(), other.messages());
    other.lead();
    work_together(work, other, one);
    if (testing::Test::HasFailure()) return;
  }
}

}  // namespace
}  // namespace coney::test
