#pragma once
// Encodes values of AMQP 1.0 for tests, in the long encodings that the Writer avoids, and shows
// values as text.

#include <initializer_list>
#include <string>
#include <string_view>
#include <vector>

#include "protocols/amqp10/value.h"

namespace amqp10::encodings {

inline std::string big_endian(std::uint64_t bits, std::size_t size) {
  std::string bytes;
  while (size-- != 0) bytes += static_cast<char>(bits >> 8 * size);
  return bytes;
}
inline std::string fixed(std::uint8_t format_code, std::uint64_t bits = 0) {
  return static_cast<char>(format_code) + big_endian(bits, (1U << (format_code >> 4)) >> 5);
}
inline std::string sized(std::uint8_t format_code, std::string_view bytes) {
  return static_cast<char>(format_code) + big_endian(bytes.size(), 4) + std::string(bytes);
}
inline std::string compound(std::uint8_t format_code, const std::vector<std::string>& items) {
  std::string data = big_endian(items.size(), 4);
  for (const std::string& item : items) data += item;
  return sized(format_code, data);
}

inline const std::string null_value = fixed(code::kNull), yes = fixed(code::kTrue);
inline const std::string uuid =
    "\x98" + big_endian(0x550e8400e29b41d4, 8) + big_endian(0xa716446655440000, 8);
inline const std::string uuid_urn = "urn:uuid:550e8400-e29b-41d4-a716-446655440000";

inline std::string number(std::int64_t value) {
  return fixed(code::kLong, static_cast<std::uint64_t>(value));
}
inline std::string str(std::string_view text) {
  return sized(code::kString32, text);
}
inline std::string sym(std::string_view text) {
  return sized(code::kSymbol32, text);
}
inline std::string bin(std::string_view bytes) {
  return sized(code::kBinary32, bytes);
}
inline std::string list(const std::vector<std::string>& items) {
  return compound(code::kList32, items);
}
inline std::string map(const std::vector<std::string>& items) {
  return compound(code::kMap32, items);
}
// REQUIRES: there are items, and they have the same format code.
inline std::string array(const std::vector<std::string>& items) {
  std::string data = big_endian(items.size(), 4) + items.front().front();
  for (const std::string& item : items) data += item.substr(1);
  return sized(code::kArray32, data);
}
inline std::string described(const std::string& descriptor, const std::string& value) {
  return '\0' + descriptor + value;
}
inline std::string section(const Descriptor& descriptor, const std::string& value) {
  return described(fixed(code::kSmallUlong, descriptor.number), value);
}
inline std::string nested_lists(int levels) {
  std::string value = null_value;
  while (levels-- != 0) value = list({value});
  return value;
}

inline std::string hex(std::string_view bytes) {
  std::string text;
  for (const char byte : bytes)
    text += {"0123456789abcdef"[byte >> 4 & 15], "0123456789abcdef"[byte & 15]};
  return text;
}

// The text is the same for all encodings of a value: {:symbol 'string', bin(ff) [long(1) null]}.
inline std::string shown(const Value& value) {
  constexpr std::string_view kNames[] = {"",       "null",    "",      "ubyte", "ushort", "uint",
                                         "ulong",  "byte",    "short", "int",   "long",   "float",
                                         "double", "decimal", "char",  "time",  "uuid",   "bin"};
  const Type type = value.type();
  if (type == Type::kNull) return "null";
  if (const auto truth = value.as_bool()) return *truth ? "true" : "false";
  if (type == Type::kString) return "'" + std::string(value.data()) + "'";
  if (type == Type::kSymbol) return ":" + std::string(value.data());
  if (type == Type::kDescribed)
    return "@" + shown(value.descriptor()) + " " + shown(value.described());
  if (type < Type::kList) {
    const auto integer = type == Type::kTimestamp ? value.as_timestamp() : value.as_integer();
    return std::string(kNames[static_cast<int>(type)]) + "(" +
           (integer ? std::to_string(*integer) : hex(value.data())) + ")";
  }
  Items items = value.items();
  std::string text = type == Type::kMap ? "{" : type == Type::kList ? "[" : "array[";
  if (!items.element_descriptor().is_null()) text += "@" + shown(items.element_descriptor()) + " ";
  for (std::size_t at = 0; items.left() != 0; ++at) {
    if (at != 0) text += type == Type::kMap && at % 2 == 0 ? ", " : " ";
    text += shown(items.next());
  }
  return text + (type == Type::kMap ? "}" : "]");
}

}  // namespace amqp10::encodings
