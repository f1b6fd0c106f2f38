#pragma once
// The fields of a message of any protocol, as a consumer of AMQP 1.0 sees them. One object serves
// many messages in turn. Pure.

#include <optional>
#include <string>

#include "broker/model/amqp10_message/value_conversion.h"
#include "broker/model/message/message.h"
#include "protocols/amqp10/sections.h"

namespace coney {

class MessageFields {
 public:
  // Costs nothing: each part is read or converted when it is first asked for. The results hold as
  // long as the message does, and until the next call.
  void take(const Message& message);

  // first_acquirer and delivery_count belong to a delivery, and are not set.
  const amqp10::Header& header();
  const amqp10::Properties& properties();
  amqp10::Value application_properties();  // A map, or null if the message has none.
  amqp10::Value message_annotations();     // A map, which includes x-exchange and x-routing-key.

 private:
  void read_bare_message();

  const Message* message_ = nullptr;
  std::optional<amqp10::Header> header_;
  std::optional<amqp10::Properties> properties_;
  amqp10::Value application_properties_;  // Is valid while properties_ has a value.
  std::string converted_, annotations_;
};

}  // namespace coney
