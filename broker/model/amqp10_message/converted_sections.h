#pragma once
// The parts of a delivery that a message does not hold in the encoding of AMQP 1.0. They are
// converted from its header of 0-9-1, or from its MqttTrailer, as RabbitMQ does it. `properties`
// are always those of the message. Pure.

#include <cstdint>
#include <string>
#include <string_view>

#include "amqp/properties.h"
#include "broker/model/message/message.h"
#include "protocols/amqp10/sections.h"

namespace coney {

// first_acquirer and delivery_count are not set.
amqp10::Header header_section_of(const Message& message, const amqp::PropertyList& properties);

// The annotations that a delivery sets itself, so that the message's own are left out.
struct ReplacedAnnotations {
  bool counts = false;
  bool stream_offset = false;
};
// Appends the keys and values of the message annotations, apart from x-exchange and x-routing-key.
// Returns the number of annotations.
std::uint32_t append_annotations(std::string& out, const Message& message,
                                 const amqp::PropertyList& properties,
                                 ReplacedAnnotations replaced = {});

// Appends the sections of the properties and the application properties, unless they are empty.
// REQUIRES: the message was not published with 1.0.
void append_property_sections(std::string& out, const Message& message,
                              const amqp::PropertyList& properties);

// Whether a body that came with another protocol is delivered as it is, and not in a data section.
// That takes the type "amqp-1.0", and no other sections than those of a body and a footer.
bool has_encoded_body(const Message& message, const amqp::PropertyList& properties);

}  // namespace coney
