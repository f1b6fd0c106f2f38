#include "amqp/properties.h"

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

void PropertyList::encode(std::string& out) const {
  Encoder encoder(out);
  const std::size_t start = out.size();
  std::uint16_t flags = 0;
  encoder.u16(0);
  auto mark = [&](Property property) { flags |= static_cast<std::uint16_t>(property); };
  auto text = [&](Property property, const std::optional<std::string_view>& value) {
    if (!value) return;
    mark(property);
    encoder.short_string(*value);
  };
  text(Property::kContentType, content_type);
  text(Property::kContentEncoding, content_encoding);
  if (headers) mark(Property::kHeaders), encoder.long_string(*headers);
  if (delivery_mode) mark(Property::kDeliveryMode), encoder.u8(*delivery_mode);
  if (priority) mark(Property::kPriority), encoder.u8(*priority);
  text(Property::kCorrelationId, correlation_id);
  text(Property::kReplyTo, reply_to);
  text(Property::kExpiration, expiration);
  text(Property::kMessageId, message_id);
  if (timestamp) mark(Property::kTimestamp), encoder.u64(*timestamp);
  text(Property::kType, type);
  text(Property::kUserId, user_id);
  text(Property::kAppId, app_id);
  text(Property::kClusterId, cluster_id);
  wire::store(out.data() + start, flags);
}

void encode_content_header(std::string& out, std::uint64_t body_size,
                           const PropertyList& properties) {
  Encoder encoder(out);
  encoder.u16(kBasicClass);
  encoder.u16(0);
  encoder.u64(body_size);
  properties.encode(out);
}

}  // namespace amqp
