#include "broker/base/erlang/term.h"

namespace coney::erlang {
namespace {

// The tags are those of "External Term Format" in the manual of Erlang's runtime.
class ExternalReader {
 public:
  explicit ExternalReader(std::string_view bytes) : left_(bytes) {}

  std::optional<Term> read() {
    constexpr unsigned kVersion = 131;
    is_sound_ = number(1) == kVersion;
    Term whole = term(0);
    return is_sound_ && left_.empty() ? std::optional(std::move(whole)) : std::nullopt;
  }

 private:
  static constexpr int kDeepest = 32, kMostTerms = 10'000;

  std::string_view take(std::size_t size) {
    is_sound_ &= size <= left_.size();
    const std::string_view taken = left_.substr(0, size);
    left_.remove_prefix(taken.size());
    return taken;
  }

  std::uint32_t number(std::size_t size) {
    std::uint32_t value = 0;
    for (const char byte : take(size)) value = value << 8 | static_cast<unsigned char>(byte);
    return value;
  }

  Term sequence(Term::Kind kind, std::uint32_t count, int depth) {
    Term whole{.kind = kind};
    is_sound_ &= depth < kDeepest;
    while (is_sound_ && count-- != 0) {
      whole.elements.push_back(kind == Term::Kind::kMap ? sequence(Term::Kind::kTuple, 2, depth)
                                                        : term(depth + 1));
    }
    if (kind == Term::Kind::kList && number(1) != 'j') is_sound_ = false;
    return whole;
  }

  Term term(int depth) {
    is_sound_ &= ++terms_ <= kMostTerms;
    switch (number(1)) {
      case 'a':
        return integer(number(1));
      case 'b':
        return integer(static_cast<std::int32_t>(number(4)));
      case 'd':
      case 'v':
        return atom(take(number(2)));
      case 's':
      case 'w':
        return atom(take(number(1)));
      case 'k':
        return {.kind = Term::Kind::kString, .text = std::string(take(number(2)))};
      case 'm':
        return binary(take(number(4)));
      case 'j':
        return list({});
      case 'h':
        return sequence(Term::Kind::kTuple, number(1), depth);
      case 'l':
        return sequence(Term::Kind::kList, number(4), depth);
      case 't':
        return sequence(Term::Kind::kMap, number(4), depth);
      default:
        is_sound_ = false;
        return {};
    }
  }

  std::string_view left_;
  int terms_ = 0;
  bool is_sound_ = true;
};

}  // namespace

std::optional<Term> decode_external(std::string_view bytes) {
  return ExternalReader(bytes).read();
}

}  // namespace coney::erlang
