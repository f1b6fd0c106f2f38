// One application replaces and deletes the retained messages of a few topics, and reads them
// through any node.

#include <fmt/ranges.h>

#include "tests/sim/cluster/activities/claim.h"
#include "tests/sim/cluster/activities/reconnect.h"
#include "tests/sim/cluster/activities/wrong_clock.h"
#include "tests/sim/cluster/protocols/mqtt_checks.h"
#include "tests/sim/cluster/protocols/mqtt_client.h"

namespace coney::sim::cluster {
namespace {

// Each write has a number of its own.
using Value = std::uint64_t;
constexpr Value kNoMessage = 0;

struct RetainedTopic {
  Value acknowledged = kNoMessage;
  // The writes without an acknowledgement, of this connection and of earlier ones. The latter may
  // take effect only until this connection gets an acknowledgement.
  std::multiset<Value> doubtful, abandoned;

  bool may_have(Value value) const {
    return value == acknowledged || doubtful.contains(value) || abandoned.contains(value);
  }
};

class Retainer {
 public:
  Retainer(World& world, Dice& dice)
      : world_(world),
        dice_(dice.next()),
        writer_(passing_client(world, dice, "retainer")),
        reader_(passing_client(world, dice, "reader")),
        padding_(pick<std::size_t>(dice, {0, 0, 5000})) {
    for (std::uint64_t n = dice.between(2, 6); n != 0; --n) {
      topics_[fmt::format("{}/{}", writer_.client_id, n)];
    }
  }

  void write() {
    note("retains messages below {}", writer_.client_id);
    const auto goes_on = [this] { return now() < world_.busy_until; };
    const auto open = [this](Node& node) { return std::make_unique<MqttClient>(node, writer_); };
    run_sessions(world_, dice_, nullptr, goes_on, open, [&](MqttClient& client) {
      client.on_answer = std::bind_front(&Retainer::take_answer, this);
      for (auto& [name, topic] : topics_) topic.abandoned.merge(topic.doubtful);
      for (std::uint64_t n = dice_.between(1, 8); n != 0 && goes_on() && write_some(client); --n) {
        if (dice_.one_in(2)) read_if_served(world_.any_node(dice_));
        client.serve(now() + os::draw(dice_, 0s, 1s));
      }
    });
  }

  // A write waits at a paused node while another client replaces it. Then a clock may be set.
  void write_across_pause(Node& node) {
    MqttClient late(other_node(world_, dice_, node), writer_);
    late.on_answer = std::bind_front(&Retainer::take_answer, this);
    // Without a write of its own, the node may not have read any retained message yet.
    const bool is_first_write = dice_.one_in(2);
    if (is_first_write && !write_first_topic(late, 3s)) return;
    MqttClient early(node, reader_);
    early.on_answer = late.on_answer;
    if ((!is_first_write && !write_first_topic(early, 3s)) || node.is_claimed) return;
    const Disturbance disturbance(world_);
    std::optional<Pause> pause(std::in_place, world_, node);
    early.on_answer = [](const mqtt::Publish&, bool) {};
    if (write_first_topic(early, os::draw(dice_, 1s, 3s))) return;
    topics_.begin()->second.abandoned.merge(topics_.begin()->second.doubtful);
    write_first_topic(late, 5s);
    const WrongClock wrong(world_, world_.any_node(dice_), pick<Time>(dice_, {0s, -1h, 10s, 1h}));
    pause.reset();
    sleep(3s);
  }

