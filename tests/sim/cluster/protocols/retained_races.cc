// A subscription and a retained message for its topic are made at about the same time, at any two
// nodes. Once both are acknowledged, the subscriber has to get the message, live or retained.

#include "tests/sim/cluster/protocols/mqtt_checks.h"
#include "tests/sim/cluster/protocols/mqtt_client.h"

namespace coney::sim::cluster {
namespace {

// Each race has a topic of its own, so no later message can hide a loss.
class RetainedRaces {
 public:
  RetainedRaces(World& world, Dice& dice)
      : world_(world),
        dice_(dice),
        publisher_(world.any_node(dice), passing_client(world, dice, "racer")),
        subscriber_(pick(dice, world.nodes), passing_client(world, dice, "rival")) {
    publisher_.on_answer = [this](const mqtt::Publish& message, bool is_accepted) {
      if (is_accepted) accepted_.insert(message.topic);
    };
    subscriber_.on_message = [this](const mqtt::Publish& message) { seen_.insert(message.topic); };
  }

  void run() {
    const Time longest_pause = pick<Time>(dice_, {20ms, 300ms});
    for (std::uint64_t n = dice_.between(5, 40); n != 0 && now() < world_.busy_until; --n) {
      const std::string topic = fmt::format("race/{}", dice_.next());
      race(topic);
      if (accepted_.contains(topic)) await_message(topic);
      sleep(os::draw(dice_, 0s, longest_pause));
    }
  }

 private:
  void race(const std::string& topic) {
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
    if (failure) throw Closed(*failure);
  }

  void publish(const mqtt::Publish& message) {
    publisher_.publish(message);
    publisher_.serve(now() + 10s, [this] { return publisher_.state().in_flight() == 0; });
  }

  // A fault may put off the search for retained messages.
  void await_message(const std::string& topic) {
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
      RetainedRaces(world, dice).run();
    } catch (const Closed& closed) {
      world.judge(closed, began, nullptr);
      sleep(os::draw(dice, 50ms, 500ms));
    }
  }
}

}  // namespace coney::sim::cluster
