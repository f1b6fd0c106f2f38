// A client connects again and again with one client id, and often leaves its former connection
// open. Whenever all is calm, only the newest connection may remain, and it has to work.

#include "tests/sim/cluster/protocols/mqtt_checks.h"
#include "tests/sim/cluster/protocols/mqtt_client.h"

namespace coney::sim::cluster {
namespace {

class Takeovers {
 public:
  Takeovers(World& world, Dice& dice)
      : world_(world), connect_(passing_client(world, dice, "id")) {}

  void run(Dice& dice) {
    note("connects as {} again and again", connect_.client_id);
    const bool keeps_sessions = dice.one_in(3);
    const Time longest_pause = pick<Time>(dice, {50ms, 2s, 8s});
    for (std::uint64_t n = dice.between(2, 12); n != 0 && now() < world_.busy_until; --n) {
      connect_.is_clean = !keeps_sessions || dice.one_in(3);
      connect_.session_expiry_seconds = connect_.is_clean ? 0 : 24h / 1s;
      reconnect(dice);
      if (!dice.one_in(3)) watch_until(now() + os::draw(dice, 0s, longest_pause));
    }
    while (!world_.is_over) watch_until(now() + 500ms);
    watch_until(now());
    if (keeps_sessions) end_session(world_, dice, connect_);
  }

 private:
  void reconnect(Dice& dice) {
    if (newest_ && dice.one_in(2)) older_.push_back(std::move(newest_));
    newest_.reset();
    checked_after_.reset();
    const Time began = connected_at_ = now();
    // An impatient client tries another node while its CONNECT still waits at the first one.
    const bool is_impatient = !world_.is_calm_since(began) && dice.one_in(2);
    Node& node = world_.any_node(dice);
    try {
      newest_ = std::make_unique<MqttClient>(node, connect_, nullptr,
                                             is_impatient ? std::optional<Time>(2s) : std::nullopt);
      newest_->subscribe(connect_.client_id, pick(dice, {0, 1, 1, 2}));
    } catch (const Closed& closed) {
      judge(closed, began);
    }
  }

  void watch_until(Time end) {
    do {
      const Time began = now();
      try {
        if (newest_ && checked_after_ != world_.disturbances && world_.is_calm_since(began))
          check();
        const Time next = std::min(now() + 500ms, end);
        newest_ ? void(newest_->serve(next)) : sleep(std::max<Time>(next - now(), 0s));
      } catch (const Closed& closed) {
        judge(closed, began);
      }
    } while (now() < end);
  }

  void judge(const Closed& closed, Time began) {
    newest_.reset();
    // The others end the sessions of a node that they have given up after a minute.
    const bool may_be_given_up = now() > connected_at_ + 55s && !world_.is_calm_since(began);
    if (closed.code == mqtt::kTakenOver && !may_be_given_up) {
      violate(9, "the newest connection of {} is taken over", connect_.client_id);
    }
    world_.judge(closed, began, nullptr);
  }

  void check() {
    const Time began = now();
    checked_after_ = world_.disturbances;
    if (!echoes() && world_.is_calm_since(began) && !may_have_lost_queue()) {
      violate(8, "the newest connection of {} does not get its message", connect_.client_id);
    }
    std::erase_if(older_, [&](const auto& client) { return ends_by(*client, began + 5s); });
    if (older_.empty() || !world_.is_calm_since(began)) return;
    violate(9, "{} is still connected to {}, and also to {}", connect_.client_id,
            older_.front()->node().name(), newest_->node().name());
  }

  bool may_have_lost_queue() const {
    return !connect_.is_clean && world_.may_have_lost(session_queue(world_, connect_));
  }

  bool echoes() {
    const std::string payload = std::to_string(now().count());
    newest_->on_message = [this](const mqtt::Publish& message) { echoed_.insert(message.payload); };
    newest_->publish({connect_.client_id, payload, 1});
    return newest_->serve(now() + 10s, [&] { return echoed_.contains(payload); });
  }

  static bool ends_by(MqttClient& client, Time deadline) try {
    client.serve(deadline);
    return false;
  } catch (const Closed&) {
    return true;
  }

  World& world_;
  mqtt::Connect connect_;
  std::unique_ptr<MqttClient> newest_;  // It is null if the last attempt has failed or ended.
  std::vector<std::unique_ptr<MqttClient>> older_;
  std::optional<unsigned> checked_after_;  // So many disturbances had happened at the last check.
  Time connected_at_{};
  std::set<std::string> echoed_;
};

}  // namespace

void take_over_client_id(World& world, Dice& dice) {
  Takeovers(world, dice).run(dice);
}

}  // namespace coney::sim::cluster