  // The same with a client that connects during the pause, and leaves before it has ended.
  void write_behind_connect(Node& node) {
    // The first client may create the logs. A pause of their leader would always be long.
    MqttClient late(other_node(world_, dice_, node), writer_), neighbour(node, reader_);
    neighbour.on_answer = late.on_answer = std::bind_front(&Retainer::take_answer, this);
    if (!write_first_topic(late, 3s) || !write_first_topic(neighbour, 3s) || node.is_claimed)
      return;
    const Disturbance disturbance(world_);
    std::optional<Pause> pause(std::in_place, world_, node);
    auto& [name, topic] = *topics_.begin();
    topic.abandoned.insert(++last_);
    HastyMqttClient early(node, passing_client(world_, dice_, "hasty"),
                          {name, std::to_string(last_), 0, true});
    sleep(pick<Time>(dice_, {400ms, 400ms, 2s}));  // A short pause ends no link between nodes.
    write_first_topic(late, 5s);
    early.leave();
    sleep(pick<Time>(dice_, {4ms, 100ms}));  // No packet of a client takes longer.
    pause.reset();
    sleep(3s);
  }

  // Writes wait at a node that is cut off. It returns when another node is cut off in the middle of
  // later writes to the same topics.
  void write_across_cuts(Node& node) {
    MqttClient early(node, reader_), late(other_node(world_, dice_, node), writer_);
    early.on_answer = late.on_answer = std::bind_front(&Retainer::take_answer, this);
    if (!write_first_topic(early, 3s) || !write_first_topic(late, 3s)) return;
    const Disturbance disturbance(world_);
    note("cuts off {} and then {} while they retain messages", node.name(), late.node().name());
    const auto write_all = [this](MqttClient& client, Time pause) {
      for (auto& [name, topic] : topics_) {
        topic.doubtful.insert(++last_);
        client.publish({name, std::to_string(last_), 1, true});
        client.serve(now() + pause);
      }
    };
    std::optional<Cuts> cuts(std::in_place);
    cuts->isolate(world_, node);
    early.on_answer = [](const mqtt::Publish&, bool) {};
    write_all(early, 0s);
    const Value last_early = last_;
    const Time began = now();
    sleep(os::draw(dice_, 1200ms, 2s));
    write_all(late, pick<Time>(dice_, {200us, 1ms, 5ms}));
    cuts.emplace().isolate(world_, late.node());
    early.serve(now() + 5s, [&] { return early.state().in_flight() == 0; });
    cuts.reset();
    // After a longer wait, the clocks may have drifted too far to tell the order.
    if (!late.serve(began + 12s, [&] { return late.state().in_flight() == 0; })) return;
    for (auto& [name, topic] : topics_) {
      if (topic.acknowledged > last_early) topic.doubtful.clear();
    }
  }

  // REQUIRES: all is calm.
  void check_all_nodes() try {
    std::set<std::map<std::string, Value>> views;
    for (Node& node : world_.nodes) views.insert(read(node));
    if (views.size() != 1) violate(9, "the nodes have different retained messages: {}", views);
  } catch (const Closed& closed) {
    violate(7, "retained messages cannot be read: {} {}", closed.code, closed.text);
  }

  // Guarantee 16: no version from a lost history hides these writes.
  void write_all_again() try {
    MqttClient client(world_.any_node(dice_), writer_);
    for (auto& [name, topic] : topics_) {
      topic = {++last_, {}, {}};
      client.publish({name, std::to_string(last_), 1, true});
    }
    client.serve(now() + 10s, [&] { return client.state().in_flight() == 0; });
    check_all_nodes();
  } catch (const Closed& closed) {
    violate(7, "retained messages cannot be written: {} {}", closed.code, closed.text);
  }

 private:
  static Value value_of(const mqtt::Publish& message) {
    return message.payload.empty() ? kNoMessage : std::stoull(message.payload);
  }

  // Returns false if the client loses its patience, and tries another node.
  bool write_some(MqttClient& client) {
    const int qos = pick(dice_, {1, 1, 2});
    for (int n = pick(dice_, {1, 1, 3, 30}); n != 0; --n) {
      auto& [name, topic] =
          *std::next(topics_.begin(), static_cast<long>(dice_.below(topics_.size())));
      mqtt::Publish message{name, "", qos, true};
      if (!dice_.one_in(4)) message.payload = std::to_string(++last_) + std::string(padding_, ' ');
      topic.doubtful.insert(value_of(message));
      client.publish(std::move(message));
    }
    const Time began = now();
    const Time patience = world_.is_calm_since(began) ? 10s : 3s;
    if (client.serve(began + patience, [&] { return client.state().in_flight() == 0; }))
      return true;
    if (!world_.is_calm_since(began)) return false;
    violate(7, "{} does not acknowledge a retained message", client.node().name());
  }

