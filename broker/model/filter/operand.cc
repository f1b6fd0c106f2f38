#include "broker/model/filter/operand.h"

#include <cmath>
#include <compare>

namespace coney::filtering {
namespace {

constexpr Number kTwoToThe64 = 0x1p64L;

bool satisfies(Comparison comparison, std::partial_ordering order) {
  switch (comparison) {
    case Comparison::kEqual:
      return std::is_eq(order);
    case Comparison::kUnequal:
      return std::is_neq(order);
    case Comparison::kLess:
      return std::is_lt(order);
    case Comparison::kAtMost:
      return std::is_lteq(order);
    case Comparison::kGreater:
      return std::is_gt(order);
    case Comparison::kAtLeast:
      return std::is_gteq(order);
  }
  return false;
}

template <typename T>
T sum_or_product(Arithmetic arithmetic, T left, T right) {
  if (arithmetic == Arithmetic::kMultiply) return left * right;
  return arithmetic == Arithmetic::kAdd ? left + right : left - right;
}

Operand remainder_of(Number left, Number right) {
  const auto magnitude = [](Number value) {
    return static_cast<std::uint64_t>(value < 0 ? -value : value);
  };
  if (right == 0) return {};
  const auto rest = static_cast<Number>(magnitude(left) % magnitude(right));
  return Operand::integer(left < 0 ? -rest : rest);
}

}  // namespace

Operand Operand::integer(Number value) {
  if (value <= -kTwoToThe64 || value >= kTwoToThe64) return floating(static_cast<double>(value));
  return {.number = value, .kind = Kind::kInteger};
}

Operand Operand::floating(double value) {
  return std::isfinite(value) ? Operand{.number = value, .kind = Kind::kFloat} : Operand{};
}

Operand Operand::text(std::optional<std::string_view> value) {
  return value ? Operand{.bytes = *value, .kind = Kind::kBytes} : Operand{};
}

Operand Operand::of(const amqp10::Value& value) {
  using amqp10::Type;
  if (value.type() >= Type::kUuid && value.type() <= Type::kSymbol) return text(value.data());
  if (const auto number = value.as_unsigned()) return integer(static_cast<Number>(*number));
  if (const auto number = value.as_integer()) return integer(static_cast<Number>(*number));
  if (const auto number = value.as_floating()) return floating(*number);
  if (const auto time = value.as_timestamp()) return integer(static_cast<Number>(*time));
  if (const auto truth = value.as_bool()) return boolean(*truth);
  if (value.type() != Type::kChar) return {};
  return integer(amqp::wire::load<std::uint32_t>(value.data().data()));
}

Operand logical_not(const Operand& operand) {
  return operand.kind == Operand::Kind::kBoolean ? Operand::boolean(operand.is(false)) : Operand{};
}

Operand logical_and(const Operand& left, const Operand& right) {
  if (left.is(false) || right.is(false)) return Operand::boolean(false);
  return left.is(true) && right.is(true) ? left : Operand{};
}

Operand logical_or(const Operand& left, const Operand& right) {
  if (left.is(true) || right.is(true)) return Operand::boolean(true);
  return left.is(false) && right.is(false) ? left : Operand{};
}

Operand compare(Comparison comparison, const Operand& left, const Operand& right, Dialect dialect) {
  if (left.is_unknown() || right.is_unknown()) return {};
  if (left.is_number() && right.is_number())
    return Operand::boolean(satisfies(comparison, left.number <=> right.number));
  if (left.kind != right.kind)
    return Operand::boolean(comparison == Comparison::kUnequal && dialect == Dialect::kAmqp);
  if (comparison == Comparison::kEqual || comparison == Comparison::kUnequal) {
    const bool are_equal = left.number == right.number && left.bytes == right.bytes;
    return Operand::boolean(are_equal == (comparison == Comparison::kEqual));
  }
  const bool has_order = left.kind == Operand::Kind::kBytes && dialect == Dialect::kAmqp;
  return Operand::boolean(has_order && satisfies(comparison, left.bytes <=> right.bytes));
}

Operand calculate(Arithmetic arithmetic, const Operand& left, const Operand& right) {
  if (!left.is_number() || !right.is_number()) return {};
  const bool are_integers = left.kind == Operand::Kind::kInteger && left.kind == right.kind;
  if (arithmetic == Arithmetic::kRemainder)
    return are_integers ? remainder_of(left.number, right.number) : Operand{};
  const auto first = static_cast<double>(left.number);
  const auto second = static_cast<double>(right.number);
  if (arithmetic == Arithmetic::kDivide)
    return second == 0 ? Operand{} : Operand::floating(first / second);
  return are_integers ? Operand::integer(sum_or_product(arithmetic, left.number, right.number))
                      : Operand::floating(sum_or_product(arithmetic, first, second));
}

}  // namespace coney::filtering
