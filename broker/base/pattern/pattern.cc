#include "broker/base/pattern/pattern.h"

#include <re2/re2.h>

#include <stdexcept>
#include <utility>

#include "broker/base/pattern/perl_pattern.h"

namespace coney {
namespace {

re2::StringPiece piece(std::string_view text) {
  return {text.data(), text.size()};
}

re2::RE2::Options linear_options(const PatternRules& rules) {
  re2::RE2::Options options(rules.utf8 ? re2::RE2::DefaultOptions : re2::RE2::Latin1);
  options.set_log_errors(false);
  options.set_never_capture(true);
  options.set_case_sensitive(!rules.ignore_case);
  options.set_dot_nl(rules.dot_is_any);
  options.set_max_mem(rules.memory);
  return options;
}

}  // namespace

void throw_exception_from_error(const PatternFault& fault, const boost::source_location&) {
  throw std::logic_error("pattern fault taken for a value: " + fault.message);
}

boost::system::result<Pattern, PatternFault> Pattern::compile(std::string_view expression,
                                                              const PatternRules& rules) {
  if (expression.size() > kMaxLength) {
    return PatternFault{"longer than " + std::to_string(kMaxLength) + " bytes", kMaxLength};
  }
  Pattern pattern;
  pattern.whole_ = rules.whole;
  auto linear = std::make_shared<const re2::RE2>(piece(expression), linear_options(rules));
  if (linear->ok()) {
    pattern.linear_ = std::move(linear);
    return pattern;
  }
  if (linear->error_code() == re2::RE2::ErrorPatternTooLarge) {
    return PatternFault{linear->error(), expression.size()};
  }
  auto perl = PerlPattern::compile(expression, rules);
  if (!perl) return perl.error();
  pattern.perl_ = std::move(*perl);
  return pattern;
}

bool Pattern::matches(std::string_view text) const {
  if (perl_) return perl_->matches(text);
  if (!linear_) return false;
  return whole_ ? re2::RE2::FullMatch(piece(text), *linear_)
                : re2::RE2::PartialMatch(piece(text), *linear_);
}

std::string quoted_for_pattern(std::string_view text) {
  return re2::RE2::QuoteMeta(piece(text));
}

}  // namespace coney
