#include "broker/model/message/mqtt_trailer.h"

#include <cassert>

#include "amqp/wire.h"
#include "broker/model/message/trailer_fields.h"

namespace coney {
namespace {

constexpr std::uint8_t kMqttTrailerTag = 'M';

enum TrailerFlag : std::uint16_t {
  kFromMqtt = 1 << 0,
  kRetain = 1 << 1,
  kRetainedCopy = 1 << 2,
  kLastCopy = 1 << 3,
  kHasToken = 1 << 4,
  kHasExpiry = 1 << 5,
  kHasTopic = 1 << 6,
  kHasPublisher = 1 << 7,
};
constexpr unsigned kQosShift = 8;  // Two bits of the flags.

}  // namespace

MqttTrailer MqttTrailer::of(const Message& message) {
  amqp::Decoder from(message.trailer());
  if (from.u8() != kMqttTrailerTag) return {};
  const std::uint16_t flags = from.u16();
  MqttTrailer trailer{.is_from_mqtt = (flags & kFromMqtt) != 0,
                      .qos = static_cast<std::uint8_t>(flags >> kQosShift & 3),
                      .retain = (flags & kRetain) != 0,
                      .is_retained_copy = (flags & kRetainedCopy) != 0,
                      .is_last_copy = (flags & kLastCopy) != 0};
  if (flags & kHasToken) trailer.token = from.u64();
  if (flags & kHasExpiry) trailer.expires_at = from.u64();
  if (flags & kHasTopic) trailer.topic = from.long_string();
  if (flags & kHasPublisher) trailer.publisher = from.long_string();
  trailer.properties = from.rest();
  return from.ok() ? trailer : MqttTrailer{};
}

void MqttTrailer::append_to(std::string& out) const {
  const auto flag = [](bool is_set, TrailerFlag which) { return is_set ? unsigned{which} : 0U; };
  amqp::Encoder to(out);
  to.u8(kMqttTrailerTag);
  to.u16(static_cast<std::uint16_t>(
      flag(is_from_mqtt, kFromMqtt) | unsigned{qos} << kQosShift | flag(retain, kRetain) |
      flag(is_retained_copy, kRetainedCopy) | flag(is_last_copy, kLastCopy) |
      flag(token != 0, kHasToken) | flag(expires_at != 0, kHasExpiry) |
      flag(!topic.empty(), kHasTopic) | flag(!publisher.empty(), kHasPublisher)));
  if (token != 0) to.u64(token);
  if (expires_at != 0) to.u64(expires_at);
  if (!topic.empty()) to.long_string(topic);
  if (!publisher.empty()) to.long_string(publisher);
  to.bytes(properties);
}

std::string_view path_of(const Message& message) {
  return MqttTrailer::of(message).topic;
}

MessageRef expiring_at(const Message& message, std::uint64_t time) {
  assert(message.trailer().empty());
  return with_trailer(message, {.expires_at = time});
}

MessageRef with_trailer(const Message& message, const MqttTrailer& trailer) {
  std::string bytes;
  trailer.append_to(bytes);
  MessageBuilder builder(message.exchange(), message.routing_key(), message.header(),
                         message.body().size(), message.persistent(), bytes);
  builder.append(message.body());
  return builder.finish();
}

}  // namespace coney
