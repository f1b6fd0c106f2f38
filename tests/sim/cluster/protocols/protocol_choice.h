#pragma once
// The protocol that an application speaks. Outside a mixed run it is AMQP 0-9-1.

#include <memory>

#include "tests/sim/cluster/world.h"

namespace coney::sim::cluster {

class ProtocolChoice {
 public:
  // AMQP 0-9-1.
  explicit ProtocolChoice(World& world) : world_(world) {}
  // These leave the dice as they are. If MQTT is drawn, `route` becomes its way by amq.topic.
  static ProtocolChoice to_publish(World& world, const Dice& dice, Route& route);
  static ProtocolChoice any_but_mqtt(World& world, const Dice& dice);
  static ProtocolChoice with_transactions(World& world, const Dice& dice);
  static ProtocolChoice either_amqp(World& world, const Dice& dice);

  bool is_mqtt() const { return kind_ == Kind::kMqtt311 || kind_ == Kind::kMqtt5; }
  std::string name() const;
  // Opens a session. One of MQTT ends with its connection.
  std::unique_ptr<Session> operator()(Node& node) const;

 private:
  enum class Kind : std::uint8_t { kAmqp, kAmqp10, kStomp, kMqtt311, kMqtt5 };

  ProtocolChoice(World& world, const Dice& dice, std::initializer_list<Kind> kinds);

  World& world_;
  Kind kind_ = Kind::kAmqp;
  int qos_ = 1;
  std::uint64_t seed_ = 0;
};

// Gives the world's routes their ways by amq.topic.
void bind_routes_to_topics(World& world);

}  // namespace coney::sim::cluster
