#include "broker/model/amqp10_message/message_fields.h"

#include "broker/model/amqp10_message/annotation_names.h"
#include "broker/model/amqp10_message/converted_sections.h"
#include "broker/model/amqp10_message/kept_buffer.h"
#include "broker/model/message/amqp10_trailer.h"
#include "broker/model/message/message_draft.h"

namespace coney {

void MessageFields::take(const Message& message) {
  message_ = &message;
  header_.reset();
  properties_.reset();
  reuse(converted_);
  reuse(annotations_);
}

const amqp10::Header& MessageFields::header() {
  if (!header_) header_ = header_section_of(*message_, property_list_of(*message_));
  return *header_;
}

const amqp10::Properties& MessageFields::properties() {
  if (!properties_) read_bare_message();
  return *properties_;
}

amqp10::Value MessageFields::application_properties() {
  if (!properties_) read_bare_message();
  return application_properties_;
}

// A trailer's front ends within the body's section, which the reader then returns as null.
void MessageFields::read_bare_message() {
  const std::optional<Amqp10Trailer> trailer = Amqp10Trailer::of(*message_);
  if (!trailer) append_property_sections(converted_, *message_, property_list_of(*message_));
  amqp10::Reader sections(trailer ? trailer->front : converted_);
  amqp10::Value section = sections.next();
  amqp10::Properties& properties = properties_.emplace();
  if (section.is_described_as(amqp10::Properties::kDescriptor)) {
    amqp10::decode_fields(section.described(), properties);
    section = sections.next();
  }
  application_properties_ = section.is_described_as(amqp10::kApplicationProperties)
                                ? section.described()
                                : amqp10::Value();
}

amqp10::Value MessageFields::message_annotations() {
  constexpr std::size_t kSizeAt = 1, kCountAt = 5, kEntriesAt = 9;
  if (!annotations_.empty()) return amqp10::Value::of(annotations_);
  annotations_.assign(kEntriesAt, static_cast<char>(amqp10::code::kMap32));
  amqp10::Writer to(annotations_);
  to.symbol(annotation::kRoutingKey);
  to.string(message_->routing_key());
  to.symbol(annotation::kExchange);
  to.string(message_->exchange());
  const std::uint32_t count =
      2 + append_annotations(annotations_, *message_, property_list_of(*message_));
  amqp::Encoder head(annotations_);
  head.patch_u32(kSizeAt, static_cast<std::uint32_t>(annotations_.size() - kCountAt));
  head.patch_u32(kCountAt, 2 * count);
  return amqp10::Value::of(annotations_);
}

}  // namespace coney
