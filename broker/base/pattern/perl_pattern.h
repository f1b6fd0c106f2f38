#pragma once
// A regular expression of Perl's syntax on PCRE2, which tries one way after the other: its steps,
// depth and memory are limited. For Pattern, when RE2 does not know the syntax. Immutable, any
// thread may match.

#include <boost/system/result.hpp>
#include <cstdint>
#include <memory>
#include <string_view>

#include "broker/base/pattern/pattern.h"

struct pcre2_real_code_8;

namespace coney {

class PerlPattern {
 public:
  using Result = boost::system::result<std::shared_ptr<const PerlPattern>, PatternFault>;
  static Result compile(std::string_view expression, const PatternRules& rules);

  explicit PerlPattern(pcre2_real_code_8* code);
  ~PerlPattern();
  PerlPattern(const PerlPattern&) = delete;
  PerlPattern& operator=(const PerlPattern&) = delete;

  // False also where a limit is reached.
  bool matches(std::string_view text) const;

 private:
  pcre2_real_code_8* const code_;
  bool anchored_;  // tried at the beginning of the text only
};

}  // namespace coney
