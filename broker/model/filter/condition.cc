#include "broker/model/filter/condition.h"

#include <algorithm>
#include <cassert>
#include <utility>

namespace coney::filtering {

// ---- building ----

void Condition::literal(Operand value) {
  if (!value.bytes.empty()) value.bytes = literal_bytes_.emplace_front(value.bytes);
  add(Operation::kLiteral, literals_.size());
  literals_.push_back(value);
}

void Condition::application_property(std::string_view name) {
  add(Operation::kApplicationProperty, message_.add_name(name));
}

void Condition::has_application_property(std::string_view name) {
  add(Operation::kHasApplicationProperty, message_.add_name(name));
}

void Condition::like(LikePattern pattern) {
  add(Operation::kLike, patterns_.size());
  patterns_.push_back(std::move(pattern));
}

void Condition::compare(Comparison comparison, Dialect dialect) {
  add(dialect == Dialect::kJms ? Operation::kCompareAsJms : Operation::kCompare, comparison);
}

void Condition::end_junction(std::size_t begin) {
  const bool is_and = program_[begin].operation == Operation::kSkipIfFalse;
  const std::size_t end = add(is_and ? Operation::kAnd : Operation::kOr);
  program_[begin].argument = static_cast<std::uint32_t>(end - begin);
}

// ---- running ----

bool Condition::matches(const Message& message, std::uint64_t now, std::uint64_t& work) {
  message_.take(message);
  now_ = now;
  stack_.clear();
  const bool holds = run();
  work += message_.work();
  return holds;
}

bool Condition::run() {
  constexpr std::uint64_t kWorkOfInstruction = 30;
  for (std::size_t at = 0; at != program_.size(); ++at) {
    if (!message_.spend(kWorkOfInstruction)) return false;
    const Instruction instruction = program_[at];
    const Operation operation = instruction.operation;
    if (operation == Operation::kRequire) {
      if (!pop().is(true)) return false;
    } else if (operation == Operation::kSkipIfFalse || operation == Operation::kSkipIfTrue) {
      if (stack_.back().is(operation == Operation::kSkipIfTrue)) at += instruction.argument;
    } else {
      stack_.push_back(evaluate(instruction));
    }
  }
  assert(stack_.empty());
  return true;
}

Operand Condition::pop() {
  assert(!stack_.empty());
  const Operand last = stack_.back();
  stack_.pop_back();
  return last;
}

Operand Condition::evaluate(Instruction instruction) {
  const std::uint32_t argument = instruction.argument;
  switch (instruction.operation) {
    case Operation::kLiteral:
      return literals_[argument];
    case Operation::kField:
      return message_.field(static_cast<Field>(argument));
    case Operation::kApplicationProperty:
      return message_.application_property(argument).value_or(Operand{});
    case Operation::kHasApplicationProperty:
      return Operand::boolean(message_.application_property(argument).has_value());
    case Operation::kNow:
      return Operand::integer(static_cast<Number>(now_));
    case Operation::kNot:
      return filtering::logical_not(pop());
    case Operation::kIsNull:
      return Operand::boolean(pop().is_unknown());
    case Operation::kLike:
      return evaluate_like(patterns_[argument]);
    case Operation::kBetween:
    case Operation::kOutside:
      return evaluate_range(instruction.operation == Operation::kOutside);
    case Operation::kIn:
      return evaluate_in(argument);
    default:
      return evaluate_binary(instruction);
  }
}

Operand Condition::evaluate_binary(Instruction instruction) {
  const Operand right = pop();
  const Operand left = pop();
  const Operation operation = instruction.operation;
  if (operation == Operation::kAnd) return logical_and(left, right);
  if (operation == Operation::kOr) return logical_or(left, right);
  if (operation == Operation::kCalculate)
    return filtering::calculate(static_cast<Arithmetic>(instruction.argument), left, right);
  return compared(static_cast<Comparison>(instruction.argument), left, right,
                  operation == Operation::kCompareAsJms ? Dialect::kJms : Dialect::kAmqp);
}

Operand Condition::compared(Comparison comparison, const Operand& left, const Operand& right,
                            Dialect dialect) {
  if (!message_.spend(std::min(left.bytes.size(), right.bytes.size()) / 8)) return {};
  return filtering::compare(comparison, left, right, dialect);
}

Operand Condition::evaluate_like(LikePattern& pattern) {
  const Operand text = pop();
  if (text.kind != Operand::Kind::kBytes || !message_.spend(pattern.cost(text.bytes.size())))
    return {};
  const std::optional<bool> is_like = pattern.matches(text.bytes);
  return is_like ? Operand::boolean(*is_like) : Operand{};
}

Operand Condition::evaluate_range(bool is_negated) {
  const Operand high = pop();
  const Operand low = pop();
  const Operand value = pop();
  const auto is = [&](Comparison comparison, const Operand& bound) {
    return compared(comparison, value, bound, Dialect::kJms);
  };
  return is_negated ? logical_or(is(Comparison::kLess, low), is(Comparison::kGreater, high))
                    : logical_and(is(Comparison::kAtLeast, low), is(Comparison::kAtMost, high));
}

// As in RabbitMQ, an unknown candidate does not make the result unknown.
Operand Condition::evaluate_in(std::size_t count) {
  assert(stack_.size() > count);
  const Operand value = stack_[stack_.size() - count - 1];
  bool is_found = false;
  for (; count != 0; --count) {
    const Operand candidate = pop();
    is_found = is_found || compared(Comparison::kEqual, value, candidate, Dialect::kAmqp).is(true);
  }
  return pop().is_unknown() ? Operand{} : Operand::boolean(is_found);
}

}  // namespace coney::filtering
