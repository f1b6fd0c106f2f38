#include "protocols/mqtt/mending.h"

#include "amqp/wire.h"
#include "protocols/limits.h"
#include "protocols/mqtt/fields.h"
#include "protocols/mqtt/topic.h"

namespace mqtt {
namespace {

bool is_wildcard(char byte) {
  return byte == '+' || byte == '#';
}

std::string escaped(std::string_view text, bool with_wildcards) {
  constexpr std::string_view kDigits = "0123456789ABCDEF";
  const bool is_valid = is_text(text);
  std::string result;
  for (const char each : text) {
    const auto byte = static_cast<std::uint8_t>(each);
    const bool is_forbidden =
        (!is_valid && (byte < ' ' || byte > '~')) || (with_wildcards && is_wildcard(each));
    result +=
        is_forbidden ? std::string{'%', kDigits[byte >> 4], kDigits[byte & 15]} : std::string{each};
  }
  return result;
}

std::string mended_topic(std::string_view topic) {
  return topic.empty() ? "_" : escaped(topic, true);
}

std::string mended_filter(std::string_view given, Tolerance tolerance) {
  std::string filter(given);
  for (std::size_t at = 0; tolerance.dots && at != filter.size(); ++at) {
    const bool is_beside_wildcard =
        is_wildcard(filter[at + 1]) || (at != 0 && is_wildcard(filter[at - 1]));
    if (filter[at] == '.' && is_beside_wildcard) filter[at] = '/';
  }
  if (!tolerance.slips) return filter;
  return is_filter(filter) ? escaped(filter, false) : mended_topic(filter);
}

class Mender {
 public:
  Mender(const Packet& packet, Version version, Tolerance tolerance)
      : packet_(packet), version_(version), tolerance_(tolerance) {}

  Mended run() {
    const Kind kind = packet_.kind();
    if (kind == Kind::kSubscribe || kind == Kind::kUnsubscribe) {
      mend_subscribe();
    } else if (tolerance_.slips && kind == Kind::kConnect) {
      mend_connect();
    } else if (tolerance_.slips && kind == Kind::kPublish) {
      mend_publish();
    } else if (tolerance_.slips) {
      result_.first =
          static_cast<std::uint8_t>((packet_.first & 0xF0) | (kind == Kind::kPubrel ? 2 : 0));
      if (kind == Kind::kPuback) mend_id();
    }
    if (!from_.ok() || is_too_long_) return {packet_.first, std::string(packet_.body)};
    to_.bytes(from_.rest());
    return std::move(result_);
  }

 private:
  void put(std::string_view text) {
    is_too_long_ = is_too_long_ || text.size() > UINT16_MAX;
    to_.u16(static_cast<std::uint16_t>(text.size()));
    to_.bytes(text);
  }

  void copy_properties() {
    if (version_ != Version::k5) return;
    const std::string_view rest = from_.rest();
    from_.bytes(from_.varint());
    to_.bytes(rest.substr(0, rest.size() - from_.rest().size()));
  }

  void mend_id() {
    const PacketId id = from_.u16();
    result_.had_no_id = id == 0 && tolerance_.slips;
    to_.u16(result_.had_no_id ? 1 : id);
  }

  void mend_connect() {
    put(from_.binary());
    version_ = Version{from_.u8()};
    result_.first &= 0xF0;
    unsigned flags = from_.u8();
    if ((flags & 0x18) == 0x18) flags &= ~0x10U;  // A will with QoS 3 gets QoS 1.
    const bool has_will = (flags & 4) != 0;
    to_.u8(static_cast<std::uint8_t>(version_));
    to_.u8(static_cast<std::uint8_t>(flags & (has_will ? 0xFEU : 0xC6U)));
    to_.u16(from_.u16());
    copy_properties();
    put(escaped(from_.binary(), false));
    if (!has_will) return;
    copy_properties();
    put(mended_topic(from_.binary()));
  }

  // RabbitMQ does not acknowledge a message with the id 0.
  void mend_publish() {
    const std::string_view topic = from_.binary();
    put(topic.empty() && version_ == Version::k5 ? "" : mended_topic(topic));
    if ((packet_.first & 6) != 2) return;
    const PacketId id = from_.u16();
    id == 0 ? void(result_.first &= 0xF1) : to_.u16(id);
  }

  void mend_subscribe() {
    if (tolerance_.slips) result_.first &= 0xF6;
    mend_id();
    copy_properties();
    const unsigned kept_bits = !tolerance_.slips ? 0xFF : version_ == Version::k5 ? 0x3F : 3;
    for (std::size_t count = 0;
         from_.ok() && !from_.at_end() && count != coney::limit::kFiltersOfPacket; ++count) {
      put(mended_filter(from_.binary(), tolerance_));
      if (packet_.kind() == Kind::kSubscribe)
        to_.u8(static_cast<std::uint8_t>(from_.u8() & kept_bits));
    }
  }

  const Packet& packet_;
  Version version_;
  const Tolerance tolerance_;
  Reader from_{packet_.body};
  Mended result_{packet_.first};
  amqp::Encoder to_{result_.body};
  bool is_too_long_ = false;
};

}  // namespace

Mended mend(const Packet& packet, Version version, Tolerance tolerance) {
  return Mender(packet, version, tolerance).run();
}

}  // namespace mqtt
