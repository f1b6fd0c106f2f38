#pragma once
// Reads the values of AMQP 1.0 (part 1 of the specification) where they are, without a copy. A
// Value is a view, and lives as long as the bytes that were given to the Reader. Pure.

#include <cstdint>
#include <optional>
#include <string_view>

#include "amqp/wire.h"

namespace amqp10 {

// Lists, maps, arrays and described values count as one level each.
inline constexpr int kMaxNesting = 64;
// The elements of an array of nulls, for example, take no bytes, so their number needs a limit.
inline constexpr std::uint32_t kMaxEmptyElements = 255;

// The format codes.
namespace code {
inline constexpr std::uint8_t kDescribed = 0x00, kNull = 0x40, kTrue = 0x41, kFalse = 0x42,
                              kUint0 = 0x43, kUlong0 = 0x44, kList0 = 0x45, kUbyte = 0x50,
                              kByte = 0x51, kSmallUint = 0x52, kSmallUlong = 0x53, kSmallInt = 0x54,
                              kSmallLong = 0x55, kBoolean = 0x56, kUshort = 0x60, kShort = 0x61,
                              kUint = 0x70, kInt = 0x71, kFloat = 0x72, kChar = 0x73,
                              kDecimal32 = 0x74, kUlong = 0x80, kLong = 0x81, kDouble = 0x82,
                              kTimestamp = 0x83, kDecimal64 = 0x84, kDecimal128 = 0x94,
                              kUuid = 0x98, kBinary8 = 0xa0, kString8 = 0xa1, kSymbol8 = 0xa3,
                              kBinary32 = 0xb0, kString32 = 0xb1, kSymbol32 = 0xb3, kList8 = 0xc0,
                              kMap8 = 0xc1, kList32 = 0xd0, kMap32 = 0xd1, kArray8 = 0xe0,
                              kArray32 = 0xf0;
}  // namespace code

enum class Type : std::uint8_t {
  kInvalid,  // The format code is unknown. No Value has this type.
  kNull,
  kBoolean,
  kUbyte,
  kUshort,
  kUint,
  kUlong,
  kByte,
  kShort,
  kInt,
  kLong,
  kFloat,
  kDouble,
  kDecimal,
  kChar,
  kTimestamp,
  kUuid,
  kBinary,
  kString,
  kSymbol,
  kList,
  kMap,
  kArray,
  kDescribed,
};

namespace detail {
inline constexpr std::uint8_t kHasShortSize = 0x80, kHasLongSize = 0x81, kHasNoSize = 0x82;

struct TypeTable {
  constexpr TypeTable() {
    using namespace code;
    of[kDescribed] = Type::kDescribed;
    of[kNull] = Type::kNull;
    of[kTrue] = of[kFalse] = of[kBoolean] = Type::kBoolean;
    of[kUbyte] = Type::kUbyte;
    of[kUshort] = Type::kUshort;
    of[kUint0] = of[kSmallUint] = of[kUint] = Type::kUint;
    of[kUlong0] = of[kSmallUlong] = of[kUlong] = Type::kUlong;
    of[kByte] = Type::kByte;
    of[kShort] = Type::kShort;
    of[kSmallInt] = of[kInt] = Type::kInt;
    of[kSmallLong] = of[kLong] = Type::kLong;
    of[kFloat] = Type::kFloat;
    of[kDouble] = Type::kDouble;
    of[kDecimal32] = of[kDecimal64] = of[kDecimal128] = Type::kDecimal;
    of[kChar] = Type::kChar;
    of[kTimestamp] = Type::kTimestamp;
    of[kUuid] = Type::kUuid;
    of[kBinary8] = of[kBinary32] = Type::kBinary;
    of[kString8] = of[kString32] = Type::kString;
    of[kSymbol8] = of[kSymbol32] = Type::kSymbol;
    of[kList0] = of[kList8] = of[kList32] = Type::kList;
    of[kMap8] = of[kMap32] = Type::kMap;
    of[kArray8] = of[kArray32] = Type::kArray;
    for (unsigned each = 0; each != 256; ++each) {
      const auto fixed_size = static_cast<std::uint8_t>((1U << (each >> 4)) >> 5);  // 0, 1 ... 16
      size[each] = each < kBinary8 ? fixed_size : (each & 0x10) != 0 ? kHasLongSize : kHasShortSize;
      if (each == kDescribed || of[each] == Type::kInvalid) size[each] = kHasNoSize;
    }
  }
  Type of[256]{};
  std::uint8_t size[256]{};  // The size of a value's data, or one of the three constants above.
};
inline constexpr TypeTable kTypes;
}  // namespace detail

constexpr Type type_of(std::uint8_t format_code) {
  return detail::kTypes.of[format_code];
}
// The number of bytes in which a value says its size: 0, 1 or 4. A count takes as many.
constexpr std::size_t size_width(std::uint8_t format_code) {
  return format_code < 0xa0 ? 0 : (format_code & 0x10) != 0 ? 4 : 1;
}

// The two names of a described type.
struct Descriptor {
  std::uint64_t number = 0;
  std::string_view name;
};

class Items;

// The default is null. The accessors return nullopt, or null, for a value of another type.
class Value {
 public:
  Value() = default;
  // Returns the first value in the bytes, or null if they are malformed.
  static Value of(std::string_view encoded);

