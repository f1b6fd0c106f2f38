// Clients with wills end in every way. An AMQP consumer of a quorum queue notes when each will
// comes.

#include "tests/sim/cluster/activities/claim.h"
#include "tests/sim/cluster/activities/reconnect.h"
#include "tests/sim/cluster/protocols/mqtt_checks.h"
#include "tests/sim/cluster/protocols/mqtt_client.h"
#include "tests/sim/cluster/setup.h"

namespace coney::sim::cluster {
namespace {

struct Will {
  enum class Fate : std::uint8_t { kUnknown, kOwed, kCancelled };

  Fate fate = Fate::kUnknown;
  Time delay{};
  Time alive_at{};  // The broker had no reason to count the client as gone before this time.
  Time came_at = os::kNever;

  bool has_come() const { return came_at != os::kNever; }
};

class WillWatcher {
 public:
  // Returns when a will that is published at any node has to reach the watcher.
  WillWatcher(World& world, Dice& dice)
      : world_(world),
        queue_{fmt::format("wills{}", dice.below(1'000'000'000)), {QueueType::kQuorum}} {
    queue_.settings.arguments.set("x-queue-type", amqp::Value::text("quorum"));
    note_settings(world, queue_);
    const Time began = now();
    const auto bind = [this](Client& client) {
      declare(client, queue_);
      client.call<amqp::QueueBindOk>(amqp::QueueBind{0, queue_.name, "amq.topic", queue_.name});
    };
    while (!world.attempt(world.any_node(dice), bind)) sleep(1s);
    thread_ = &World::start_thread("watcher", [this, seed = dice.next()] { watch(Dice(seed)); });
    await_bindings(world, began);
  }

  // Gives the client a will.
  Will& add(mqtt::Connect& connect, Dice& dice) {
    connect.will = {queue_.name, connect.client_id, pick(dice, {1, 1, 2})};
    const Time delay = 1s * std::min(connect.will_delay_seconds, connect.session_expiry_seconds);
    return wills_[connect.client_id] = {.delay = delay, .alive_at = now()};
  }

  // REQUIRES: all is calm, and the clients have gone.
  void check_and_stop() {
    for (const auto& [client_id, will] : wills_) {
      if (will.fate != Will::Fate::kOwed || world_.may_be_gone(queue_)) continue;
      if (becomes_true(30s, std::bind_front(&Will::has_come, &will))) continue;
      violate(2, "the will of {} is not published", client_id);
    }
    stop();
  }

  // Checks that no will has come against the rules.
  void stop() {
    is_finished_ = true;
    World::join(*thread_);
    for (const auto& [client_id, will] : wills_) {
      if (!will.has_come()) continue;
      if (will.fate == Will::Fate::kCancelled) {
        violate(4, "the will of {} is published, although it was cancelled", client_id);
      }
      const Time early = will.alive_at + will.delay - will.came_at;
      if (early > kTolerance) {
        violate(12, "the will of {} comes {:.1f} s too early", client_id, seconds(early));
      }
    }
  }

 private:
  static constexpr Time kTolerance = 500ms;

  void watch(Dice dice) {
    const auto goes_on = [this] { return !is_finished_; };
    run_sessions(world_, dice, &queue_, goes_on, open_client, [&](Client& client) {
      client.on_delivery = [&](const Delivery& delivery) {
        trace(Verbosity::kLogs, "the will of {} has come", delivery.body);
        Will& will = wills_.at(delivery.body);
        will.came_at = std::min(will.came_at, now());
        client.send(amqp::BasicAck{delivery.tag});
      };
      client.call<amqp::BasicConsumeOk>(amqp::BasicConsume{.queue = queue_.name});
      while (goes_on() && !client.was_cancelled) client.serve(now() + 500ms);
      client.ignore_deliveries();
    });
  }

  World& world_;
  Queue queue_;
  std::map<std::string, Will> wills_;  // By client id.
  os::Thread* thread_ = nullptr;
  bool is_finished_ = false;
};

// One connection with a will.
class Testator {
 public:
  Testator(World& world, Dice& dice, WillWatcher& watcher)
      : world_(world),
        node_(world.any_node(dice)),
        connect_(draw_connect(world, dice)),
        will_(watcher.add(connect_, dice)) {}

  void run(Dice& dice) try {
    client_.emplace(node_, connect_);
    will_.fate = Will::Fate::kOwed;
    stay_until(now() + os::draw(dice, 0s, pick<Time>(dice, {10ms, 2s, 15s, 100s})));
    const bool is_delayed = will_.delay >= 3s;
    (this->*pick(dice, {&Testator::vanish, &Testator::disconnect, &Testator::ask_for_will,
                        is_delayed ? &Testator::resume : &Testator::be_replaced}))(dice);
  } catch (const Closed& closed) {
    world_.judge(closed, began_, nullptr);
  }

 private:
  static mqtt::Connect draw_connect(World& world, Dice& dice) {
    mqtt::Connect connect = passing_client(world, dice, "testator");
    if (connect.version == mqtt::Version::k311 || dice.one_in(3)) return connect;
    connect.will_delay_seconds = pick(dice, {0U, 2U, 5U, 600U});
    connect.session_expiry_seconds = pick(dice, {3U, 8U});
    return connect;
  }

  // A node is given up after a minute of silence, and a stalled one closes its sockets late.
  bool is_certainly_alive() const {
    return world_.is_calm_since(began_) ||
           (node_.up_since() <= began_ && node_.stalled.last_held() < began_ &&
            !node_.has_lost_data && now() < began_ + 50s && !node_.is_claimed);
  }

  void stay_until(Time end) {
    do {
      client_->serve(std::min(now() + 200ms, end));
      if (is_certainly_alive()) will_.alive_at = now();
    } while (now() < end && !world_.is_over);
  }

  void vanish(Dice& /*dice*/) {
    note("{} vanishes from {}", connect_.client_id, node_.name());
    client_.reset();
    const Time due = now() + will_.delay;
    if (becomes_true(will_.delay + 5s, [this] { return will_.has_come(); })) return;
    if (!world_.is_calm_since(due - will_.delay) || world_.has_lost_data()) return;
    violate(7, "the will of {} is late while all is calm", connect_.client_id);
  }

  void ask_for_will(Dice& dice) {
    if (connect_.version == mqtt::Version::k311) return vanish(dice);
    note("{} disconnects from {} with its will", connect_.client_id, node_.name());
    client_->close(mqtt::kDisconnectWithWill);
  }

  // The socket also ends if the node fails before it has completed the DISCONNECT.
  void disconnect(Dice& /*dice*/) {
    note("{} disconnects from {}", connect_.client_id, node_.name());
    will_.fate = Will::Fate::kUnknown;
    client_->close();
    if (is_certainly_alive()) will_.fate = Will::Fate::kCancelled;
  }

  void be_replaced(Dice& dice) {
    note("{} is replaced by a new session", connect_.client_id);
    // If the connection has ended unnoticed, the new one cancels a will that waits for its delay.
    const bool may_wait = std::exchange(will_.delay, 0s) != 0s;
    const Will::Fate fate = std::exchange(will_.fate, may_wait ? Will::Fate::kUnknown : will_.fate);
    MqttClient(world_.any_node(dice), {connect_.version, connect_.client_id}).close();
    if (is_certainly_alive()) will_.fate = fate;
  }

  void resume(Dice& dice) {
    note("{} resumes its session", connect_.client_id);
    will_.fate = Will::Fate::kUnknown;
    if (dice.one_in(2)) client_.reset();
    sleep(os::draw(dice, 0s, 1s));
    MqttClient successor(world_.any_node(dice), {connect_.version, connect_.client_id, false});
    const bool is_in_time = now() + 1s < will_.alive_at + will_.delay;
    if (is_in_time) will_.fate = Will::Fate::kCancelled;
    successor.close();
  }

  World& world_;
  Node& node_;
  const Time began_ = now();
  mqtt::Connect connect_;
  Will& will_;
  std::optional<MqttClient> client_;
};

// The other nodes learn at once of a process that ends, and wait for a silent one for a minute.
void outlive_node(World& world, Dice& dice, MqttClient& client, Will& will) {
  Node& node = client.node();
  if (node.is_claimed) return;
  const bool was_calm = world.is_calm_since(now());
  const unsigned disturbances = world.disturbances;
  const Claim claim(world, node);
  const bool is_silent = dice.one_in(4);
  note("{} {}, which has a will", is_silent ? "cuts the power of" : "kills", node.name());
  is_silent ? node.cut_power() : node.kill();
  const auto is_settled = [&] {
    return will.has_come() || !world.is_only_disturbance(disturbances);
  };
  if (becomes_true(is_silent ? 75s : 15s, is_settled) || !was_calm) return;
  if (world.nodes.size() < 3 || world.has_changed_all_members || world.has_lost_data()) return;
  violate(7, "a will is not published while {} is dead", node.name());
}

// To the bystander all other nodes seem to be dead, but it must not act on that when it returns.
void outlast_bystander(World& world, Dice& dice, MqttClient& client, Will& will) {
  if (world.nodes.size() < 3 || !world.is_calm_since(now())) return;
  const unsigned disturbances = world.disturbances;
  const Disturbance disturbance(world);
  const Node& bystander = other_node(world, dice, client.node());
  const auto stay_for = [&](Time time) {
    for (const Time end = now() + time; now() < end && world.is_only_disturbance(disturbances);) {
      will.alive_at = now();
      client.serve(now() + 1s);
    }
  };
  note("cuts off {} for more than a minute", bystander.name());
  std::optional<Cuts> cuts(std::in_place);
  cuts->isolate(world, bystander);
  try {
    stay_for(os::draw(dice, 62s, 70s));
    note("mends the network");
    cuts.reset();
    stay_for(8s);
  } catch (const Closed& closed) {
    if (!world.is_only_disturbance(disturbances)) return;
    violate(12, "a client is closed because another node was cut off: {}", closed.code);
  }
}

// Connects one client with a will, and has `stage` bring about a fault.
void stage_with_will(World& world, Dice& dice, void (*stage)(World&, Dice&, MqttClient&, Will&)) {
  WillWatcher watcher(world, dice);
  mqtt::Connect connect = passing_client(world, dice, "witness");
  Will& will = watcher.add(connect, dice);
  const Time began = now();
  try {
    MqttClient client(world.any_node(dice), connect);
    stage(world, dice, client, will);
  } catch (const Closed& closed) {
    world.judge(closed, began, nullptr);
  }
  watcher.stop();
}

}  // namespace

void leave_wills(World& world, Dice& dice) {
  WillWatcher watcher(world, dice);
  std::vector<os::Thread*> clients;
  for (std::uint64_t n = dice.between(3, 12); n != 0; --n) {
    clients.push_back(&World::start_thread("testator", [&, seed = dice.next()] {
      Dice own(seed);
      sleep(os::draw(own, 0s, std::max<Time>(world.busy_until - now(), 1s)));
      Testator(world, own, watcher).run(own);
    }));
  }
  for (os::Thread* client : clients) World::join(*client);
  await_end_of_run(world);
  watcher.check_and_stop();
}

void lose_node_of_will(World& world, Dice& dice) {
  stage_with_will(world, dice, outlive_node);
}

void cut_off_bystander(World& world, Dice& dice) {
  stage_with_will(world, dice, outlast_bystander);
}

}  // namespace coney::sim::cluster
