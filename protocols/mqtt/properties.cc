#include "protocols/mqtt/properties.h"

#include "protocols/limits.h"
#include "protocols/mqtt/topic.h"

namespace mqtt {
namespace {

constexpr PropertySet kForwarded =
    set_of({Property::kPayloadFormat, Property::kContentType, Property::kResponseTopic,
            Property::kCorrelationData, Property::kUser});

// Returns false if the property may not have the value.
bool read_value(Reader& from, Property property, Properties& into) {
  switch (property) {
    using enum Property;
    case kPayloadFormat:
      from.u8();  // Subscribers get any value unchanged.
      break;
    case kRequestProblemInformation:
    case kRequestResponseInformation:
      return from.u8() <= 1;
    case kMessageExpiry:
      into.message_expiry = from.u32();
      break;
    case kSessionExpiry:
      into.session_expiry = from.u32();
      break;
    case kWillDelay:
      into.will_delay = from.u32();
      break;
    case kSubscriptionId:
      if (into.subscription_id.emplace(from.varint()) == 0) from.fail();
      break;
    case kMaximumPacketSize:
      return into.maximum_packet_size.emplace(from.u32()) != 0;
    case kReceiveMaximum:
      return into.receive_maximum.emplace(from.u16()) != 0;
    case kTopicAliasMaximum:
      into.topic_alias_maximum = from.u16();
      break;
    case kTopicAlias:
      into.topic_alias = from.u16();
      break;
    case kContentType:
      into.content_type = from.text();
      break;
    case kResponseTopic:
      return is_topic(into.response_topic.emplace(from.text()));
    case kCorrelationData:
      into.correlation_data = from.binary();
      break;
    case kAuthenticationMethod:
      into.authentication_method = from.text();
      break;
    case kAuthenticationData:
      from.binary();
      break;
    case kAssignedClientId:
    case kServerReference:
    case kReasonString:
      from.text();
      break;
    case kUser: {
      const std::string_view key = from.text();
      into.user.emplace_back(key, from.text());
    }
  }
  return true;
}

}  // namespace

MaybeFault Properties::read(Reader& from, PropertySet allowed) {
  constexpr Fault kMalformed{Reason::kMalformedPacket, "the properties are malformed"};
  Reader list(from.bytes(from.varint()));
  if (!from.ok()) return kMalformed;
  PropertySet seen = 0;
  while (!list.at_end()) {
    const std::string_view rest = list.rest();
    const auto property = static_cast<Property>(list.u8());
    const PropertySet one = property <= Property::kMaximumPacketSize ? set_of({property}) : 0;
    if ((one & allowed) == 0)
      return Fault{Reason::kMalformedPacket, "a property does not belong to this packet"};
    if ((one & seen) != 0 && property != Property::kUser)
      return Fault{Reason::kProtocolError, "a property is given twice"};
    if (property == Property::kUser && user.size() == coney::limit::kProperties)
      return Fault{Reason::kQuotaExceeded, "a packet has too many user properties"};
    seen |= one;
    const bool is_valid = read_value(list, property, *this);
    if (!list.ok()) return kMalformed;
    if (!is_valid) return Fault{Reason::kProtocolError, "a property has a forbidden value"};
    if ((one & kForwarded) != 0) forwarded.append(rest.substr(0, rest.size() - list.remaining()));
  }
  if ((seen & set_of({Property::kAuthenticationData})) != 0 && !authentication_method)
    return Fault{Reason::kProtocolError, "there is authentication data without a method"};
  return std::nullopt;
}

}  // namespace mqtt
