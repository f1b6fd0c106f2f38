// QoS 2 between two persistent sessions. Both clients move between nodes in the middle of their
// handshakes, and the publisher sends again what was not acknowledged.

#include "tests/sim/cluster/activities/claim.h"
#include "tests/sim/cluster/activities/reconnect.h"
#include "tests/sim/cluster/protocols/mqtt_checks.h"
#include "tests/sim/cluster/protocols/mqtt_client.h"

namespace coney::sim::cluster {
namespace {

class ExactlyOnce {
 public:
  ExactlyOnce(World& world, Dice& dice)
      : world_(world),
        sender_(lasting_client(dice, "sender")),
        receiver_(lasting_client(dice, "receiver")),
        queue_(session_queue(world, receiver_)),
        window_(pick<std::size_t>(dice, {1, 3, 10})),
        longest_stay_(pick<Time>(dice, {300ms, 2s, 10s, 1h})),
        longest_pause_(pick<Time>(dice, {100ms, 500ms})),
        sent_{.highest_id = pick<std::uint16_t>(dice, {12, UINT16_MAX})} {}

  void run(Dice& dice, bool leaves_trail = false) {
    note("{} sends to {}", sender_.client_id, receiver_.client_id);
    const Time began = now();
    os::Thread& receiving = World::start_thread("receiver", [this, seed = dice.next()] {
      Dice own(seed);
      receive(own);
    });
    while (!is_subscribed_ && !world_.is_over) sleep(20ms);
    await_bindings(world_, began);
    if (leaves_trail && now() < world_.busy_until) leave_trail(dice);
    send(dice);
    await_end_of_run(world_);
    check_all_has_come();
    is_finished_ = true;
    World::join(receiving);
    end_session(world_, dice, sender_);
    end_session(world_, dice, receiver_);
  }

  // A delivery may be quicker than the sync of its message.
  void cut_power_behind_delivery() {
    sleep(1s);
    for (delivering_ = nullptr; !delivering_ && now() < world_.busy_until;) sleep(1ms);
    Node* const node = delivering_;
    if (!node || node->is_claimed || now() >= world_.busy_until) return;
    const Claim claim(world_, *node);
    note("cuts the power of {}", node->name());
    node->cut_power();
  }

 private:
  struct Letter {
    bool is_accepted = false, has_come = false;
  };

  const std::string& topic() const { return receiver_.client_id; }

  // The client leaves at this time if publishers are still busy then.
  Time draw_departure(Dice& dice) const {
    const Time time = now() + os::draw(dice, 0s, longest_stay_);
    return time < world_.busy_until ? time : os::kNever;
  }

  // The sender gives up a slow connection. Its messages still arrive there while a slow node, which
  // cannot close that connection, takes the session over.
  void leave_trail(Dice& dice) {
    const Disturbance disturbance(world_);
    const Time began = now();
    Node& first = world_.any_node(dice);
    Node& second = other_node(world_, dice, first);
    note("leaves messages on their way to {}, and moves to {}", first.name(), second.name());
    try {
      send_slowly(first, pick<Time>(dice, {3s, 5s}));
      Cuts cuts;
      cuts.cut_both_ways(first, second);
      Delays delays;
      const Time delay = pick<Time>(dice, {30ms, 150ms});
      for (const Node& node : world_.nodes) delays.add(second, node, delay);
      MqttClient client(second, sender_, &sent_, 10s);
      client.on_answer = std::bind_front(&ExactlyOnce::take_answer, this);
      await_handshakes(client);
    } catch (const Closed& closed) {
      world_.judge(closed, began, nullptr);
    }
  }

  // No message has arrived when this returns.
  void send_slowly(Node& node, Time delay) {
    MqttClient client(node, sender_, &sent_, 10s);
    client.on_answer = std::bind_front(&ExactlyOnce::take_answer, this);
    client.delay_output(delay);
    const int count = std::min<int>(sent_.highest_id, 60);
    for (int n = 0; n != count; ++n) {
      send_letter(client);
      client.serve(now() + delay / count);
    }
  }

  void send_letter(MqttClient& client) {
    client.publish({topic(), std::to_string(letters_.size()), 2});
    letters_.emplace_back();
  }

  void send(Dice& dice) {
    sends_until_ = std::max(world_.busy_until, now() + 2s);
    const auto goes_on = [this] { return now() < sends_until_ || sent_.in_flight() != 0; };
    const auto open = [&](Node& node) {
      if (!sent_.unanswered.empty() && !has_had_burst_ && dice.one_in(3))
        let_another_send(dice, node);
      return std::make_unique<MqttClient>(node, sender_, &sent_);
    };
    run_sessions(world_, dice, nullptr, goes_on, open, [&](MqttClient& client) {
      if (!letters_.empty()) {
        check_session_is_present(sender_, client.node(), client.is_session_present());
      }
      client.on_answer = std::bind_front(&ExactlyOnce::take_answer, this);
      for (const Time departure = draw_departure(dice); goes_on();) {
        send_some(dice, client);
        if (now() >= departure) return void(client.serve(now() + os::draw(dice, 0s, 10ms)));
        if (!await_handshakes(client)) return;
        client.serve(now() + os::draw(dice, 0s, longest_pause_));
      }
    });
  }

