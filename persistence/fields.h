#pragma once
// The encoding of values that nodes send to each other, and of some records on disk. Fields follow
// each other without names. Numbers are varints. A text or a list starts with its length, an
// optional with a flag, and a variant with its index. Pure.
//
// Any other class lists its fields, for writing and reading alike, in a function
// `visit_parts(fields, value)` that argument-dependent lookup finds. New fields and new
// alternatives come last.

#include <cstring>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "amqp/table.h"
#include "persistence/encoding.h"

namespace coney {

// `Self` derives from this class and stores the bytes, with number(std::uint64_t) for a varint and
// append(std::string_view). It may add overloads for types whose encoding depends on its state.
template <typename Self>
class BasicFieldWriter {
 public:
  // Lets one visit_parts() serve both directions; see BasicFieldReader.
  static bool at_end() { return false; }

  template <typename T>
  requires std::is_integral_v<T> || std::is_enum_v<T>
  void operator()(T number) { self().number(static_cast<std::uint64_t>(number)); }
  void operator()(double value) {
    self().append({reinterpret_cast<const char*>(&value), sizeof value});
  }
  void operator()(const std::string& text) {
    self().number(text.size());
    self().append(text);
  }
  void operator()(const amqp::Table& table) {
    std::string encoded;
    amqp::encode_table(encoded, table);
    (*this)(encoded.substr(4));
  }
  template <typename T>
  void operator()(const std::vector<T>& list) {
    self().number(list.size());
    for (const T& each : list) self()(each);
  }
  template <typename T>
  void operator()(const std::optional<T>& value) {
    (*this)(value.has_value());
    if (value) self()(*value);
  }
  template <typename... T>
  void operator()(const std::variant<T...>& one) {
    self().number(one.index());
    std::visit(self(), one);
  }
  template <typename T>
  requires std::is_class_v<T>
  void operator()(const T& value) { visit_parts(self(), value); }

 private:
  Self& self() { return static_cast<Self&>(*this); }
};

// Reads what BasicFieldWriter has written. A field that lies behind the end of the bytes keeps its
// value, because an older version has not written it. After malformed bytes, ok() stays false.
template <typename Self>
class BasicFieldReader {
 public:
  // The bytes must outlive the reader, and the views that take() returns.
  explicit BasicFieldReader(std::string_view bytes) : from_(bytes) {}

  bool ok() const { return from_.ok(); }
  std::size_t left() const { return from_.left(); }
  bool at_end() const { return from_.left() == 0; }
  std::string_view take(std::uint64_t size) { return from_.bytes(size); }
  // Takes a length, and that many bytes.
  std::string_view take_sized() { return take(at_end() ? 0 : from_.varint()); }
  void fail() { from_.fail(); }

  template <typename T>
  requires std::is_integral_v<T> || std::is_enum_v<T>
  void operator()(T& number) {
    if (!at_end()) number = static_cast<T>(from_.varint());
  }
  void operator()(bool& value) {
    if (!at_end()) value = from_.byte() != 0;
  }
  void operator()(double& value) {
    const std::string_view bytes = at_end() ? "" : take(sizeof value);
    if (bytes.size() == sizeof value) std::memcpy(&value, bytes.data(), sizeof value);
  }
  void operator()(std::string& text) {
    if (!at_end()) text = take_sized();
  }
  void operator()(amqp::Table& table) {
    std::string encoded;
    (*this)(encoded);
    auto decoded = amqp::decode_table(encoded);
    if (!decoded) return fail();
    table = std::move(*decoded);
  }
  template <typename T>
  void operator()(std::vector<T>& list) {
    std::uint64_t count = 0;
    (*this)(count);
    if (count > left()) return fail();
    list.resize(count);
    for (T& each : list) self()(each);
  }
  template <typename T>
  void operator()(std::optional<T>& value) {
    bool is_there = false;
    (*this)(is_there);
    if (is_there) self()(value.emplace());
  }
  // Decodes in place, because messages are frequent and a variant of all their kinds is large.
  template <typename... T>
  void operator()(std::variant<T...>& one) {
    using Variant = std::variant<T...>;
    static constexpr void (*kRead[])(Self&, Variant&) = {read_alternative<T, Variant>...};
    std::uint64_t index = 0;
    (*this)(index);
    index < sizeof...(T) ? kRead[index](self(), one) : fail();
  }
  template <typename T>
  requires std::is_class_v<T>
  void operator()(T& value) { visit_parts(self(), value); }

 private:
  Self& self() { return static_cast<Self&>(*this); }
  template <typename T, typename Variant>
  static void read_alternative(Self& from, Variant& into) {
    from(into.template emplace<T>());
  }

  encoding::Cursor from_;
};

// Appends to a string.
class FieldWriter : public BasicFieldWriter<FieldWriter> {
 public:
  explicit FieldWriter(std::string& to) : to_(to) {}

  void number(std::uint64_t value) {
    char bytes[encoding::kMaxVarint];
    to_.append(bytes, encoding::store_varint(bytes, value));
  }
  // Writes the bytes without a length.
  void append(std::string_view bytes) { to_.append(bytes); }

 private:
  std::string& to_;
};

class FieldReader : public BasicFieldReader<FieldReader> {
 public:
  explicit FieldReader(std::string_view bytes) : BasicFieldReader(bytes) {}
};

}  // namespace coney
