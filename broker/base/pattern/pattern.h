#pragma once
// A regular expression that a user wrote: of a policy, a permission, a binding, a filter. RE2 runs
// what it knows, in time linear in the text. What it lacks of Perl's syntax (look-around,
// back-references, atomic groups), which RabbitMQ takes, runs on PCRE2 within kMaxSteps: a text
// that needs more does not match. Immutable; copies share the compiled expression, any thread may
// match.

#include <boost/assert/source_location.hpp>
#include <boost/system/result.hpp>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

namespace re2 {
class RE2;
}

namespace coney {

class PerlPattern;

struct PatternFault {
  std::string message;  // as RabbitMQ has it: "missing closing parenthesis"
  std::size_t position = 0;
};

// boost::system::result asks for this when value() is called on a fault: a programming error.
[[noreturn]] void throw_exception_from_error(const PatternFault& fault,
                                             const boost::source_location&);

struct PatternRules {
  bool utf8 = false;  // characters are those of UTF-8; else each byte is one
  bool ignore_case = false;
  bool dot_is_any = false;        // the line feed, too
  bool whole = false;             // all of the text has to match; else it is searched
  std::int64_t memory = 1 << 20;  // for program and automaton; ordinary expressions need a few KiB
};

class Pattern {
 public:
  static constexpr std::size_t kMaxLength = 4096;      // bytes of an expression
  static constexpr std::uint32_t kMaxSteps = 250'000;  // some milliseconds

  // Matches nothing.
  Pattern() = default;
  static boost::system::result<Pattern, PatternFault> compile(std::string_view expression,
                                                              const PatternRules& rules = {});

  bool matches(std::string_view text) const;
  // Does it take time linear in the text, however long that is?
  bool is_linear() const { return !perl_; }

 private:
  std::shared_ptr<const re2::RE2> linear_;
  std::shared_ptr<const PerlPattern> perl_;
  bool whole_ = false;
};

// The expression that matches this text alone.
std::string quoted_for_pattern(std::string_view text);

}  // namespace coney