  // Returns whether the write is answered in time.
  bool write_first_topic(MqttClient& client, Time patience) {
    auto& [name, topic] = *topics_.begin();
    topic.doubtful.insert(++last_);
    client.publish({name, std::to_string(last_), 1, true});
    return client.serve(now() + patience, [&] { return client.state().in_flight() == 0; });
  }

  void take_answer(const mqtt::Publish& message, bool is_accepted) {
    if (!is_accepted && world_.is_calm_since(now() - 10s)) {
      violate(7, "a retained message is refused while all is calm");
    }
    if (!is_accepted) return;
    RetainedTopic& topic = topics_.at(message.topic);
    topic.acknowledged = value_of(message);
    topic.abandoned.clear();
    topic.doubtful.erase(topic.doubtful.find(topic.acknowledged));
  }

  void read_if_served(Node& node) {
    const Time began = now();
    try {
      read(node);
    } catch (const Closed& closed) {
      world_.judge(closed, began, nullptr);
    }
  }

  // Nothing marks the last retained message, so only a calm cluster can be said to lack one.
  std::map<std::string, Value> read(Node& node) {
    const Time began = now();
    std::map<std::string, Value> seen;
    MqttClient client(node, reader_);
    client.on_message = [&](const mqtt::Publish& message) {
      if (message.retain) check_value(node, message.topic, seen[message.topic] = value_of(message));
    };
    client.subscribe(writer_.client_id + pick(dice_, {"/#", "/+"}), pick(dice_, {0, 1, 2}));
    const auto is_missing = [&](const auto& entry) {
      return !seen.contains(entry.first) && !entry.second.may_have(kNoMessage);
    };
    client.serve(now() + 5s, [&] { return std::ranges::none_of(topics_, is_missing); });
    client.serve(now() + (world_.is_over ? 1s : 100ms));
    const auto missing = std::ranges::find_if(topics_, is_missing);
    if (missing != topics_.end() && (world_.is_over || world_.is_calm_since(began))) {
      check_value(node, missing->first, kNoMessage);
    }
    return seen;
  }

  void check_value(const Node& node, const std::string& name, Value value) const {
    const RetainedTopic& topic = topics_.at(name);
    if (topic.may_have(value)) return;
    violate(4, "{} retains value {} for {}, but {} was acknowledged", node.name(), value, name,
            topic.acknowledged);
  }

  World& world_;
  Dice dice_;
  const mqtt::Connect writer_, reader_;
  const std::size_t padding_;
  std::map<std::string, RetainedTopic> topics_;
  Value last_ = kNoMessage;
};

}  // namespace

void retain_messages(World& world, Dice& dice) {
  const auto retainer = std::make_shared<Retainer>(world, dice);
  retainer->write();
  world.lasting_checks.emplace_back([retainer] { retainer->check_all_nodes(); });
  world.checks_after_disaster.emplace_back([retainer] { retainer->write_all_again(); });
}

void hold_up_retainer(World& world, Dice& dice) {
  const auto retainer = std::make_shared<Retainer>(world, dice);
  const Time began = now();
  try {
    Node& node = pick(dice, world.nodes);
    std::invoke(pick(dice, {&Retainer::write_across_pause, &Retainer::write_behind_connect,
                            &Retainer::write_across_cuts}),
                *retainer, node);
  } catch (const Closed& closed) {
    world.judge(closed, began, nullptr);
  }
  world.lasting_checks.emplace_back([retainer] { retainer->check_all_nodes(); });
}

}  // namespace coney::sim::cluster
