#pragma once
// A condition on messages, as a program for a stack machine. Every kind of filter is compiled to
// one. It has no loops and runs without recursion. Pure; one object is used by one thread.

#include <cstdint>
#include <forward_list>
#include <string>
#include <string_view>
#include <vector>

#include "broker/model/filter/like_pattern.h"
#include "broker/model/filter/message_filter.h"
#include "broker/model/filter/message_operands.h"

namespace coney::filtering {

class Condition final : public MessageFilter {
 public:
  Condition() = default;
  Condition(const Condition&) = delete;
  Condition& operator=(const Condition&) = delete;

  // ---- building, in postfix order ----
  // These add an operand. The bytes of a literal are copied.
  void literal(Operand value);
  void field(Field field) { add(Operation::kField, field); }
  void application_property(std::string_view name);
  void has_application_property(std::string_view name);
  void now() { add(Operation::kNow); }
  // These replace the last operand.
  void logical_not() { add(Operation::kNot); }
  void is_null() { add(Operation::kIsNull); }
  void like(LikePattern pattern);
  // These replace the last two.
  void compare(Comparison comparison, Dialect dialect);
  void calculate(Arithmetic arithmetic) { add(Operation::kCalculate, arithmetic); }
  // This replaces a value and its two bounds, with the rules of Dialect::kJms.
  void between(bool is_negated) { add(is_negated ? Operation::kOutside : Operation::kBetween); }
  // This replaces a value and the `count` candidates behind it.
  void in(std::size_t count) { add(Operation::kIn, count); }
  // The right operand of AND and OR is added between a begin call and end_junction(). It is skipped
  // if the left one decides.
  [[nodiscard]] std::size_t begin_and() { return add(Operation::kSkipIfFalse); }
  [[nodiscard]] std::size_t begin_or() { return add(Operation::kSkipIfTrue); }
  void end_junction(std::size_t begin);
  // Takes the last operand. Unless it is true, the message does not match.
  void require() { add(Operation::kRequire); }

  // A message that would cost more than MessageOperands::kMostWork does not match.
  // REQUIRES: require() has taken every operand.
  bool matches(const Message& message, std::uint64_t now, std::uint64_t& work) override;

 private:
  enum class Operation : std::uint8_t {
    kLiteral,
    kField,
    kApplicationProperty,
    kHasApplicationProperty,
    kNow,
    kNot,
    kIsNull,
    kLike,
    kCompare,
    kCompareAsJms,
    kCalculate,
    kBetween,
    kOutside,
    kIn,
    kAnd,
    kOr,
    kSkipIfFalse,
    kSkipIfTrue,
    kRequire,
  };
  struct Instruction {
    Operation operation;
    std::uint32_t argument;
  };

  template <typename Argument = int>
  std::size_t add(Operation operation, Argument argument = 0) {
    program_.push_back({operation, static_cast<std::uint32_t>(argument)});
    return program_.size() - 1;
  }
  bool run();
  Operand evaluate(Instruction instruction);
  Operand pop();
  Operand compared(Comparison comparison, const Operand& left, const Operand& right,
                   Dialect dialect);
  Operand evaluate_binary(Instruction instruction);
  Operand evaluate_like(LikePattern& pattern);
  Operand evaluate_range(bool is_negated);
  Operand evaluate_in(std::size_t count);

  std::vector<Instruction> program_;
  std::vector<Operand> literals_;
  std::forward_list<std::string> literal_bytes_;
  std::vector<LikePattern> patterns_;
  MessageOperands message_;
  std::uint64_t now_ = 0;
  std::vector<Operand> stack_;
};

}  // namespace coney::filtering
