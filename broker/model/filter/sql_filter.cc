#include "broker/model/filter/sql_filter.h"

#include <array>
#include <utility>
#include <vector>

#include "broker/model/filter/sql_tokens.h"

namespace coney::filtering {
namespace {

// The type of an expression, as far as it is known without a message.
enum class Yields : std::uint8_t { kAnything, kBoolean, kNumber, kBytes };

// Each rule of the grammar adds one operand to the condition. After the first problem the parser
// sees only the end, so all rules return.
class SqlParser {
 public:
  SqlParser(const std::vector<SqlToken>& tokens, Dialect dialect, Condition& out)
      : tokens_(tokens), dialect_(dialect), out_(out) {}

  std::optional<std::string> parse() {
    demand(Yields::kBoolean, condition());
    if (peek().kind != Kind::kEnd) fail("an unexpected token");
    out_.require();
    return problem_;
  }

 private:
  using Kind = SqlToken::Kind;
  using Rule = Yields (SqlParser::*)();

  // ---- tokens and problems ----

  const SqlToken& peek(std::size_t ahead = 0) const {
    return tokens_[std::min(at_ + ahead, tokens_.size() - 1)];
  }
  bool sees(std::string_view symbol, std::size_t ahead = 0) const {
    return peek(ahead).kind == Kind::kSymbol && peek(ahead).text == symbol;
  }
  bool take(std::string_view symbol) {
    const bool is_next = sees(symbol);
    if (is_next) ++at_;
    return is_next;
  }
  void expect(std::string_view symbol) {
    if (!take(symbol)) fail(std::string("no ").append(symbol));
  }
  std::string_view expect_string() {
    if (peek().kind == Kind::kString) return tokens_[at_++].text;
    fail("no string");
    return {};
  }
  Yields fail(std::string_view problem) {
    if (!problem_) problem_ = problem_at(problem, peek().offset);
    at_ = tokens_.size();
    return Yields::kAnything;
  }
  void demand(Yields wanted, Yields given) {
    if (dialect_ == Dialect::kJms && given != wanted && given != Yields::kAnything)
      fail("an operand of the wrong type");
  }
  Yields nested(Rule rule) {
    if (depth_ == kMostSqlDepth) return fail("too deep a nesting");
    ++depth_;
    const Yields yields = (this->*rule)();
    --depth_;
    return yields;
  }

  // ---- logic ----

  Yields condition() { return junctions("OR", &SqlParser::conjunction); }
  Yields conjunction() { return junctions("AND", &SqlParser::negation); }

  Yields junctions(std::string_view word, Rule operand) {
    Yields yields = (this->*operand)();
    while (take(word)) {
      demand(Yields::kBoolean, yields);
      const std::size_t begin = word == "AND" ? out_.begin_and() : out_.begin_or();
      demand(Yields::kBoolean, (this->*operand)());
      out_.end_junction(begin);
      yields = Yields::kBoolean;
    }
    return yields;
  }

  Yields negation() {
    if (!take("NOT")) return predicate();
    demand(Yields::kBoolean, nested(&SqlParser::negation));
    out_.logical_not();
    return Yields::kBoolean;
  }

  // ---- predicates ----

  Yields predicate() {
    const bool is_name = peek().kind == Kind::kField || peek().kind == Kind::kApplicationProperty;
    if (is_name && sees("IS", 1)) return null_test();
    const Yields left = sum();
    if (const auto comparison = take_comparison()) return comparison_with(left, *comparison);
    const bool is_negated = take("NOT");
    if (take("BETWEEN")) return range_test(left, is_negated);
    if (take("LIKE")) {
      like_test(left);
    } else if (take("IN")) {
      list_test();
    } else {
      return is_negated ? fail("an unexpected token") : left;
    }
    if (is_negated) out_.logical_not();
    return Yields::kBoolean;
  }

  std::optional<Comparison> take_comparison() {
    static constexpr std::array kSigns{"=", "<>", "<", "<=", ">", ">="};  // As in Comparison.
    for (std::size_t index = 0; index != kSigns.size(); ++index) {
      if (take(kSigns[index])) return static_cast<Comparison>(index);
    }
    return std::nullopt;
  }

  Yields comparison_with(Yields left, Comparison comparison) {
    const Yields right = sum();
    if (comparison != Comparison::kEqual && comparison != Comparison::kUnequal) {
      demand(Yields::kNumber, left);
      demand(Yields::kNumber, right);
    }
    out_.compare(comparison, dialect_);
    return Yields::kBoolean;
  }

