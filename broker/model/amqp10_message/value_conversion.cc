#include "broker/model/amqp10_message/value_conversion.h"

#include <fmt/format.h>

#include <algorithm>
#include <bit>
#include <charconv>
#include <cmath>
#include <iterator>

#include "broker/model/message/header_value.h"

namespace coney {
namespace {

using amqp10::Type;

constexpr std::string_view kUuidPrefix = "urn:uuid:";
constexpr std::size_t kUuidSize = 16, kHyphens = 4;
constexpr std::size_t kUrnSize = kUuidPrefix.size() + 2 * kUuidSize + kHyphens;

bool has_hyphen_in_front(std::size_t byte) {
  return byte == 4 || byte == 6 || byte == 8 || byte == 10;
}

std::string_view urn_of(std::string_view uuid, std::string& buffer) {
  constexpr std::string_view kDigits = "0123456789abcdef";
  buffer.resize(kUrnSize);
  char* to = amqp::wire::store_bytes(buffer.data(), kUuidPrefix);
  for (std::size_t at = 0; at != kUuidSize; ++at) {
    if (has_hyphen_in_front(at)) *to++ = '-';
    const auto byte = static_cast<std::uint8_t>(uuid[at]);
    *to++ = kDigits[byte >> 4];
    *to++ = kDigits[byte & 15];
  }
  return buffer;
}

std::optional<std::string_view> utf8_of(const amqp10::Value& character, std::string& buffer) {
  const auto point = amqp::wire::load<std::uint32_t>(character.data().data());
  if (point > 0x10ffff || (point >= 0xd800 && point <= 0xdfff)) return std::nullopt;
  const unsigned more = point < 0x80 ? 0 : point < 0x800 ? 1 : point < 0x10000 ? 2 : 3;
  const unsigned lead = more == 0 ? 0 : 0xff80U >> more;
  buffer.assign(1, static_cast<char>(lead | point >> 6 * more));
  for (unsigned left = more; left-- != 0;)
    buffer += static_cast<char>(0x80 | (point >> 6 * left & 0x3f));
  return buffer;
}

template <typename... Arguments>
std::string_view formatted(std::string& buffer, fmt::format_string<Arguments...> format,
                           Arguments&&... arguments) {
  buffer.clear();
  fmt::format_to(std::back_inserter(buffer), format, std::forward<Arguments>(arguments)...);
  return buffer;
}

// Appends a value with its type octet. After a failure the output ends with a part of the value.
class FieldEncoder {
 public:
  explicit FieldEncoder(std::string& out) : out_(out), to_(out) {}

  bool encode(const amqp10::Value& value, int levels_left) {
    switch (value.type()) {
      case Type::kNull:
        return fixed('V', 0, 0);
      case Type::kBoolean:
        return fixed('t', value.as_bool() == true ? 1 : 0, 1);
      case Type::kUbyte:
        return integer('B', value, 1);
      case Type::kByte:
        return integer('b', value, 1);
      case Type::kUshort:
        return integer('u', value, 2);
      case Type::kShort:
        return integer('s', value, 2);
      case Type::kUint:
        return integer('i', value, 4);
      case Type::kInt:
        return integer('I', value, 4);
      case Type::kUlong:
      case Type::kLong:
        return integer('l', value, 8);
      case Type::kFloat:
      case Type::kDouble:
        return floating(value);
      case Type::kTimestamp:
        return fixed('T', static_cast<std::uint64_t>(value.as_timestamp().value_or(0) / 1000), 8);
      case Type::kBinary:
      case Type::kString:
      case Type::kSymbol:
        return sized('S', value.data());
      case Type::kChar:
      case Type::kUuid:
        return as_text(value);
      case Type::kList:
      case Type::kMap:
      case Type::kArray:
        return levels_left != 0 && compound(value, levels_left - 1);
      default:
        return false;
    }
  }

