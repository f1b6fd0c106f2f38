#pragma once
#include <string>
#include <string_view>

#include "protocols/mqtt/broker_packets.h"
#include "protocols/mqtt/client_packets.h"
#include "protocols/mqtt/mending.h"
#include "protocols/mqtt/topic.h"
#include "tests/fuzz/check.h"

namespace mqtt::fuzz {

using amqp::fuzz::check;

inline constexpr std::size_t kLargestPacket = 1 << 16;

// What subscribers would get must be a valid PUBLISH that says the same.
inline void check_forwarding(const Publish& message, Version version) {
  check(is_topic(message.topic) && is_text(message.topic), "an accepted topic is valid");
  check(matches(message.topic, message.topic), "a topic is a filter for itself");
  check(key_matches(key_of(message.topic), key_of(message.topic)), "so is its routing key");
  const PublishHead head{.version = version,
                         .topic = message.topic,
                         .qos = message.qos,
                         .retain = message.retain,
                         .id = 1,
                         .properties = message.properties.forwarded,
                         .payload_size = message.payload.size()};
  std::string bytes(head.packet_size() - head.payload_size, '\0');
  head.store(bytes.data());
  bytes += message.payload;
  const PacketRead read = read_packet(bytes, bytes.size());
  check(read.status == PacketRead::Status::kPacket && read.size == bytes.size(),
        "a PUBLISH has the size that it announces");
  Publish again;
  check(!decode(read.packet, version, again), "a forwarded message is valid");
  check(again.topic == message.topic && again.payload == message.payload &&
            again.qos == message.qos && again.retain == message.retain &&
            again.properties.user == message.properties.user &&
            again.properties.forwarded == message.properties.forwarded,
        "a forwarded message is unchanged");
}

inline void check_connect(const Packet& packet) {
  Connect connect;
  if (decode(packet, connect)) return;
  check(connect.version && is_text(connect.client_id), "CONNECT has a version and a client id");
  if (connect.will) check_forwarding(*connect.will, *connect.version);
}

inline void check_publish(const Packet& packet, Version version) {
  const PacketId early_id = id_of_qos2(packet);
  Publish message;
  if (decode(packet, version, message)) return;
  check(message.qos < 3 && (message.id != 0) == (message.qos != 0), "QoS 1 and 2 have an id");
  check(early_id == (message.qos == 2 ? message.id : 0), "both readers find the same id");
  if (!message.topic.empty()) return check_forwarding(message, version);
  check(message.properties.topic_alias.has_value(), "only an alias replaces the topic");
}

inline void check_subscribe(const Packet& packet, Version version) {
  Subscribe subscribe;
  if (decode(packet, version, subscribe)) return;
  check(subscribe.id != 0 && !subscribe.items.empty(), "SUBSCRIBE has an id and a filter");
  for (const auto& [filter, options] : subscribe.items) {
    check(is_filter(filter) && is_text(filter), "an accepted filter is valid");
    check(options.qos < 3 && options.retain_handling <= RetainHandling::kNever,
          "accepted options are valid");
    std::string topic(inner_filter(filter));
    for (char& each : topic) each = each == '+' || each == '#' ? 'x' : each;
    check(matches(inner_filter(filter), topic), "a filter matches a topic of its shape");
  }
}

inline void check_packet(const Packet& packet, Version version) {
  Acknowledgement answer;
  Disconnect last;
  switch (packet.kind()) {
    case Kind::kConnect:
      return check_connect(packet);
    case Kind::kPublish:
      return check_publish(packet, version);
    case Kind::kSubscribe:
    case Kind::kUnsubscribe:
      return check_subscribe(packet, version);
    case Kind::kPingreq:
      return check(check_ping(packet) || packet.body.empty(), "PINGREQ has no body");
    case Kind::kDisconnect:
      return check(decode(packet, version, last) || version == Version::k5 || packet.body.empty(),
                   "only version 5 has a body in DISCONNECT");
    default:
      check(decode(packet, version, answer) || answer.id != 0, "an acknowledgement has an id");
  }
}

// All that a client sends. Each packet is decoded in every version.
inline void packets(std::string_view input) {
  using enum PacketRead::Status;
  for (PacketRead read; (read = read_packet(input, kLargestPacket)).status == kPacket;
       input.remove_prefix(read.size)) {
    check(read.size <= input.size() && read.size <= kLargestPacket, "a packet is within bounds");
    check(read_packet(input.substr(0, read.size - 1), kLargestPacket).status == kNeedMore,
          "a packet is not complete before its last byte");
    for (const Version version : {Version::k31, Version::k311, Version::k5}) {
      check_packet(read.packet, version);
      check_packet(mend(read.packet, version, {.dots = true, .slips = true}).packet(), version);
    }
  }
}

}  // namespace mqtt::fuzz
