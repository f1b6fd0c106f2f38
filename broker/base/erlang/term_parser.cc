#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <optional>

#include "broker/base/erlang/term.h"

// Recursive descent over Erlang text. Every function leaves the position behind what it has
// read; the first fault ends the reading.

namespace coney::erlang {
namespace {

constexpr int kMaxDepth = 64;
constexpr int kMaxTerms = 100'000;

bool is_digit(char c) {
  return c >= '0' && c <= '9';
}
bool is_lower(char c) {
  return c >= 'a' && c <= 'z';
}
bool is_upper(char c) {
  return (c >= 'A' && c <= 'Z') || c == '_';
}
bool is_name(char c) {
  return is_lower(c) || is_upper(c) || is_digit(c) || c == '@';
}

char unescaped(char letter) {
  constexpr std::string_view kLetters = "bdefnrstv", kCharacters = "\b\177\033\f\n\r \t\v";
  const std::size_t found = kLetters.find(letter);
  return found == kLetters.npos ? letter : kCharacters[found];
}

class Parser {
 public:
  explicit Parser(std::string_view text) : text_(text) {}

  std::variant<std::vector<Term>, SyntaxFault> parse() {
    std::vector<Term> found;
    do {
      auto term = expression();
      if (!term) return fault_;
      found.push_back(std::move(*term));
    } while (take(","));
    take(".");
    skip_spaces();
    if (at_ != text_.size()) return SyntaxFault{at_, "unexpected text after the expression"};
    return found;
  }

 private:
  std::nullopt_t fault(std::string what) {
    fault_ = {at_, std::move(what)};
    return std::nullopt;
  }
  void skip_spaces() {
    while (true) {
      at_ = std::min(text_.find_first_not_of(" \t\r\n", at_), text_.size());
      if (next() != '%') return;
      at_ = std::min(text_.find('\n', at_), text_.size());
    }
  }
  bool sees(std::string_view token) {
    skip_spaces();
    return text_.substr(at_).starts_with(token);
  }
  bool take(std::string_view token) {
    if (!sees(token)) return false;
    at_ += token.size();
    return true;
  }
  // A keyword is followed by a space. So `case` stays an atom in lists and tuples.
  bool take_word(std::string_view keyword) {
    return take(std::string(keyword) + " ") || take(std::string(keyword) + "\n");
  }
  char next() const { return at_ < text_.size() ? text_[at_] : '\0'; }

  // A pattern may stand in front: {ok, Value} = call()
  std::optional<Term> expression() {
    auto left = sum();
    if (!left || sees("==") || sees("=:=") || !take("=")) return left;
    auto right = sum();
    if (!right) return right;
    Term match{.kind = Term::Kind::kMatch};
    match.elements = {std::move(*left), std::move(*right)};
    return match;
  }

  // Left to right; one kind of operator for all: a product binds no closer here, so it may not
  // stand beside a sum.
  std::optional<Term> sum() {
    const int outer_depth = depth_;
    if (++depth_ > kMaxDepth) return fault("the expression is nested too deeply");
    auto left = operand();
    while (left) {
      const std::string_view sign = sees("+")                  ? "+"
                                    : sees("-") && !sees("->") ? "-"
                                    : sees("*")                ? "*"
                                                               : "";
      if (sign.empty()) break;
      if (left->kind == Term::Kind::kSum && (left->text == "*") != (sign == "*")) {
        return fault("sums and products cannot be mixed in one expression");
      }
      if (++depth_ > kMaxDepth) return fault("the expression is nested too deeply");
      take(sign);
      auto right = operand();
      if (!right) return right;
      Term both{.kind = Term::Kind::kSum, .text = std::string(sign)};
      both.elements = {std::move(*left), std::move(*right)};
      left = std::move(both);
    }
    depth_ = outer_depth;
    return left;
  }

  std::optional<Term> operand() {
    skip_spaces();
    if (++terms_ > kMaxTerms) return fault("the text has too many terms");
    const std::size_t start = at_;
    auto term = unplaced_operand();
    if (term) term->position = start;
    return term;
  }

  std::optional<Term> unplaced_operand() {
    const char c = next();
    if (take("<<")) return binary_literal();
    if (take("#{")) return map_literal();
    if (c == '"') return strings(Term::Kind::kString);
    if (c == '\'') return name_or_call();
    if (take_word("case")) return case_expression();
    if (is_lower(c)) return name_or_call();
    if (is_upper(c)) return Term{.kind = Term::Kind::kVariable, .text = std::string(word())};
    if (is_digit(c) || c == '-') return number();
    if (take("[")) return sequence(Term::Kind::kList, "]");
    if (take("{")) return sequence(Term::Kind::kTuple, "}");
    return fault(c == '\0' ? "the expression ends too early" : "expected a term");
  }