 private:
  bool fixed(char tag, std::uint64_t bits, std::size_t size) {
    char bytes[9];
    amqp::wire::store(bytes + 1, bits);
    bytes[8 - size] = tag;
    out_.append(bytes + 8 - size, size + 1);
    return true;
  }
  bool integer(char tag, const amqp10::Value& value, std::size_t size) {
    const std::optional<std::uint64_t> bits = value.as_unsigned();
    return fixed(tag, bits ? *bits : static_cast<std::uint64_t>(value.as_integer().value_or(0)),
                 size);
  }
  bool floating(const amqp10::Value& value) {
    out_ += value.type() == Type::kFloat ? 'f' : 'd';
    out_ += value.data();
    return std::isfinite(value.as_floating().value_or(0));
  }
  bool sized(char tag, std::string_view bytes) {
    fixed(tag, bytes.size(), 4);
    out_ += bytes;
    return true;
  }
  bool as_text(const amqp10::Value& value) {
    std::string buffer;
    const std::optional<std::string_view> text = text_of_value(value, buffer);
    return text && sized('S', *text);
  }
  bool key(const amqp10::Value& value) {
    if (!value.as_text() || value.data().size() > UINT8_MAX) return false;
    to_.short_string(value.data());
    return true;
  }
  // Elements that take no bytes would make the result far larger than the original.
  bool compound(const amqp10::Value& value, int levels_left) {
    amqp10::Items items = value.items();
    if (!items.element_descriptor().is_null() || items.left() > value.data().size()) return false;
    const bool is_map = value.type() == Type::kMap;
    fixed(is_map ? 'F' : 'A', 0, 4);
    const std::size_t begin = out_.size();
    while (items.left() != 0) {
      if (is_map && !key(items.next())) return false;
      if (!encode(items.next(), levels_left)) return false;
    }
    to_.patch_u32(begin - 4, static_cast<std::uint32_t>(out_.size() - begin));
    return true;
  }

  std::string& out_;
  amqp::Encoder to_;
};

// The table of the headers is a level too.
constexpr int kLevelsOfValue = amqp::kMaxNesting - 2;

class FieldConverter {
 public:
  FieldConverter(amqp10::Writer& to, bool has_symbol_keys)
      : to_(to), has_symbol_keys_(has_symbol_keys) {}

  void write(const HeaderValue& value, int levels_left = amqp::kMaxNesting) {
    amqp::Decoder data(value.data);
    switch (value.tag) {
      case 't':
        return to_.boolean(data.u8() != 0);
      case 'b':
        return to_.int8(static_cast<std::int8_t>(data.u8()));
      case 'B':
        return to_.uint8(data.u8());
      case 's':
        return to_.int16(static_cast<std::int16_t>(data.u16()));
      case 'u':
        return to_.uint16(data.u16());
      case 'I':
        return to_.int32(static_cast<std::int32_t>(data.u32()));
      case 'i':
        return to_.uint32(data.u32());
      case 'l':
        return to_.int64(static_cast<std::int64_t>(data.u64()));
      case 'f':
        return to_.float32(std::bit_cast<float>(data.u32()));
      case 'd':
        return to_.float64(std::bit_cast<double>(data.u64()));
      case 'D':
        return decimal(data);
      case 'T':
        return to_.timestamp(static_cast<std::int64_t>(data.u64() * 1000));
      case 'S':
        return long_string(value.data);
      case 'x':
        return to_.binary(value.data);
      case 'A':
      case 'F':
        return levels_left == 0 ? to_.null() : compound(data, value.tag == 'F', levels_left - 1);
      default:
        return to_.null();
    }
  }

