#pragma once
// Decodes and encodes the composite types of AMQP 1.0. Each is a plain struct with a kDescriptor
// and a function fields(), which passes its members to a visitor in their order on the wire. A
// member keeps its default if the field is null. Decoded views point into the given bytes. Pure.

#include <concepts>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "protocols/amqp10/value.h"
#include "protocols/amqp10/writer.h"

namespace amqp10 {

// A field of several symbols, which may also be a single symbol on the wire.
using Symbols = std::vector<std::string_view>;

template <typename T>
concept Composite = requires {
  T::kDescriptor;
};

// Returns false if `list` is no well-formed list, a mandatory field is null, or a field has the
// wrong type.
template <Composite T>
bool decode_fields(const Value& list, T& into);
template <Composite T>
void encode(Writer& to, const T& composite);

// Also returns nullopt if the value has another descriptor.
template <Composite T>
std::optional<T> decode(const Value& described) {
  std::optional<T> result(std::in_place);
  if (!described.is_described_as(T::kDescriptor) || !decode_fields(described.described(), *result))
    result.reset();
  return result;
}

// For a member of the type Value; see Value::of().
template <Composite T>
std::string encoded(const T& composite) {
  std::string out;
  Writer to(out);
  encode(to, composite);
  return out;
}

namespace detail {

class FieldReader {
 public:
  explicit FieldReader(const Value& list) : items_(list) {}
  // Fields that a later version of the protocol may add only have to be well-formed.
  bool finish() {
    while (ok_ && items_.left() != 0) ok_ = items_.next().is_well_formed();
    return ok_ && items_.is_complete();
  }

  FieldReader& mandatory() {
    is_mandatory_ = true;
    return *this;
  }
  template <typename Member>
  void operator()(Member& member) {
    if (const Value value = next(); !value.is_null()) read(value, member);
  }
  void string(auto& member) { bytes(member, Type::kString); }
  void symbol(auto& member) { bytes(member, Type::kSymbol); }
  void binary(auto& member) { bytes(member, Type::kBinary); }

 private:
  Value next() {
    const Value value = items_.next();
    if (std::exchange(is_mandatory_, false) && value.is_null()) ok_ = false;
    return value;
  }
  // Some clients send a string where a symbol belongs, or the other way round.
  void bytes(auto& member, Type type) {
    const Value value = next();
    if (value.is_null()) return;
    if (type == Type::kBinary ? value.type() != type : !value.as_text()) ok_ = false;
    member = value.data();
  }

  template <typename T>
  void read(const Value& value, std::optional<T>& member) {
    read(value, member.emplace());
  }
  template <std::unsigned_integral T>
  void read(const Value& value, T& member) {
    const std::optional<std::uint64_t> number = value.as_unsigned();
    if (!number || *number > std::numeric_limits<T>::max()) ok_ = false;
    member = static_cast<T>(number.value_or(0));
  }
  void read(const Value& value, bool& member) {
    if (value.type() != Type::kBoolean) ok_ = false;
    member = value.as_bool().value_or(false);
  }
  void read(const Value& value, Value& member) {
    if (!value.is_well_formed()) ok_ = false;
    member = value;
  }
  void read(const Value& value, Symbols& member) {
    if (value.as_text()) return member.push_back(value.data());
    if ((value.type() != Type::kArray && value.type() != Type::kList) || !value.is_well_formed())
      ok_ = false;
    for (Items all = value.items(); ok_ && all.left() != 0;) {
      const Value each = all.next();
      if (!each.as_text()) ok_ = false;
      member.push_back(each.data());
    }
  }
  template <Composite T>
  void read(const Value& value, T& member) {
    if (!value.is_described_as(T::kDescriptor) || !decode_fields(value.described(), member))
      ok_ = false;
  }

  Items items_;
  bool ok_ = true;
  bool is_mandatory_ = false;
};

class FieldWriter {
 public:
  explicit FieldWriter(Writer& to) : to_(to) {}

  FieldWriter& mandatory() { return *this; }
  template <typename T>
  void operator()(const std::optional<T>& member) {
    member ? (*this)(*member) : to_.null();
  }
  void operator()(bool member) { to_.boolean(member); }
  void operator()(std::uint8_t member) { to_.uint8(member); }
  void operator()(std::uint16_t member) { to_.uint16(member); }
  void operator()(std::uint32_t member) { to_.uint32(member); }
  void operator()(std::uint64_t member) { to_.uint64(member); }
  void operator()(const Value& member) { to_.value(member); }
  void operator()(const Symbols& member) { member.empty() ? to_.null() : to_.symbols(member); }
  template <Composite T>
  void operator()(const T& member) {
    encode(to_, member);
  }
  void string(std::optional<std::string_view> member) { member ? to_.string(*member) : to_.null(); }
  void symbol(std::optional<std::string_view> member) { member ? to_.symbol(*member) : to_.null(); }
  void binary(std::optional<std::string_view> member) { member ? to_.binary(*member) : to_.null(); }

 private:
  Writer& to_;
};

}  // namespace detail

template <Composite T>
[[gnu::flatten]] bool decode_fields(const Value& list, T& into) {
  if (list.type() != Type::kList) return false;
  detail::FieldReader reader(list);
  T::fields(into, reader);
  return reader.finish();
}

template <Composite T>
void encode(Writer& to, const T& composite) {
  to.descriptor(T::kDescriptor.number);
  const Writer::Mark mark = to.begin();
  detail::FieldWriter writer(to);
  T::fields(composite, writer);
  to.end_fields(mark);
}

}  // namespace amqp10
