#include "protocols/amqp10/writer.h"

#include <algorithm>
#include <bit>
#include <cassert>

namespace amqp10 {
namespace {

// The format code of the long encoding is this much above that of the short one.
constexpr std::uint8_t kLongForm = 0x10;
// A format code, a size and a count, in the short encoding.
constexpr std::size_t kShortHead = 3;

bool fits_one_byte(std::int64_t value) {
  return value >= INT8_MIN && value <= INT8_MAX;
}

}  // namespace

// Appends the format code, and the last `size` bytes of `bits`.
void Writer::append(std::uint8_t format_code, std::uint64_t bits, std::size_t size) {
  char bytes[9];
  amqp::wire::store(bytes + 1, bits);
  bytes[8 - size] = static_cast<char>(format_code);
  out_.append(bytes + 8 - size, size + 1);
}

void Writer::fixed(std::uint8_t format_code, std::uint64_t bits, std::size_t size) {
  append(format_code, bits, size);
  count_item();
}

void Writer::sized(std::uint8_t short_code, std::string_view bytes) {
  if (bytes.size() <= UINT8_MAX) {
    fixed(short_code, bytes.size(), 1);
  } else {
    fixed(short_code + kLongForm, bytes.size(), 4);
  }
  out_.append(bytes);
}

// ---- simple values ----

void Writer::null() {
  const std::uint32_t nulls = is_described_ ? 0 : nulls_at_end_ + 1;
  out_.push_back(static_cast<char>(code::kNull));
  count_item();
  nulls_at_end_ = nulls;
}

void Writer::uint32(std::uint32_t value) {
  if (value > UINT8_MAX) return fixed(code::kUint, value, 4);
  value == 0 ? fixed(code::kUint0, 0, 0) : fixed(code::kSmallUint, value, 1);
}

void Writer::uint64(std::uint64_t value) {
  if (value > UINT8_MAX) return fixed(code::kUlong, value, 8);
  value == 0 ? fixed(code::kUlong0, 0, 0) : fixed(code::kSmallUlong, value, 1);
}

void Writer::int32(std::int32_t value) {
  const auto bits = static_cast<std::uint32_t>(value);
  fits_one_byte(value) ? fixed(code::kSmallInt, bits, 1) : fixed(code::kInt, bits, 4);
}

void Writer::int64(std::int64_t value) {
  const auto bits = static_cast<std::uint64_t>(value);
  fits_one_byte(value) ? fixed(code::kSmallLong, bits, 1) : fixed(code::kLong, bits, 8);
}

void Writer::float32(float value) {
  fixed(code::kFloat, std::bit_cast<std::uint32_t>(value), 4);
}

void Writer::float64(double value) {
  fixed(code::kDouble, std::bit_cast<std::uint64_t>(value), 8);
}

void Writer::uuid(std::string_view sixteen_bytes) {
  assert(sixteen_bytes.size() == 16);
  fixed(code::kUuid, 0, 0);
  out_.append(sixteen_bytes);
}

void Writer::symbols(std::span<const std::string_view> names) {
  const bool are_short =
      std::ranges::all_of(names, [](std::string_view name) { return name.size() <= UINT8_MAX; });
  const Mark mark = begin();
  amqp::Encoder to(out_);
  to.u8(are_short ? code::kSymbol8 : code::kSymbol32);
  for (const std::string_view name : names)
    are_short ? to.short_string(name) : to.long_string(name);
  count_ = static_cast<std::uint32_t>(names.size());
  end(mark, code::kArray8);
}

void Writer::value(const Value& value) {
  if (value.is_null()) return null();
  fixed(value.format_code(), value.data().size(), size_width(value.format_code()));
  out_.append(value.data());
}

// ---- described and compound values ----

void Writer::descriptor(std::uint64_t number) {
  out_.push_back(static_cast<char>(code::kDescribed));
  number <= UINT8_MAX ? append(code::kSmallUlong, number, 1) : append(code::kUlong, number, 8);
  is_described_ = true;
}

void Writer::descriptor(std::string_view name) {
  out_.push_back(static_cast<char>(code::kDescribed));
  symbol(name);
  --count_;
  is_described_ = true;
}

Writer::Mark Writer::begin() {
  count_item();
  const Mark mark{out_.size(), count_};
  count_ = 0;
  out_.append(kShortHead, '\0');
  return mark;
}

void Writer::end_fields(Mark mark) {
  out_.resize(out_.size() - nulls_at_end_);
  count_ -= nulls_at_end_;
  end_list(mark);
}

void Writer::end_list(Mark mark) {
  const bool is_empty = count_ == 0;
  end(mark, code::kList8);
  if (!is_empty) return;
  out_.resize(mark.at);
  out_.push_back(static_cast<char>(code::kList0));
}

void Writer::end(Mark mark, std::uint8_t short_code) {
  const std::size_t size = out_.size() - mark.at - kShortHead;
  if (size < UINT8_MAX && count_ <= UINT8_MAX) {
    out_[mark.at] = static_cast<char>(short_code);
    out_[mark.at + 1] = static_cast<char>(size + 1);
    out_[mark.at + 2] = static_cast<char>(count_);
  } else {
    out_.insert(mark.at, 6, '\0');
    out_[mark.at] = static_cast<char>(short_code + kLongForm);
    amqp::wire::store(amqp::wire::store(&out_[mark.at + 1], static_cast<std::uint32_t>(size + 4)),
                      count_);
  }
  count_ = mark.outer_count;
  nulls_at_end_ = 0;
}

}  // namespace amqp10
