#pragma once
// The global parameter mqtt_compatibility names the broker whose habits the clients rely on.

#include "broker/topology/catalog.h"

namespace coney {

enum class MqttHabits : std::uint8_t { kStandard, kMosquitto, kRabbitMq };

inline MqttHabits mqtt_habits_in(const Catalog& catalog) {
  const auto found = catalog.global_parameters().find("mqtt_compatibility");
  if (found == catalog.global_parameters().end()) return MqttHabits::kStandard;
  if (found->second->value == R"("mosquitto")") return MqttHabits::kMosquitto;
  return found->second->value == R"("rabbitmq")" ? MqttHabits::kRabbitMq : MqttHabits::kStandard;
}

}  // namespace coney
