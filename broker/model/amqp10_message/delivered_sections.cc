#include "broker/model/amqp10_message/delivered_sections.h"

#include <algorithm>

#include "broker/model/amqp10_message/annotation_names.h"
#include "broker/model/amqp10_message/converted_sections.h"
#include "broker/model/amqp10_message/kept_buffer.h"
#include "broker/model/message/message_options.h"

namespace coney {
namespace {

using amqp::wire::store;
using amqp::wire::store_bytes;

// Every delivery has a header and annotations, so they are stored without a Writer's bookkeeping.
// These functions return the end of what they have stored.

char* store_code(char* to, std::uint8_t format_code) {
  return store(to, format_code);
}

char* store_descriptor(char* to, const amqp10::Descriptor& descriptor) {
  to = store_code(store_code(to, amqp10::code::kDescribed), amqp10::code::kSmallUlong);
  return store(to, static_cast<std::uint8_t>(descriptor.number));
}

char* store_boolean(char* to, bool value) {
  return store_code(to, value ? amqp10::code::kTrue : amqp10::code::kFalse);
}

char* store_uint(char* to, std::uint32_t value) {
  if (value == 0) return store_code(to, amqp10::code::kUint0);
  return store(store_code(to, amqp10::code::kUint), value);
}

char* store_header_section(char* to, const amqp10::Header& header) {
  constexpr std::uint8_t kFields = 5;
  char* const size =
      store_code(store_descriptor(to, amqp10::Header::kDescriptor), amqp10::code::kList8);
  to = store_boolean(store(size + 1, kFields), header.durable);
  to = header.priority ? store(store_code(to, amqp10::code::kUbyte), *header.priority)
                       : store_code(to, amqp10::code::kNull);
  to = header.ttl ? store_uint(to, *header.ttl) : store_code(to, amqp10::code::kNull);
  to = store_boolean(to, header.first_acquirer == true);
  to = store_uint(to, header.delivery_count.value_or(0));
  *size = static_cast<char>(to - size - 1);
  return to;
}

[[gnu::always_inline]] inline char* store_annotation(char* to, std::string_view key,
                                                     std::string_view name) {
  to = amqp::wire::store_short_string(store_code(to, amqp10::code::kSymbol8), key);
  return amqp::wire::store_short_string(store_code(to, amqp10::code::kString8), name);
}

// Sets the properties that header_section_of() reads. REQUIRES: the message has no other of them.
[[gnu::flatten]] void read_only_delivery_mode(const Message& message, amqp::PropertyList& into) {
  using amqp::Property;
  amqp::Decoder from(message.header().substr(amqp::kContentHeaderSize));
  const std::uint16_t flags = from.u16();
  if (has_property(flags, Property::kContentType)) from.short_string();
  if (has_property(flags, Property::kContentEncoding)) from.short_string();
  if (has_property(flags, Property::kHeaders)) from.long_string();
  into.delivery_mode = has_property(flags, Property::kDeliveryMode) ? from.u8() : 1;
  into.priority.reset();
  into.expiration.reset();
}

// Takes the head of a data section, and returns the size of its contents.
std::size_t take_data_head(std::string_view& heads) {
  amqp10::Reader descriptor(heads.substr(1));
  descriptor.next();
  amqp::Decoder from(descriptor.rest());
  const std::size_t size = amqp10::size_width(from.u8()) == 1 ? from.u8() : from.u32();
  heads = from.rest();
  return size;
}

}  // namespace

void DeliveredSections::take(const Message& message, const DeliveryFacts& facts) {
  reuse(annotations_);
  reuse(bare_front_);
  reuse(later_sections_);
  body_ = message.body();
  back_ = {};
  const std::optional<Amqp10Trailer> trailer = Amqp10Trailer::of(message);
  const bool is_as_published = trailer && trailer->changed_headers.empty() &&
                               facts.acquired_count == 0 && !facts.stream_offset;
  if (is_as_published && !has_priority(message) && !has_expiration(message)) [[likely]] {
    read_only_delivery_mode(message, properties_);
  } else if (properties_.read(message.header().substr(amqp::kContentHeaderSize))) {
    properties_ = {};
  }
  if (!trailer) {
    return write_front(message, facts, convert_annotations(message, facts),
                       convert_bare_front(message));
  }
  back_ = trailer->footer;
  if (!trailer->later_heads.empty()) take_later_sections(*trailer);
  write_front(message, facts,
              is_as_published ? Annotations{trailer->annotations, trailer->annotation_count}
                              : convert_annotations(message, facts),
              trailer->front);
}

DeliveredSections::Annotations DeliveredSections::convert_annotations(const Message& message,
                                                                      const DeliveryFacts& facts) {
  const bool has_counts = facts.acquired_count != 0;
  std::uint32_t count = append_annotations(annotations_, message, properties_,
                                           {has_counts, facts.stream_offset.has_value()});
  amqp10::Writer to(annotations_);
  const auto add = [&](std::string_view key, std::uint64_t number) {
    to.symbol(key);
    to.int64(static_cast<std::int64_t>(number));
    ++count;
  };
  if (has_counts) add(annotation::kAcquiredCount, facts.acquired_count);
  if (has_counts && facts.delivery_count != 0)
    add(annotation::kDeliveryCount, facts.delivery_count);
  if (facts.stream_offset) add(annotation::kStreamOffset, *facts.stream_offset);
  return {annotations_, count};
}

std::string_view DeliveredSections::convert_bare_front(const Message& message) {
  append_property_sections(bare_front_, message, properties_);
  if (has_encoded_body(message, properties_)) return bare_front_;
  char head[8];
  char* end = store_descriptor(head, amqp10::kData);
  const auto size = static_cast<std::uint32_t>(body_.size());
  end = size <= UINT8_MAX
            ? store(store_code(end, amqp10::code::kBinary8), static_cast<std::uint8_t>(size))
            : store(store_code(end, amqp10::code::kBinary32), size);
  return bare_front_.append(head, static_cast<std::size_t>(end - head));
}

// The body holds the contents of all data sections. Only those of the first one are not copied.
void DeliveredSections::take_later_sections(const Amqp10Trailer& trailer) {
  std::size_t later_size = 0;
  for (std::string_view heads = trailer.later_heads; !heads.empty();)
    later_size += take_data_head(heads);
  amqp::Decoder contents(body_);
  body_ = contents.bytes(body_.size() - std::min(body_.size(), later_size));
  for (std::string_view heads = trailer.later_heads; !heads.empty();) {
    const std::string_view before = heads;
    const std::size_t size = take_data_head(heads);
    later_sections_ += before.substr(0, before.size() - heads.size());
    later_sections_ += contents.bytes(size);
  }
  back_ = later_sections_ += trailer.footer;
}

[[gnu::flatten]] void DeliveredSections::write_front(const Message& message,
                                                     const DeliveryFacts& facts,
                                                     const Annotations& annotations,
                                                     std::string_view bare_front) {
  // This is more than the header, the head of the map and the two keys take.
  constexpr std::size_t kFixedSize = 80;
  const std::size_t most =
      kFixedSize + message.routing().size() + annotations.entries.size() + bare_front.size();
  if (most <= kLargestKeptBuffer && front_.capacity() > 2 * kLargestKeptBuffer) reuse(front_);
  if (front_.size() < most) front_.resize(most);

  amqp10::Header header = header_section_of(message, properties_);
  header.first_acquirer = facts.first_acquirer && facts.delivery_count == 0 && !message.has_died();
  header.delivery_count = facts.delivery_count;
  char* to = store_header_section(front_.data(), header);
  char* const size =
      store_code(store_descriptor(to, amqp10::kMessageAnnotations), amqp10::code::kMap32);
  to = store<std::uint32_t>(size + 4, 2 * (annotations.count + 2));
  to = store_annotation(to, annotation::kRoutingKey, message.routing_key());
  to = store_annotation(to, annotation::kExchange, message.exchange());
  to = store_bytes(to, annotations.entries);
  store(size, static_cast<std::uint32_t>(to - size - 4));
  front_size_ = static_cast<std::size_t>(store_bytes(to, bare_front) - front_.data());
}

}  // namespace coney