  std::uint8_t format_code() const { return code_; }
  Type type() const { return type_of(code_); }
  bool is_null() const { return code_ == code::kNull; }
  // The bytes behind the format code and the size.
  std::string_view data() const { return data_; }

  std::optional<bool> as_bool() const;
  std::optional<std::uint64_t> as_unsigned() const;  // ubyte, ushort, uint and ulong.
  std::optional<std::int64_t> as_integer() const;    // Any integer type, if the value fits.
  std::optional<double> as_floating() const;         // float and double.
  std::optional<std::int64_t> as_timestamp() const;  // Milliseconds since 1970.
  std::optional<std::string_view> as(Type wanted) const {
    return type() == wanted ? std::optional(data_) : std::nullopt;
  }
  // A string or a symbol. Nobody has checked that it is UTF-8.
  std::optional<std::string_view> as_text() const {
    return type() == Type::kSymbol ? data_ : as(Type::kString);
  }

  // The elements of a list or an array, or the keys and values of a map in turn.
  Items items() const;
  // Looks in a map for the first key that is this string or symbol.
  std::optional<Value> find(std::string_view key) const;

  // The two parts of a described value.
  Value descriptor() const;
  Value described() const;
  bool is_described_as(const Descriptor& wanted) const;

  // Looks at every nested value, in linear time. The Reader has checked only the outer size, and
  // the accessors give nulls for what is malformed.
  bool is_well_formed(int max_nesting = kMaxNesting) const {
    return type() < Type::kList || has_well_formed_parts(code_, data_, max_nesting);
  }

 private:
  friend class Reader;
  Value(std::uint8_t format_code, std::string_view data) : data_(data), code_(format_code) {}
  static bool has_well_formed_parts(std::uint8_t format_code, std::string_view data,
                                    int max_nesting);

  std::string_view data_;
  std::uint8_t code_ = code::kNull;
};

// Reads one value after the other. After a fault it stays failed and returns nulls.
//
// No function that is not inlined gets the address of a Reader, so a local one stays in registers.
class Reader {
 public:
  explicit Reader(std::string_view bytes) : next_(bytes.data()), end_(next_ + bytes.size()) {}

  bool ok() const { return end_ != &kFailed; }
  bool at_end() const { return next_ == end_; }
  std::string_view rest() const { return {next_, remaining()}; }

  [[gnu::always_inline]] Value next() { return at_end() ? fail() : next_without_code(take_byte()); }

 private:
  friend class Items;
  friend class Value;
  static constexpr char kFailed = 0;  // Both pointers of a failed Reader have this address.

