#pragma once
// MQTT's data types (MQTT 5, section 1.5).

#include <cstdint>
#include <string>
#include <string_view>

#include "amqp/wire.h"

namespace mqtt {

inline constexpr std::size_t kLongestString = UINT16_MAX;

// Whether the bytes may be sent as a string: short enough, well-formed UTF-8 and without U+0000.
inline bool is_text(std::string_view bytes) {
  unsigned unusual = 0;
  for (const char byte : bytes) unusual |= static_cast<signed char>(byte) <= 0 ? 1U : 0U;
  return bytes.size() <= kLongestString &&
         (unusual == 0 || (!bytes.contains('\0') && amqp::is_utf8(bytes)));
}

// A malformed field makes ok() false for good.
class Reader : public amqp::Decoder {
 public:
  using Decoder::Decoder;

  std::string_view binary() { return bytes(u16()); }
  std::string_view text() {
    const std::string_view read = binary();
    if (!is_text(read)) fail();
    return read;
  }
  std::uint32_t varint() {
    std::uint32_t value = 0;
    for (unsigned shift = 0; shift != 28; shift += 7) {
      const std::uint8_t byte = u8();
      value |= (byte & 0x7FU) << shift;
      if (byte < 0x80) return value;
    }
    fail();
    return 0;
  }
};

constexpr std::size_t varint_size(std::size_t value) {
  std::size_t size = 1;
  for (; value >= 0x80; value >>= 7) ++size;
  return size;
}

// Returns the end of what it has written.
inline char* store_varint(char* to, std::size_t value) {
  for (; value >= 0x80; value >>= 7) *to++ = static_cast<char>(value | 0x80);
  *to++ = static_cast<char>(value);
  return to;
}

class Writer : public amqp::Encoder {
 public:
  using Encoder::Encoder;

  // REQUIRES: the value has at most kLongestString bytes.
  void binary(std::string_view value) {
    u16(static_cast<std::uint16_t>(value.size()));
    bytes(value);
  }
  void varint(std::size_t value) {
    for (; value >= 0x80; value >>= 7) u8(static_cast<std::uint8_t>(value | 0x80));
    u8(static_cast<std::uint8_t>(value));
  }
};

}  // namespace mqtt