 private:
  void decimal(amqp::Decoder& data) {
    double divisor = 1;
    for (unsigned scale = data.u8(); scale != 0; --scale) divisor *= 10;
    to_.float64(static_cast<std::int32_t>(data.u32()) / divisor);
  }
  void long_string(std::string_view bytes) {
    constexpr std::size_t kLongestText = 4096;
    const bool is_text =
        bytes.size() <= kLongestText && !bytes.contains('\0') && amqp::is_utf8(bytes);
    is_text ? to_.string(bytes) : to_.binary(bytes);
  }
  void compound(amqp::Decoder& data, bool is_table, int levels_left) {
    const amqp10::Writer::Mark mark = to_.begin();
    while (!data.at_end()) {
      const std::string_view key = is_table ? data.short_string() : "";
      const HeaderValue item = read_header_value(data);
      if (!data.ok()) break;
      if (is_table) has_symbol_keys_&& is_ascii(key) ? to_.symbol(key) : long_string(key);
      write(item, levels_left);
    }
    is_table ? to_.end_map(mark) : to_.end_list(mark);
  }

  amqp10::Writer& to_;
  const bool has_symbol_keys_;
};

}  // namespace

// ---- to 0-9-1 ----

std::optional<amqp::Value> to_amqp091(const amqp10::Value& value) {
  std::string encoded;
  if (!FieldEncoder(encoded).encode(value, kLevelsOfValue)) return std::nullopt;
  amqp::Decoder from(encoded);
  auto decoded = amqp::decode_value(from);
  return decoded ? std::optional(std::move(*decoded)) : std::nullopt;
}

[[gnu::noinline]] bool append_header(std::string& table, std::string_view key,
                                     const amqp10::Value& value) {
  if (key.size() > UINT8_MAX) return false;
  const std::size_t before = table.size();
  amqp::Encoder(table).short_string(key);
  if (FieldEncoder(table).encode(value, kLevelsOfValue)) return true;
  table.resize(before);
  return false;
}

std::optional<std::string_view> text_of_id(const amqp10::Value& id, std::string& buffer) {
  if (const auto text = id.as_text()) return text;
  if (id.type() == Type::kUuid) return urn_of(id.data(), buffer);
  if (const auto number = id.as_unsigned()) return formatted(buffer, "{}", *number);
  if (const auto number = id.as_integer()) return formatted(buffer, "{}", *number);
  return std::nullopt;
}

std::optional<std::string_view> text_of_value(const amqp10::Value& value, std::string& buffer) {
  if (value.is_null()) return "";
  if (value.type() == Type::kChar) return utf8_of(value, buffer);
  if (const auto truth = value.as_bool()) return *truth ? "true" : "false";
  if (const auto number = value.as_floating()) return formatted(buffer, "{:.20e}", *number);
  if (const auto time = value.as_timestamp()) return formatted(buffer, "{}", *time / 1000);
  return text_of_id(value, buffer);
}

// ---- to 1.0 ----

void write_as_amqp10(amqp10::Writer& to, const amqp::Value& value) {
  std::string encoded;
  amqp::encode_value(encoded, value);
  amqp::Decoder from(encoded);
  FieldConverter(to, false).write(read_header_value(from));
}

void write_header_value(amqp10::Writer& to, const HeaderValue& value) {
  FieldConverter(to, true).write(value);
}

std::optional<std::string> uuid_in_urn(std::string_view text) {
  if (text.size() != kUrnSize || !text.starts_with(kUuidPrefix)) return std::nullopt;
  const char* next = text.data() + kUuidPrefix.size();
  std::string uuid;
  for (std::size_t at = 0; at != kUuidSize; ++at, next += 2) {
    if (has_hyphen_in_front(at) && *next++ != '-') return std::nullopt;
    std::uint8_t byte = 0;
    if (std::from_chars(next, next + 2, byte, 16).ptr != next + 2) return std::nullopt;
    uuid += static_cast<char>(byte);
  }
  return uuid;
}

bool is_ascii(std::string_view text) {
  return std::ranges::all_of(text, [](char each) { return static_cast<signed char>(each) > 0; });
}

}  // namespace coney
