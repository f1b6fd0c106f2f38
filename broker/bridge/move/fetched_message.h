#pragma once
// RabbitMQ converts a message for the protocol of its consumer, and does not say how it was
// published. Its form in 0-9-1 lacks the sections of AMQP 1.0, and its form in 1.0 lacks nested
// headers. These functions make one message that gives each consumer what RabbitMQ would have given
// it. Pure.

#include "broker/config/config.h"
#include "broker/model/message/message.h"

namespace coney::moving {

// Sorts the headers. Returns null if the properties are malformed.
MessageRef in_stored_form(MessageRef message);

// The message in the payload of a transfer, with the route that its annotations name. Returns null
// if the payload is malformed.
MessageRef read_view(std::string_view payload);
// Whether a view and a delivery of 0-9-1 can be the same message.
bool is_view_of(const Message& view, const Message& delivered);
// Adds the sections of the view, unless the conversion of the delivery yields them anyway.
// REQUIRES: is_view_of()
MessageRef with_view(const Message& delivered, const Message& view);

// RabbitMQ 3 keeps the encoded sections in headers.
MessageRef with_sections_of_headers(MessageRef delivered);

}  // namespace coney::moving