  std::size_t remaining() const { return static_cast<std::size_t>(end_ - next_); }
  Value fail() {
    next_ = end_ = &kFailed;
    return {};
  }
  // REQUIRES: !at_end().
  std::uint8_t take_byte() { return static_cast<std::uint8_t>(*next_++); }
  // Takes a size or a count of 1 or 4 bytes. Returns SIZE_MAX if they are missing.
  [[gnu::always_inline]] std::size_t take_number(std::size_t width) {
    if (remaining() < width) return SIZE_MAX;
    return width == 1 ? take_byte() : amqp::wire::load<std::uint32_t>((next_ += 4) - 4);
  }
  [[gnu::always_inline]] Value next_without_code(std::uint8_t format_code) {
    std::size_t size = detail::kTypes.size[format_code];
    if (size == detail::kHasShortSize) {
      size = take_number(1);
    } else if (size > detail::kHasShortSize) {
      size = size == detail::kHasLongSize ? take_number(4) : size_of_described(format_code, rest());
    }
    if (size > remaining()) [[unlikely]]
      return fail();
    return {format_code, {(next_ += size) - size, size}};
  }
  // Returns SIZE_MAX for any other format code, and if the value is malformed.
  static std::size_t size_of_described(std::uint8_t format_code, std::string_view bytes);
  bool skip_well_formed(int max_nesting);

  const char* next_;
  const char* end_;
};

class Items {
 public:
  [[gnu::always_inline]] inline explicit Items(const Value& compound);

  // The number of items that next() has not returned yet. It is 0 after a fault.
  std::uint32_t left() const { return reader_.ok() ? left_ : 0; }
  // Returns null behind the last item, which is what an omitted field means.
  [[gnu::always_inline]] Value next() {
    if (left_ == 0) return {};
    --left_;
    if (element_code_ == 0 && reader_.at_end()) [[unlikely]]
      return reader_.fail();
    return reader_.next_without_code(element_code_ != 0 ? element_code_ : reader_.take_byte());
  }
  bool ok() const { return reader_.ok(); }
  // All items have been read, and they have filled the compound value exactly.
  bool is_complete() const { return reader_.ok() && left_ == 0 && reader_.at_end(); }
  // An array may describe all its elements at once. next() returns them without this descriptor.
  Value element_descriptor() const {
    return element_descriptor_.empty() ? Value() : Value::of(element_descriptor_);
  }

 private:
  friend class Value;
  // What stands between an array's count and its elements. The code is 0 if that is malformed.
  struct ElementType {
    std::uint8_t format_code = 0;
    std::string_view descriptor{}, elements{};
  };
  static ElementType read_element_type(std::string_view bytes, std::uint32_t count);
  void skip_empty_elements() {
    if (element_code_ != 0 && element_code_ < code::kUbyte) left_ = 0;
  }

  Reader reader_;
  std::uint32_t left_ = 0;
  std::uint8_t element_code_ = 0;  // Only an array has one.
  std::string_view element_descriptor_;
};

inline Items::Items(const Value& compound) : reader_(compound.data()) {
  if (compound.format_code() < code::kList8) return;
  const std::size_t count = reader_.take_number(size_width(compound.format_code()));
  count == SIZE_MAX ? void(reader_.fail()) : void(left_ = static_cast<std::uint32_t>(count));
  // Some encoders give an empty array no type.
  if (compound.format_code() < code::kArray8 || (left_ == 0 && reader_.at_end())) [[likely]]
    return;
  const ElementType type = read_element_type(reader_.rest(), left_);
  element_code_ = type.format_code;
  element_descriptor_ = type.descriptor;
  reader_ = Reader(type.elements);
  if (element_code_ == 0) reader_.fail();
}

[[gnu::always_inline]] inline Items Value::items() const {
  return Items(*this);
}

inline Value Value::of(std::string_view encoded) {
  return Reader(encoded).next();
}

inline std::optional<bool> Value::as_bool() const {
  if (type() != Type::kBoolean) return std::nullopt;
  return code_ == code::kBoolean ? data_[0] != 0 : code_ == code::kTrue;
}

inline std::optional<std::uint64_t> Value::as_unsigned() const {
  if (type() < Type::kUbyte || type() > Type::kUlong) return std::nullopt;
  if (data_.size() == 4) return amqp::wire::load<std::uint32_t>(data_.data());
  std::uint64_t number = 0;
  for (const char byte : data_) number = number << 8 | static_cast<std::uint8_t>(byte);
  return number;
}

}  // namespace amqp10
