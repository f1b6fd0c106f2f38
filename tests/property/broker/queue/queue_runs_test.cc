// A queue that takes and gives runs does what one does that handles each message alone.

#include <gtest/gtest.h>

#include <random>

#include "broker/queue/core/queue_core.h"
#include "tests/unit/broker/queue/queue_ports.h"

namespace coney {
namespace {

class QueueWithRuns final : public QueueSink {
 public:
  // Without room it knows no runs.
  QueueWithRuns(unsigned seed, std::uint64_t room) : random_(seed), room_(room) {}

  void step() {
    const ConsumerKey key{{}, 1, 1 + below(2)};
    const QueuePosition first =
        lane_.next_fresh() - std::min<QueuePosition>(lane_.next_fresh(), below(600));
    switch (below(8)) {
      case 0:
        if (core_.cancel(key)) return;
        core_.subscribe(key, {.no_ack = below(4) == 0,
                              .priority = static_cast<int>(below(2)),
                              .prefetch = 150 * below(3)});
        return core_.resume(key);
      case 1:
        return core_.requeue(first, below(20), Return::kFailed);
      case 2:
        return void(core_.remove(0, {{.position = lane_.next_fresh() + below(50)}}));
      case 3:
        return void(core_.publish(test::queue_message("seen"), false, {.redelivered = true}));
      case 4:
      case 5:
        return core_.acknowledge(first, below(600));
      default:
        return publish();
    }
  }

  auto effects() {
    return std::tuple(std::exchange(got_, {}), std::exchange(lane_.departures(), {}),
                      core_.ready_count(), core_.unacked_count(), core_.ready_bytes(),
                      lane_.unacked_bytes(), lane_.resident_bytes(), lane_.tracked_count());
  }
  int runs() const { return runs_; }

 private:
  std::uint32_t below(std::uint32_t limit) { return static_cast<std::uint32_t>(random_() % limit); }

  void publish() {
    const bool tracked = below(2) == 0;
    MessageBatch run;
    for (auto n = 1 + below(300); n != 0; --n)
      run.add(test::queue_message(std::to_string(below(2000))));
    if (room_ != 0) return void(core_.publish_batch(run.all(), tracked));
    for (const MessageRef& message : run.all()) core_.publish(message, tracked);
  }

  bool admit(const ConsumerOptions&) override { return true; }
  void dead_letter(DeadLetter) override {}
  void deliver(const ConsumerKey& key, const ConsumerOptions&, QueuePosition position,
               const MessageFacts& facts, MessageRef message) override {
    got_.emplace_back(key.number, position, facts.redelivered, message->body());
  }
  std::uint64_t room_for_batch(const ConsumerOptions&) override { return room_; }
  void deliver_batch(const ConsumerKey& key, const ConsumerOptions& consumer, QueuePosition first,
                     MessageBatch&& messages) override {
    EXPECT_LT(messages.bytes() - messages.all().back()->size(), room_);
    for (const MessageRef& message : messages.all()) deliver(key, consumer, first++, {}, message);
    ++runs_;
  }

  std::mt19937 random_;
  const std::uint64_t room_;
  QueueCore core_{*this};
  MessageLane& lane_ = core_.lanes().at(0);
  std::vector<std::tuple<ConsumerNumber, QueuePosition, bool, std::string>> got_;
  int runs_ = 0;
};

TEST(QueueRuns, HaveTheEffectsOfSingleMessages) {
  int runs = 0;
  for (unsigned seed = 0; seed != 30; ++seed) {
    QueueWithRuns together(seed, 1 + 700 * seed), alone(seed, 0);
    for (int step = 0; step != 120; ++step) {
      together.step();
      alone.step();
      ASSERT_EQ(together.effects(), alone.effects()) << "seed " << seed << ", step " << step;
    }
    runs += together.runs();
  }
  EXPECT_GT(runs, 100);
}

}  // namespace
}  // namespace coney
