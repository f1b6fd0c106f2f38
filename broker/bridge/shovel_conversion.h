#pragma once
// Converts the messages of a shovel between the protocols of its ends. An end of AMQP 1.0 has the
// messages of carry_payload(). Pure.

#include <chrono>
#include <string>

#include "broker/bridge/amqp10_payload.h"
#include "broker/bridge/bridge_plan.h"
#include "broker/model/amqp10_message/delivered_sections.h"
#include "broker/model/amqp10_message/published_sections.h"

namespace coney {

class ShovelConversion {
 public:
  // `config` outlives this object.
  ShovelConversion(const BridgePlan& plan, const Amqp10Config& config);

  // The exchange and the routing key are those of RabbitMQ's annotations, if the message has them.
  MessageRef to_amqp091(MessageRef carried);
  // `message` comes from the shovel's source, whichever protocol that has.
  MessageRef to_amqp10(MessageRef message, std::chrono::system_clock::time_point now);

 private:
  const bool is_from_amqp10_, tells_time_;
  PayloadEditor editor_;
  PublishedSections published_;
  DeliveredSections delivered_;
};

}  // namespace coney
