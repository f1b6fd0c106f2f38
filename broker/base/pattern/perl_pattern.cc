#define PCRE2_CODE_UNIT_WIDTH 8
#include "broker/base/pattern/perl_pattern.h"

#include <pcre2.h>

#include <algorithm>
#include <array>
#include <new>

namespace coney {
namespace {

constexpr std::uint32_t kMaxDepth = 10'000;
constexpr std::uint32_t kMaxHeap = 4 << 10;  // KiB

std::uint32_t options_of(const PatternRules& rules) {
  // $ is the end of the text, as for RE2, and not before a line feed that ends it, too.
  std::uint32_t options = PCRE2_DOLLAR_ENDONLY | PCRE2_NEVER_BACKSLASH_C;
  if (rules.utf8) options |= PCRE2_UTF | PCRE2_MATCH_INVALID_UTF;
  if (rules.ignore_case) options |= PCRE2_CASELESS;
  if (rules.dot_is_any) options |= PCRE2_DOTALL;
  if (rules.whole) options |= PCRE2_ANCHORED | PCRE2_ENDANCHORED;
  return options;
}

std::string message_of(int error) {
  std::array<unsigned char, 256> text{};
  pcre2_get_error_message(error, text.data(), text.size());
  return reinterpret_cast<const char*>(text.data());
}

// What a thread matches with; its memory is kept for the next text.
class Workspace {
 public:
  Workspace()
      : data_(pcre2_match_data_create(1, nullptr)), context_(pcre2_match_context_create(nullptr)) {
    if (!data_ || !context_) throw std::bad_alloc();
    pcre2_set_depth_limit(context_, kMaxDepth);
    pcre2_set_heap_limit(context_, kMaxHeap);
  }
  ~Workspace() {
    pcre2_match_context_free(context_);
    pcre2_match_data_free(data_);
  }
  Workspace(const Workspace&) = delete;
  Workspace& operator=(const Workspace&) = delete;

  bool matches(const pcre2_code* code, std::string_view text, std::uint32_t steps) {
    pcre2_set_match_limit(context_, steps);
    const auto* subject = reinterpret_cast<PCRE2_SPTR>(text.data());
    return pcre2_match(code, subject, text.size(), 0, 0, data_, context_) >= 0;
  }

 private:
  pcre2_match_data* data_;
  pcre2_match_context* context_;
};

}  // namespace

PerlPattern::Result PerlPattern::compile(std::string_view expression, const PatternRules& rules) {
  int error = 0;
  std::size_t position = 0;
  pcre2_code* code =
      pcre2_compile(reinterpret_cast<PCRE2_SPTR>(expression.data()), expression.size(),
                    options_of(rules), &error, &position, nullptr);
  if (!code) return PatternFault{message_of(error), position};
  return std::make_shared<const PerlPattern>(code);
}

PerlPattern::PerlPattern(pcre2_real_code_8* code) : code_(code) {
  std::uint32_t options = 0;
  pcre2_pattern_info(code_, PCRE2_INFO_ALLOPTIONS, &options);
  anchored_ = (options & PCRE2_ANCHORED) != 0;
}

PerlPattern::~PerlPattern() {
  pcre2_code_free(code_);
}

// PCRE2 counts the steps anew from each place of the text where the expression may begin.
bool PerlPattern::matches(std::string_view text) const {
  thread_local Workspace workspace;
  const std::size_t beginnings = anchored_ ? 1 : text.size() + 1;
  const std::size_t steps = std::max<std::size_t>(Pattern::kMaxSteps / beginnings, 1);
  return workspace.matches(code_, text, static_cast<std::uint32_t>(steps));
}

}  // namespace coney