  std::optional<Term> sequence(Term::Kind kind, std::string_view end) {
    Term term{.kind = kind};
    if (take(end)) return term;
    do {
      auto element = sum();
      if (!element) return element;
      term.elements.push_back(std::move(*element));
    } while (take(","));
    if (!take(end)) return fault(fmt::format("expected '{}' or ','", end));
    return term;
  }

  // A clause has no guard, and its body is one expression.
  std::optional<Term> case_expression() {
    auto subject = sum();
    if (!subject) return subject;
    if (!take_word("of")) return fault("expected 'of'");
    Term choice{.kind = Term::Kind::kCase};
    choice.elements.push_back(std::move(*subject));
    do {
      auto pattern = sum();
      if (!pattern) return pattern;
      if (!take("->")) return fault("expected '->'");
      auto body = sum();
      if (!body) return body;
      Term& clause = choice.elements.emplace_back(tuple({}));
      clause.elements.push_back(std::move(*pattern));
      clause.elements.push_back(std::move(*body));
    } while (take(";"));
    if (!take("end")) return fault("expected ';' or 'end'");
    return choice;
  }

  std::optional<Term> binary_literal() {
    if (take(">>")) return binary("");
    skip_spaces();
    if (next() != '"') return fault("only binaries of the form <<\"text\">> are supported");
    auto term = strings(Term::Kind::kBinary);
    if (term) take("/utf8");
    if (term && !take(">>")) return fault("expected '>>'");
    return term;
  }

  std::optional<Term> map_literal() {
    Term map{.kind = Term::Kind::kMap};
    if (take("}")) return map;
    do {
      auto key = sum();
      if (!key) return key;
      if (!take("=>")) return fault("expected '=>'");
      auto value = sum();
      if (!value) return value;
      Term& pair = map.elements.emplace_back(tuple({}));
      pair.position = key->position;
      pair.elements.push_back(std::move(*key));
      pair.elements.push_back(std::move(*value));
    } while (take(","));
    if (!take("}")) return fault("expected '}' or ','");
    return map;
  }

  // Adjacent string literals are one string.
  std::optional<Term> strings(Term::Kind kind) {
    auto term = quoted(kind);
    while (term && sees("\"")) {
      auto more = quoted(kind);
      if (!more) return more;
      term->text += more->text;
    }
    return term;
  }

  // Up to the same quote.
  std::optional<Term> quoted(Term::Kind kind) {
    const char quote = text_[at_++];
    Term term{.kind = kind};
    for (; at_ < text_.size(); ++at_) {
      char c = text_[at_];
      if (c == quote) {
        ++at_;
        return term;
      }
      if (c == '\\' && ++at_ < text_.size()) {
        c = text_[at_];
        if (is_digit(c) || c == 'x' || c == '^') return fault("numeric escapes are not supported");
        c = unescaped(c);
      }
      term.text += c;
    }
    return fault("a quote is not closed");
  }

  std::optional<Term> atom_literal() {
    if (next() == '\'') return quoted(Term::Kind::kAtom);
    if (!is_lower(next())) return fault("expected a name");
    return atom(word());
  }

  std::string_view word() {
    const std::size_t start = at_;
    while (is_name(next())) ++at_;
    return text_.substr(start, at_ - start);
  }

  // name, name(...), module:name(...)
  std::optional<Term> name_or_call() {
    auto name = atom_literal();
    if (!name) return name;
    std::string module;
    if (take(":")) {
      module = name->text;
      skip_spaces();
      name = atom_literal();
      if (!name) return name;
      if (!sees("(")) return fault("expected '('");
    }
    if (!take("(")) return name;
    auto call = sequence(Term::Kind::kCall, ")");
    if (!call) return call;
    call->module = std::move(module);
    call->text = std::move(name->text);
    return call;
  }

  std::optional<Term> number() {
    std::size_t end = at_ + 1;
    while (end < text_.size() && (is_digit(text_[end]) || text_[end] == '_')) ++end;
    bool real = false;
    if (end + 1 < text_.size() && text_[end] == '.' && is_digit(text_[end + 1])) {
      real = true;
      double ignored = 0;  // The number may have an exponent.
      const char* const last = text_.data() + text_.size();
      end = static_cast<std::size_t>(std::from_chars(text_.data() + end, last, ignored).ptr -
                                     text_.data());
    }
    Term term{.kind = real ? Term::Kind::kFloat : Term::Kind::kInteger};
    std::string digits(text_.substr(at_, end - at_));
    std::erase(digits, '_');
    const char* const from = digits.data();
    const char* const to = from + digits.size();
    const auto result =
        real ? std::from_chars(from, to, term.real) : std::from_chars(from, to, term.integer);
    if (result.ec != std::errc() || result.ptr != to) return fault("invalid number");
    at_ = end;
    return term;
  }

  const std::string_view text_;
  std::size_t at_ = 0;
  int depth_ = 0, terms_ = 0;
  SyntaxFault fault_;
};

}  // namespace

std::variant<std::vector<Term>, SyntaxFault> parse_expressions(std::string_view text) {
  return Parser(text).parse();
}

}  // namespace coney::erlang
