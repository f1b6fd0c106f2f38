#include "protocols/amqp10/value.h"

#include <bit>

namespace amqp10 {

// A descriptor may be described itself. A counter takes the place of recursion.
std::size_t Reader::size_of_described(std::uint8_t format_code, std::string_view bytes) {
  if (format_code != code::kDescribed) return SIZE_MAX;
  Reader parts(bytes);
  for (std::size_t missing = 2; missing != 0;) {
    if (parts.at_end()) return SIZE_MAX;
    const std::uint8_t next_code = parts.take_byte();
    if (next_code == code::kDescribed) {
      ++missing;
    } else {
      parts.next_without_code(next_code);
      --missing;
    }
  }
  return parts.ok() ? bytes.size() - parts.remaining() : SIZE_MAX;
}

// next() would walk a chain of described values again on each of its levels.
bool Reader::skip_well_formed(int max_nesting) {
  if (at_end() || *next_ != code::kDescribed) return next().is_well_formed(max_nesting) && ok();
  take_byte();
  return max_nesting != 0 && skip_well_formed(max_nesting - 1) && skip_well_formed(max_nesting - 1);
}

Items::ElementType Items::read_element_type(std::string_view bytes, std::uint32_t count) {
  Reader from(bytes);
  std::string_view descriptor;
  if (bytes.starts_with(static_cast<char>(code::kDescribed))) {
    from.take_byte();
    from.next();
    descriptor = bytes.substr(1, bytes.size() - 1 - from.remaining());
  }
  if (from.at_end()) return {};
  const std::uint8_t format_code = from.take_byte();
  const bool takes_no_bytes = format_code < code::kUbyte;
  if (type_of(format_code) == Type::kInvalid || (takes_no_bytes && count > kMaxEmptyElements))
    return {};
  return {format_code, descriptor, from.rest()};
}

std::optional<std::int64_t> Value::as_integer() const {
  if (const auto number = as_unsigned())
    return *number <= INT64_MAX ? std::optional(static_cast<std::int64_t>(*number)) : std::nullopt;
  if (type() < Type::kByte || type() > Type::kLong) return std::nullopt;
  std::uint64_t bits = (data_[0] & 0x80) != 0 ? UINT64_MAX : 0;
  for (const char byte : data_) bits = bits << 8 | static_cast<std::uint8_t>(byte);
  return static_cast<std::int64_t>(bits);
}

std::optional<double> Value::as_floating() const {
  using amqp::wire::load;
  if (type() == Type::kFloat) return std::bit_cast<float>(load<std::uint32_t>(data_.data()));
  if (type() == Type::kDouble) return std::bit_cast<double>(load<std::uint64_t>(data_.data()));
  return std::nullopt;
}

std::optional<std::int64_t> Value::as_timestamp() const {
  if (type() != Type::kTimestamp) return std::nullopt;
  return static_cast<std::int64_t>(amqp::wire::load<std::uint64_t>(data_.data()));
}

std::optional<Value> Value::find(std::string_view key) const {
  if (type() != Type::kMap) return std::nullopt;
  for (Items entries = items(); entries.left() != 0;) {
    const bool is_wanted = entries.next().as_text() == key;
    const Value value = entries.next();
    if (is_wanted) return value;
  }
  return std::nullopt;
}

Value Value::descriptor() const {
  return code_ == code::kDescribed ? of(data_) : Value();
}

Value Value::described() const {
  if (code_ != code::kDescribed) return {};
  Reader parts(data_);
  parts.next();
  return parts.next();
}

bool Value::is_described_as(const Descriptor& wanted) const {
  const Value name = descriptor();
  if (name.type() == Type::kUlong) return name.as_unsigned() == wanted.number;
  return name.as(Type::kSymbol) == wanted.name;
}

bool Value::has_well_formed_parts(std::uint8_t format_code, std::string_view data,
                                  int max_nesting) {
  if (max_nesting == 0) return false;
  if (format_code == code::kDescribed) {
    Reader parts(data);
    return parts.skip_well_formed(max_nesting - 1) && parts.skip_well_formed(max_nesting - 1);
  }
  Items all(Value(format_code, data));
  if (type_of(format_code) == Type::kMap && all.left() % 2 != 0) return false;
  if (!all.element_descriptor().is_well_formed(max_nesting - 1)) return false;
  all.skip_empty_elements();
  while (all.left() != 0) {
    if (!all.next().is_well_formed(max_nesting - 1)) return false;
  }
  return all.is_complete();
}

}  // namespace amqp10
