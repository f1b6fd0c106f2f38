#pragma once
// The fields of a message of any protocol, as a consumer of AMQP 1.0 sees them, and the conversion
// of single values between the two protocols. One object serves many messages in turn. Pure.

#include <optional>
#include <string>

#include "amqp/table.h"
#include "broker/message/message.h"
#include "protocols/amqp10/sections.h"
#include "protocols/amqp10/writer.h"

namespace coney {

class MessageFields {
 public:
  // Costs nothing: each part is read or converted when it is first asked for. The results hold as
  // long as the message does, and until the next call.
  void take(const Message& message);

  // first_acquirer and delivery_count belong to a delivery, and are not set.
  const amqp10::Header& header();
  const amqp10::Properties& properties();
  // Both are maps, or null if the message has none. The annotations include x-exchange and
  // x-routing-key.
  amqp10::Value application_properties();
  amqp10::Value message_annotations();

 private:
  const Message* message_ = nullptr;
};

// Maps become tables, and lists and arrays become arrays. Returns nullopt if 0-9-1 has no such
// value: a described value, a decimal, or a map with a key that is no text of at most 255 bytes.
// REQUIRES: value.is_well_formed().
std::optional<amqp::Value> to_amqp091(const amqp10::Value& value);

// Writes one value. Tables become maps with strings as keys, and arrays become lists.
void write_as_amqp10(amqp10::Writer& to, const amqp::Value& value);

}  // namespace coney
