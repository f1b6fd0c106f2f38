#pragma once
// The values with which a filter computes, and its operators. Logic has three values: an operator
// gives "unknown" if an operand is missing or its result is not defined. Pure.

#include <cstdint>
#include <limits>
#include <optional>
#include <string_view>

#include "protocols/amqp10/value.h"

namespace coney::filtering {

// The two dialects of SQL: that of AMQP Filter Expressions 1.0 as RabbitMQ has it, and that of the
// message selectors of Jakarta Messaging 3.1 (section 3.8.1).
enum class Dialect : std::uint8_t { kAmqp, kJms };

// It holds every long, ulong and double exactly, so numbers of all types compare exactly.
using Number = long double;
static_assert(std::numeric_limits<Number>::digits >= 64);

struct Operand {
  enum class Kind : std::uint8_t { kUnknown, kBoolean, kInteger, kFloat, kBytes };

  static Operand boolean(bool value) {
    return {.number = value ? 1.0L : 0.0L, .kind = Kind::kBoolean};
  }
  // An integer beyond 64 bits becomes a float.
  static Operand integer(Number value);
  // Infinities and NaN are unknown.
  static Operand floating(double value);
  static Operand text(std::optional<std::string_view> value);
  // As in RabbitMQ, timestamps and characters are integers, and strings, symbols, binaries and
  // UUIDs are all bytes. Nulls, decimals and compound values are unknown.
  static Operand of(const amqp10::Value& value);

  bool is(bool truth) const { return kind == Kind::kBoolean && (number != 0) == truth; }
  bool is_number() const { return kind == Kind::kInteger || kind == Kind::kFloat; }
  bool is_unknown() const { return kind == Kind::kUnknown; }

  Number number = 0;
  std::string_view bytes{};
  Kind kind = Kind::kUnknown;
};

// An operand that is no boolean counts as unknown.
Operand logical_not(const Operand& operand);
Operand logical_and(const Operand& left, const Operand& right);
Operand logical_or(const Operand& left, const Operand& right);

enum class Comparison : std::uint8_t { kEqual, kUnequal, kLess, kAtMost, kGreater, kAtLeast };

// A comparison of unlike types is false, except that they are unequal in kAmqp. Booleans have no
// order, and bytes have one only in kAmqp.
Operand compare(Comparison comparison, const Operand& left, const Operand& right, Dialect dialect);

enum class Arithmetic : std::uint8_t { kAdd, kSubtract, kMultiply, kDivide, kRemainder };

// A quotient is always a float. Only integers have a remainder, which has the sign of `left`.
Operand calculate(Arithmetic arithmetic, const Operand& left, const Operand& right);

}  // namespace coney::filtering
