#include "tests/sim/cluster/protocols/protocol_choice.h"

#include "tests/sim/cluster/protocols/amqp10_session.h"
#include "tests/sim/cluster/protocols/mqtt_session.h"
#include "tests/sim/cluster/protocols/stomp_session.h"

namespace coney::sim::cluster {

ProtocolChoice::ProtocolChoice(World& world, const Dice& dice, std::initializer_list<Kind> kinds)
    : world_(world) {
  if (!world.plan.is_mixed) return;
  Dice own(Dice(dice).next());
  kind_ = pick(own, kinds);
  qos_ = pick(own, {1, 1, 2});
  seed_ = own.next();
}

ProtocolChoice ProtocolChoice::to_publish(World& world, const Dice& dice, Route& route) {
  using enum Kind;
  // MQTT has no filter values.
  if (route.is_relayed ||
      (world.plan.has_streams && std::ranges::any_of(route.queues, &Queue::is_stream)))
    return any_but_mqtt(world, dice);
  const ProtocolChoice choice(world, dice,
                              {kAmqp, kAmqp10, kAmqp10, kAmqp10, kStomp, kMqtt311, kMqtt5, kMqtt5});
  if (choice.is_mqtt()) route.exchange = "amq.topic";
  return choice;
}

ProtocolChoice ProtocolChoice::any_but_mqtt(World& world, const Dice& dice) {
  return {world, dice, {Kind::kAmqp, Kind::kAmqp10, Kind::kAmqp10, Kind::kAmqp10, Kind::kStomp}};
}

ProtocolChoice ProtocolChoice::with_transactions(World& world, const Dice& dice) {
  return {world, dice, {Kind::kAmqp, Kind::kStomp, Kind::kStomp}};
}

ProtocolChoice ProtocolChoice::either_amqp(World& world, const Dice& dice) {
  return {world, dice, {Kind::kAmqp, Kind::kAmqp10, Kind::kAmqp10}};
}

std::string ProtocolChoice::name() const {
  if (kind_ == Kind::kAmqp10) return "AMQP 1.0";
  if (!is_mqtt()) return kind_ == Kind::kAmqp ? "AMQP 0-9-1" : "STOMP";
  return fmt::format("MQTT {} with QoS {}", kind_ == Kind::kMqtt5 ? "5" : "3.1.1", qos_);
}

std::unique_ptr<Session> ProtocolChoice::operator()(Node& node) const {
  if (kind_ == Kind::kAmqp) return std::make_unique<Client>(node);
  const std::uint64_t seed = seed_ + static_cast<std::uint64_t>(now().count());
  if (kind_ == Kind::kAmqp10) return std::make_unique<Amqp10Session>(world_, node, seed);
  if (kind_ == Kind::kStomp) return std::make_unique<StompSession>(world_, node);
  const mqtt::Connect connect{kind_ == Kind::kMqtt5 ? mqtt::Version::k5 : mqtt::Version::k311,
                              fmt::format("publisher{}", world_.ledger.new_publisher())};
  return std::make_unique<MqttSession>(node, MqttSession::Options{connect, qos_});
}

void bind_routes_to_topics(World& world) {
  for (const Route& route : world.routes) {
    if (route.is_relayed) continue;
    try {
      Client client(world.nodes.front());
      if (route.exchange.empty()) {
        client.call<amqp::QueueBindOk>(amqp::QueueBind{0, route.key, "amq.topic", route.key});
      } else {
        client.call<amqp::ExchangeBindOk>(
            amqp::ExchangeBind{0, route.exchange, "amq.topic", route.key + ".#"});
      }
      client.close();
    } catch (const Closed& closed) {
      world.judge(closed, now(), route.queues.front());
    }
  }
}

}  // namespace coney::sim::cluster
