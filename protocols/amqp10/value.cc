#include "protocols/amqp10/value.h"

#include <bit>

namespace amqp10 {

// A descriptor may be described itself. A counter takes the place of recursion.
Value Reader::next_described() {
  const std::string_view begin = from_.rest();
  for (std::size_t missing = 2; missing != 0 && from_.ok();) {
    const std::uint8_t format_code = from_.u8();
    if (format_code == code::kDescribed) {
      ++missing;
    } else {
      next_without_code(format_code);
      --missing;
    }
  }
  if (!from_.ok()) return {};
  return {code::kDescribed, begin.substr(0, begin.size() - from_.remaining())};
}

// next() would walk a chain of described values again on each of its levels.
bool Reader::skip_well_formed(int max_nesting) {
  if (at_end() || from_.peek() != code::kDescribed)
    return next().is_well_formed(max_nesting) && ok();
  from_.u8();
  return max_nesting != 0 && skip_well_formed(max_nesting - 1) && skip_well_formed(max_nesting - 1);
}

void Items::begin_array() {
  is_array_ = true;
  if (left_ == 0 && reader_.at_end()) return;  // Some encoders give an empty array no type.
  element_code_ = reader_.from_.u8();
  if (element_code_ == code::kDescribed) {
    element_descriptor_ = reader_.next();
    element_code_ = reader_.from_.u8();
  }
  const bool takes_no_bytes = element_code_ < code::kUbyte;
  if (element_code_ == code::kDescribed || type_of(element_code_) == Type::kInvalid ||
      (takes_no_bytes && left_ > kMaxEmptyElements))
    reader_.from_.fail();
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

bool Value::is_well_formed(int max_nesting) const {
  if (type() < Type::kList) return true;
  if (max_nesting == 0) return false;
  if (type() == Type::kDescribed) {
    Reader parts(data_);
    return parts.skip_well_formed(max_nesting - 1) && parts.skip_well_formed(max_nesting - 1);
  }
  Items all = items();
  if (type() == Type::kMap && all.left() % 2 != 0) return false;
  if (!all.element_descriptor().is_well_formed(max_nesting - 1)) return false;
  all.skip_empty_elements();
  while (all.left() != 0) {
    if (!all.next().is_well_formed(max_nesting - 1)) return false;
  }
  return all.is_complete();
}

}  // namespace amqp10
