#include "amqp/properties.h"

#include <concepts>

namespace amqp {

Result<PropertyList> PropertyList::decode(std::string_view bytes) {
  PropertyList list;
  if (const auto error = list.read(bytes)) return *error;
  return list;
}

[[gnu::flatten]] std::optional<DecodeError> PropertyList::read(std::string_view bytes) {
  Decoder decoder(bytes);
  const std::uint16_t flags = decoder.u16();
  auto has = [flags](Property property) { return has_property(flags, property); };
  auto text = [&](Property property, std::optional<std::string_view>& to) {
    has(property) ? void(to.emplace(decoder.short_string())) : to.reset();
  };
  auto octet = [&](Property property, std::optional<std::uint8_t>& to) {
    has(property) ? void(to.emplace(decoder.u8())) : to.reset();
  };
  text(Property::kContentType, content_type);
  text(Property::kContentEncoding, content_encoding);
  has(Property::kHeaders) ? void(headers.emplace(decoder.long_string())) : headers.reset();
  octet(Property::kDeliveryMode, delivery_mode);
  octet(Property::kPriority, priority);
  text(Property::kCorrelationId, correlation_id);
  text(Property::kReplyTo, reply_to);
  text(Property::kExpiration, expiration);
  text(Property::kMessageId, message_id);
  has(Property::kTimestamp) ? void(timestamp.emplace(decoder.u64())) : timestamp.reset();
  text(Property::kType, type);
  text(Property::kUserId, user_id);
  text(Property::kAppId, app_id);
  text(Property::kClusterId, cluster_id);
  if (!decoder.ok()) return DecodeError::kTruncated;
  if (!decoder.at_end() || (flags & 3) != 0) return DecodeError::kTrailingBytes;
  return std::nullopt;
}

namespace {

// Passes each property that is present, in the order on the wire.
[[gnu::always_inline]] inline void for_each_present(const PropertyList& list, auto&& visit) {
  const auto one = [&](Property property, const auto& value) __attribute__((always_inline)) {
    if (value) visit(property, *value);
  };
  one(Property::kContentType, list.content_type);
  one(Property::kContentEncoding, list.content_encoding);
  one(Property::kHeaders, list.headers);
  one(Property::kDeliveryMode, list.delivery_mode);
  one(Property::kPriority, list.priority);
  one(Property::kCorrelationId, list.correlation_id);
  one(Property::kReplyTo, list.reply_to);
  one(Property::kExpiration, list.expiration);
  one(Property::kMessageId, list.message_id);
  one(Property::kTimestamp, list.timestamp);
  one(Property::kType, list.type);
  one(Property::kUserId, list.user_id);
  one(Property::kAppId, list.app_id);
  one(Property::kClusterId, list.cluster_id);
}

// A short string holds 255 bytes at most, and what is longer is cut.
std::size_t size_of_property(Property property, std::string_view text) {
  return property == Property::kHeaders ? 4 + text.size() : 1 + text.substr(0, 255).size();
}
std::size_t size_of_property(Property /*property*/, std::unsigned_integral auto number) {
  return sizeof number;
}

char* store_property(char* to, Property property, std::string_view text) {
  if (property != Property::kHeaders) return wire::store_short_string(to, text.substr(0, 255));
  return wire::store_bytes(wire::store(to, static_cast<std::uint32_t>(text.size())), text);
}
char* store_property(char* to, Property /*property*/, std::unsigned_integral auto number) {
  return wire::store(to, number);
}

// Appends `gap` bytes for the caller to fill, the flags and the values. Returns the gap.
[[gnu::flatten]] char* append_properties(std::string& out, std::size_t gap,
                                         const PropertyList& list) {
  std::uint16_t flags = 0;
  std::size_t size = gap + sizeof flags;
  for_each_present(list, [&](Property property, auto value) {
    flags |= static_cast<std::uint16_t>(property);
    size += size_of_property(property, value);
  });
  out.append(size, '\0');
  char* const begin = out.data() + out.size() - size;
  char* to = wire::store(begin + gap, flags);
  for_each_present(
      list, [&to](Property property, auto value) { to = store_property(to, property, value); });
  return begin;
}

}  // namespace

void PropertyList::encode(std::string& out) const {
  append_properties(out, 0, *this);
}

void encode_content_header(std::string& out, std::uint64_t body_size,
                           const PropertyList& properties) {
  char* to = wire::store(append_properties(out, kContentHeaderSize, properties), kBasicClass);
  wire::store(wire::store(to, std::uint16_t{0}), body_size);
}

}  // namespace amqp