  Yields null_test() {
    primary();
    expect("IS");
    out_.is_null();
    if (take("NOT")) out_.logical_not();
    expect("NULL");
    return Yields::kBoolean;
  }

  Yields range_test(Yields value, bool is_negated) {
    demand(Yields::kNumber, value);
    demand(Yields::kNumber, sum());
    expect("AND");
    demand(Yields::kNumber, sum());
    out_.between(is_negated);
    return Yields::kBoolean;
  }

  void like_test(Yields value) {
    demand(Yields::kBytes, value);
    const std::string_view text = expect_string();
    if (dialect_ == Dialect::kAmqp && has_control_character(text))
      fail("a control character in a pattern");
    std::string_view escape;
    if (take("ESCAPE")) {
      escape = expect_string();
      if (count_characters(escape) != 1) fail("an escape that is not one character");
    }
    if (problem_) return;
    std::optional<LikePattern> pattern = LikePattern::parse(text, escape);
    if (!pattern) return void(fail("a pattern that ends in its escape character"));
    out_.like(std::move(*pattern));
  }

  void list_test() {
    expect("(");
    std::size_t count = 0;
    do {
      nested(&SqlParser::sum);
      ++count;
    } while (take(","));
    expect(")");
    out_.in(count);
  }

  // ---- arithmetic ----

  Yields sum() {
    Yields yields = product();
    while (true) {
      const bool adds = take("+");
      if (!adds && !take("-")) return yields;
      yields = calculation(adds ? Arithmetic::kAdd : Arithmetic::kSubtract, yields, product());
    }
  }

  Yields product() {
    Yields yields = signed_primary();
    while (true) {
      const Arithmetic arithmetic = sees("*")   ? Arithmetic::kMultiply
                                    : sees("/") ? Arithmetic::kDivide
                                                : Arithmetic::kRemainder;
      if (!take("*") && !take("/") && !take("%")) return yields;
      yields = calculation(arithmetic, yields, signed_primary());
    }
  }

  // A sign is an addition to zero, or a subtraction from it.
  Yields signed_primary() {
    const bool is_plus = take("+");
    if (!is_plus && !take("-")) return primary();
    out_.literal(Operand::integer(0));
    const Rule rule = dialect_ == Dialect::kJms ? &SqlParser::signed_primary : &SqlParser::primary;
    return calculation(is_plus ? Arithmetic::kAdd : Arithmetic::kSubtract, Yields::kNumber,
                       nested(rule));
  }

  Yields calculation(Arithmetic arithmetic, Yields left, Yields right) {
    demand(Yields::kNumber, left);
    demand(Yields::kNumber, right);
    out_.calculate(arithmetic);
    return Yields::kNumber;
  }

  // ---- operands ----

  Yields primary() {
    if (take("(")) {
      const Yields yields = nested(&SqlParser::condition);
      expect(")");
      return yields;
    }
    if (take("UTC")) {
      expect("(");
      expect(")");
      out_.now();
      return Yields::kNumber;
    }
    if (peek().kind == Kind::kEnd || peek().kind == Kind::kSymbol) return fail("no operand");
    return single(tokens_[at_++]);
  }

  Yields single(const SqlToken& token) {
    if (token.kind == Kind::kField || token.kind == Kind::kApplicationProperty) {
      token.kind == Kind::kField ? out_.field(token.field) : out_.application_property(token.text);
      return Yields::kAnything;
    }
    if (token.kind != Kind::kScalar) {
      out_.literal(Operand::text(token.text));
      return Yields::kBytes;
    }
    out_.literal(token.value);
    return token.value.is_number() ? Yields::kNumber : Yields::kBoolean;
  }

  const std::vector<SqlToken>& tokens_;
  Dialect dialect_;
  Condition& out_;
  std::size_t at_ = 0;
  int depth_ = 0;
  std::optional<std::string> problem_;
};

}  // namespace

std::optional<std::string> add_sql_filter(Condition& condition, std::string_view sql,
                                          Dialect dialect) {
  std::vector<SqlToken> tokens;
  if (auto problem = split_sql(sql, dialect, tokens)) return problem;
  if (dialect == Dialect::kJms && tokens.size() == 1) return std::nullopt;
  return SqlParser(tokens, dialect, condition).parse();
}

}  // namespace coney::filtering
