#include "protocols/mqtt/client_packets.h"

#include <algorithm>

#include "protocols/limits.h"
#include "protocols/mqtt/topic.h"

namespace mqtt {
namespace {

using enum Property;

constexpr PropertySet kOfMessages =
    set_of({kPayloadFormat, kMessageExpiry, kContentType, kResponseTopic, kCorrelationData, kUser});
constexpr PropertySet kOfConnect = set_of(
    {kSessionExpiry, kAuthenticationMethod, kAuthenticationData, kRequestProblemInformation,
     kRequestResponseInformation, kReceiveMaximum, kTopicAliasMaximum, kUser, kMaximumPacketSize});

constexpr Fault malformed(std::string_view text) {
  return {Reason::kMalformedPacket, text};
}
constexpr Fault violation(std::string_view text) {
  return {Reason::kProtocolError, text};
}
constexpr Fault kBadField = malformed("a field is cut short, or a text is not UTF-8");
constexpr Fault kBadFlags = malformed("the fixed header has the wrong flags");
constexpr Fault kNoPacketId = violation("the packet id is 0");
constexpr Fault kTooDeep = violation("a topic or a filter has more than 200 slashes");

// Each level of a filter takes a node of the exchange's trie on every shard. Mosquitto has the same
// limit.
bool is_too_deep(std::string_view name) {
  constexpr std::ptrdiff_t kMostSlashes = coney::limit::kSlashes;
  return std::ssize(name) > kMostSlashes && std::ranges::count(name, '/') > kMostSlashes;
}

MaybeFault check_end(const Reader& from) {
  if (!from.ok()) return kBadField;
  return from.at_end() ? MaybeFault() : malformed("bytes follow the packet's last field");
}

// Version 3.1 sets DUP when it repeats these packets.
bool has_flags(const Packet& packet, Version version, unsigned wanted) {
  return (packet.first & (version == Version::k31 && wanted != 0 ? 0x7U : 0xFU)) == wanted;
}

MaybeFault read_properties(Reader& from, Version version, PropertySet allowed, Properties& into) {
  if (!from.ok()) return kBadField;
  return version == Version::k5 ? into.read(from, allowed) : std::nullopt;
}

MaybeFault read_version(Reader& from, Connect& into) {
  const std::string_view name = from.binary();
  const std::uint8_t level = from.u8();
  if (!from.ok() || (name != "MQTT" && name != "MQIsdp"))
    return malformed("the protocol's name is not MQTT");
  into.is_bridge = level == 0x83 || level == 0x84;
  const auto version = static_cast<Version>(into.is_bridge ? level & 0x7F : level);
  const bool is_known =
      name == "MQTT" ? version == Version::k311 || version == Version::k5 : version == Version::k31;
  if (!is_known) return Fault{Reason::kUnsupportedProtocolVersion, "the version is unknown"};
  into.version = version;
  return std::nullopt;
}

MaybeFault read_will(Reader& from, Version version, unsigned flags, Publish& will) {
  will.qos = static_cast<std::uint8_t>(flags >> 3 & 3);
  will.retain = (flags & 0x20) != 0;
  if (will.qos == 3) return malformed("the will has QoS 3");
  if (auto fault =
          read_properties(from, version, kOfMessages | set_of({kWillDelay}), will.properties))
    return fault;
  will.topic = from.text();
  will.payload = from.binary();
  if (!from.ok()) return kBadField;
  if (is_too_deep(will.topic)) return kTooDeep;
  return is_topic(will.topic) ? MaybeFault() : malformed("the will's topic is not valid");
}

MaybeFault read_options(Reader& from, Version version, SubscriptionOptions& into) {
  const unsigned bits = from.u8();
  into.qos = static_cast<std::uint8_t>(bits & 3);
  into.no_local = (bits & 4) != 0;
  into.retain_as_published = (bits & 8) != 0;
  into.retain_handling = static_cast<RetainHandling>(bits >> 4 & 3);
  if (into.qos == 3 || bits >= (version == Version::k5 ? 0x30U : 4U))
    return malformed("the subscription options are not valid");
  return std::nullopt;
}

MaybeFault check_item(const Subscribe::Item& item) {
  if (!is_filter(item.filter)) return malformed("a topic filter is not valid");
  if (is_too_deep(item.filter)) return malformed(kTooDeep.text);
  if (is_shared(item.filter) && item.options.no_local)
    return violation("a shared subscription asks for No Local");
  return std::nullopt;
}

}  // namespace

MaybeFault decode(const Packet& packet, Connect& into) {
  Reader from(packet.body);
  if (auto fault = read_version(from, into)) return fault;
  const Version version = *into.version;
  const unsigned flags = from.u8();
  const bool has_will = (flags & 4) != 0;
  if (!has_flags(packet, version, 0)) return kBadFlags;
  if ((flags & 1) != 0 || (!has_will && (flags & 0x38) != 0 && version != Version::k31))
    return malformed("the flags of CONNECT are not valid");
  into.clean_start = (flags & 2) != 0;
  into.keep_alive = from.u16();
  if (auto fault = read_properties(from, version, kOfConnect, into.properties)) return fault;
  into.client_id = from.text();
  if (auto fault = has_will ? read_will(from, version, flags, into.will.emplace()) : std::nullopt)
    return fault;
  if ((flags & 0x80) != 0) into.user = from.text();
  if ((flags & 0x40) != 0) into.password = from.binary();
  return check_end(from);
}

MaybeFault decode(const Packet& packet, Version version, Publish& into) {
  Reader from(packet.body);
  into.qos = static_cast<std::uint8_t>(packet.first >> 1 & 3);
  into.retain = (packet.first & 1) != 0;
  if (into.qos == 3) return malformed("the message has QoS 3");
  into.topic = from.text();
  if (into.qos != 0) into.id = from.u16();
  if (from.ok() && into.qos != 0 && into.id == 0) return kNoPacketId;
  if (auto fault =
          read_properties(from, version, kOfMessages | set_of({kTopicAlias}), into.properties))
    return fault;
  into.payload = from.rest();
  if (into.topic.empty())
    return into.properties.topic_alias ? MaybeFault() : violation("the topic is empty");
  if (is_too_deep(into.topic)) return kTooDeep;
  return is_topic(into.topic) ? MaybeFault() : malformed("the topic has a wildcard");
}

MaybeFault decode(const Packet& packet, Version version, Acknowledgement& into) {
  if (!has_flags(packet, version, packet.kind() == Kind::kPubrel ? 2 : 0)) return kBadFlags;
  Reader from(packet.body);
  into.id = from.u16();
  if (version == Version::k5 && !from.at_end()) into.reason = static_cast<Reason>(from.u8());
  if (!from.at_end()) {
    Properties ignored;
    if (auto fault = read_properties(from, version, set_of({kReasonString, kUser}), ignored))
      return fault;
  }
  if (auto fault = check_end(from)) return fault;
  return into.id == 0 ? kNoPacketId : MaybeFault();
}

MaybeFault decode(const Packet& packet, Version version, Subscribe& into) {
  if (!has_flags(packet, version, 2)) return kBadFlags;
  const bool subscribes = packet.kind() == Kind::kSubscribe;
  Reader from(packet.body);
  into.id = from.u16();
  Properties properties;
  const PropertySet allowed = subscribes ? set_of({kSubscriptionId, kUser}) : set_of({kUser});
  if (auto fault = read_properties(from, version, allowed, properties)) return fault;
  if (into.id == 0) return malformed(kNoPacketId.text);
  if (from.at_end()) return malformed("there is no topic filter");
  while (!from.at_end()) {
    if (into.items.size() == coney::limit::kFiltersOfPacket)
      return Fault{Reason::kQuotaExceeded, "a packet has too many topic filters"};
    Subscribe::Item item{from.text(), {.id = properties.subscription_id.value_or(0)}};
    if (auto fault = subscribes ? read_options(from, version, item.options) : std::nullopt)
      return fault;
    if (auto fault = from.ok() ? check_item(item) : kBadField) return fault;
    into.items.push_back(item);
  }
  return std::nullopt;
}

MaybeFault decode(const Packet& packet, Version version, Disconnect& into) {
  if (!has_flags(packet, version, 0)) return kBadFlags;
  Reader from(packet.body);
  if (version == Version::k5 && !from.at_end()) into.reason = static_cast<Reason>(from.u8());
  if (from.at_end()) return std::nullopt;
  Properties properties;
  const PropertySet allowed = set_of({kSessionExpiry, kReasonString, kUser, kServerReference});
  if (auto fault = read_properties(from, version, allowed, properties)) return fault;
  into.session_expiry = properties.session_expiry;
  return check_end(from);
}

MaybeFault check_ping(const Packet& packet) {
  return (packet.first & 0xF) != 0 ? kBadFlags : check_end(Reader(packet.body));
}

PacketId id_of_qos2(const Packet& packet) {
  if (packet.kind() != Kind::kPublish || (packet.first >> 1 & 3) != 2) return 0;
  Reader from(packet.body);
  from.binary();
  return from.u16();
}

}  // namespace mqtt