  void let_another_send(Dice& dice, Node& node) {
    has_had_burst_ = true;
    MqttClient other(node, passing_client(world_, dice, "other"));
    for (int n = 0;
         n != 300 && other.serve(now() + 1s, [&] { return other.state().in_flight() < 50; }); ++n)
      send_letter(other);
    other.serve(now() + 1s);
  }

  void send_some(Dice& dice, MqttClient& client) {
    for (std::uint64_t n = dice.between(1, window_); n != 0; --n) {
      if (sent_.in_flight() >= window_ || now() >= sends_until_) return;
      send_letter(client);
    }
  }

  // Returns false if the client loses its patience, and tries another node.
  bool await_handshakes(MqttClient& client) const {
    const Time began = now();
    if (client.serve(began + 7s, [this] { return sent_.in_flight() == 0; })) return true;
    if (!world_.is_calm_since(began) || world_.may_have_lost(queue_)) return false;
    violate(7, "{} does not complete a message of {}", client.node().name(), sender_.client_id);
  }

  void take_answer(const mqtt::Publish& message, bool is_accepted) {
    letters_.at(std::stoul(message.payload)).is_accepted = is_accepted;
    if (is_accepted || !world_.is_calm_since(now() - 7s) || world_.may_have_lost(queue_)) return;
    violate(7, "message {} of {} is refused while all is calm", message.payload, sender_.client_id);
  }

  void receive(Dice& dice) {
    const auto goes_on = [this] { return !is_finished_; };
    const auto open = [this](Node& node) {
      return std::make_unique<MqttClient>(node, receiver_, &received_);
    };
    run_sessions(world_, dice, nullptr, goes_on, open, [&](MqttClient& client) {
      client.on_message = [this, &client](const mqtt::Publish& message) {
        delivering_ = &client.node();
        take_message(message);
      };
      if (is_subscribed_ && !world_.may_have_lost(queue_)) {
        check_session_is_present(receiver_, client.node(), client.is_session_present());
      } else {
        if (!client.is_session_present()) received_.received.clear();
        client.subscribe(topic(), 2);
        is_subscribed_ = true;
      }
      for (const Time departure = draw_departure(dice); goes_on() && now() < departure;) {
        client.serve(std::min(now() + 500ms, departure));
      }
      if (!goes_on()) return;
      client.serve(now() + 500ms, [this] { return !received_.received.empty(); });
      if (dice.one_in(2)) client.serve(now() + os::draw(dice, 0s, 5ms));
    });
  }

  void take_message(const mqtt::Publish& message) {
    if (message.qos != 2) violate(11, "a message with QoS 2 comes with QoS {}", message.qos);
    if (!std::exchange(letters_.at(std::stoul(message.payload)).has_come, true)) return;
    // A queue without other replicas goes on delivering while its disk takes no record of that.
    if (queue_.was_single && world_.has_failed_writes && world_.has_restarted) return;
    if (world_.may_have_lost(queue_)) return;
    violate(3, "{} gets message {} twice with QoS 2", receiver_.client_id, message.payload);
  }

  void check_all_has_come() const {
    const auto missing = [this] {
      return std::ranges::find_if(
          letters_, [](const Letter& letter) { return letter.is_accepted && !letter.has_come; });
    };
    const auto has_all = [&] { return missing() == letters_.end(); };
    if (world_.may_have_lost(queue_) || becomes_true(30s, has_all)) return;
    violate(2, "{} does not get message {} with QoS 2", receiver_.client_id,
            missing() - letters_.begin());
  }

  World& world_;
  const mqtt::Connect sender_, receiver_;
  const Queue queue_;
  const std::size_t window_;
  const Time longest_stay_, longest_pause_;
  MqttState sent_, received_;
  std::vector<Letter> letters_;  // A message's payload is its index.
  Time sends_until_{};
  Node* delivering_ = nullptr;  // The node of the last delivery.
  bool is_subscribed_ = false, is_finished_ = false, has_had_burst_ = false;
};

}  // namespace

void send_exactly_once(World& world, Dice& dice) {
  ExactlyOnce(world, dice).run(dice);
}

void disturb_handshakes(World& world, Dice& dice) {
  ExactlyOnce clients(world, dice);
  if (world.nodes.size() > 1 && dice.one_in(2)) return clients.run(dice, true);
  os::Thread& fault = World::start_thread("power", [&] { clients.cut_power_behind_delivery(); });
  clients.run(dice);
  World::join(fault);
}

}  // namespace coney::sim::cluster
