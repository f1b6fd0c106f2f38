// A subscription and a retained message for its topic are made at about the same time, at any two
// nodes. Once both are acknowledged, the subscriber has to get the message, live or retained.

#include "tests/sim/cluster/activities/claim.h"
#include "tests/sim/cluster/protocols/mqtt_checks.h"
#include "tests/sim/cluster/protocols/mqtt_client.h"

namespace coney::sim::cluster {
namespace {

// Each race has a topic of its own, so no later message can hide a loss.
class RetainedRaces {
 public:
  RetainedRaces(World& world, Dice& dice, Node& of_publisher, Node& of_subscriber)
      : world_(world),
        dice_(dice),
        publisher_(of_publisher, passing_client(world, dice, "racer")),
        subscriber_(of_subscriber, passing_client(world, dice, "rival")) {
    publisher_.on_answer = [this](const mqtt::Publish& message, bool is_accepted) {
      if (is_accepted) accepted_.insert(message.topic);
    };
    subscriber_.on_message = [this](const mqtt::Publish& message) { seen_.insert(message.topic); };
  }

  void run() {
    const Time longest_pause = pick<Time>(dice_, {20ms, 300ms});
    for (std::uint64_t n = dice_.between(5, 40); n != 0 && now() < world_.busy_until; --n) {
      race(new_topic());
      sleep(os::draw(dice_, 0s, longest_pause));
    }
  }

  // The write is held up until the search is over, and the publisher's node hears of the binding
  // late. A node that is cut off for longer would refuse the message.
  void run_across_cut() {
    race(new_topic());
    const std::string topic = new_topic();
    std::optional<Disturbance> disturbance(std::in_place, world_);
    note("cuts off {} while it retains a message", publisher_.node().name());
    std::optional<Cuts> cuts(std::in_place);
    cuts->isolate(world_, publisher_.node());
    const Time duration = os::draw(dice_, 1s, 4s);
    os::Thread& mender = World::start_thread("mender", [&cuts, duration] {
      sleep(duration);
      cuts.reset();
    });
    const std::optional<Closed> failure = start_both(topic);
    World::join(mender);
    disturbance.reset();
    if (!failure) await_message(topic);
  }

 private:
  std::string new_topic() { return fmt::format("race/{}", dice_.next()); }

  void race(const std::string& topic) {
    if (const std::optional<Closed> failure = start_both(topic)) throw Closed(*failure);
    await_message(topic);
  }

  // Returns when both are answered, or have failed.
  std::optional<Closed> start_both(const std::string& topic) {
    const Time spread = pick<Time>(dice_, {1ms, 20ms, 1s});
    const mqtt::Publish message{topic, "x", pick(dice_, {1, 1, 2}), true};
    std::optional<Closed> failure;
    const auto attempt = [&failure](Time delay, const std::function<void()>& step) {
      try {
        sleep(delay);
        step();
      } catch (const Closed& closed) {
        failure = closed;
      }
    };
    const Time delay = os::draw(dice_, 0s, spread);
    os::Thread& thread =
        World::start_thread("racer", [&] { attempt(delay, [&] { publish(message); }); });
    attempt(os::draw(dice_, 0s, spread), [&] { subscriber_.subscribe(topic, 1); });
    World::join(thread);
    return failure;
  }

  void publish(const mqtt::Publish& message) {
    publisher_.publish(message);
    publisher_.serve(now() + 10s, [this] { return publisher_.state().in_flight() == 0; });
  }

  // A fault may put off the search for retained messages.
  void await_message(const std::string& topic) {
    if (!accepted_.contains(topic)) return;
    for (Time began = now(); !subscriber_.serve(began + 10s, [&] { return seen_.contains(topic); });
         began = now()) {
      if (!world_.is_calm_since(began)) continue;
      violate(1, "a subscriber of {} gets the retained message {} of {} neither live nor retained",
              subscriber_.node().name(), topic, publisher_.node().name());
    }
  }

  World& world_;
  Dice& dice_;
  MqttClient publisher_, subscriber_;
  std::set<std::string> accepted_, seen_;
};

}  // namespace

void race_retained_messages(World& world, Dice& dice) {
  note("subscribes to topics while their messages are being retained");
  while (now() < world.busy_until) {
    const Time began = now();
    try {
      Node& node = world.any_node(dice);
      RetainedRaces(world, dice, node, pick(dice, world.nodes)).run();
    } catch (const Closed& closed) {
      world.judge(closed, began, nullptr);
      sleep(os::draw(dice, 50ms, 500ms));
    }
  }
}

void cut_off_retainer(World& world, Dice& dice) {
  const Time began = now();
  Node& node = pick(dice, world.nodes);
  try {
    RetainedRaces(world, dice, node, other_node(world, dice, node)).run_across_cut();
  } catch (const Closed& closed) {
    world.judge(closed, began, nullptr);
  }
}

}  // namespace coney::sim::cluster
