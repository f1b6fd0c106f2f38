#pragma once
// Appends values of AMQP 1.0 to a string, each in its shortest encoding. Pure.

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "protocols/amqp10/value.h"

namespace amqp10 {

class Writer {
 public:
  // `out` outlives the writer.
  explicit Writer(std::string& out) : out_(out) {}

  void null();
  void boolean(bool value) { fixed(value ? code::kTrue : code::kFalse, 0, 0); }
  void uint8(std::uint8_t value) { fixed(code::kUbyte, value, 1); }
  void uint16(std::uint16_t value) { fixed(code::kUshort, value, 2); }
  void uint32(std::uint32_t value);
  void uint64(std::uint64_t value);
  void int8(std::int8_t value) { fixed(code::kByte, static_cast<std::uint8_t>(value), 1); }
  void int16(std::int16_t value) { fixed(code::kShort, static_cast<std::uint16_t>(value), 2); }
  void int32(std::int32_t value);
  void int64(std::int64_t value);
  void float32(float value);
  void float64(double value);
  void timestamp(std::int64_t milliseconds) {
    fixed(code::kTimestamp, static_cast<std::uint64_t>(milliseconds), 8);
  }
  void uuid(std::string_view sixteen_bytes);
  void binary(std::string_view bytes) { sized(code::kBinary8, bytes); }
  void string(std::string_view text) { sized(code::kString8, text); }
  void symbol(std::string_view text) { sized(code::kSymbol8, text); }
  void symbols(std::span<const std::string_view> names);  // An array.
  // Writes a value that was read, in the encoding that it had.
  void value(const Value& value);

  // The next value is described by this number or symbol.
  void descriptor(std::uint64_t number);
  void descriptor(std::string_view name);

  // The values between begin() and an end call are the items of a list or a map.
  struct Mark {
    std::size_t at = 0;
    std::uint32_t outer_count = 0;
  };
  [[nodiscard]] Mark begin();
  void end_list(Mark mark);
  void end_map(Mark mark) { end(mark, code::kMap8); }
  // Ends the list of a composite type, which leaves out the nulls at its end.
  void end_fields(Mark mark);

 private:
  void fixed(std::uint8_t format_code, std::uint64_t bits, std::size_t size);
  void sized(std::uint8_t short_code, std::string_view bytes);
  void append(std::uint8_t format_code, std::uint64_t bits, std::size_t size);
  void end(Mark mark, std::uint8_t short_code);
  void count_item() {
    ++count_;
    nulls_at_end_ = 0;
    is_described_ = false;
  }

  std::string& out_;
  std::uint32_t count_ = 0;  // The items of the innermost list or map.
  std::uint32_t nulls_at_end_ = 0;
  bool is_described_ = false;  // A descriptor waits for its value.
};

}  // namespace amqp10
