#include "broker/model/filter/sql_tokens.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <utility>

#include "broker/model/filter/like_pattern.h"

namespace coney::filtering {
namespace {

using TokenKind = SqlToken::Kind;
using Words = std::initializer_list<std::string_view>;

bool is_among(std::string_view word, Words words) {
  return std::ranges::find(words, word) != words.end();
}

// ---- characters ----

bool is_sql_space(char c) {
  return c == ' ' || c == '\t' || c == '\f' || c == '\n' || c == '\r';
}
bool is_decimal_digit(char c) {
  return c >= '0' && c <= '9';
}
bool is_capital_hex_digit(char c) {
  return is_decimal_digit(c) || (c >= 'A' && c <= 'F');
}
char capital_of(char c) {
  return c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c;
}
bool is_hex_digit(char c) {
  return is_capital_hex_digit(capital_of(c));
}
bool is_ascii_letter(char c) {
  return capital_of(c) >= 'A' && capital_of(c) <= 'Z';
}
bool is_of_name(char c) {
  return is_ascii_letter(c) || is_decimal_digit(c) || c == '_';
}
bool is_of_section_name(char c) {
  return is_ascii_letter(c) || c == '_' || c == '-';
}
// Every character beyond ASCII counts as a letter.
bool is_of_java_name(char c) {
  return is_of_name(c) || c == '$' || (c & 0x80) != 0;
}

std::string in_capitals(std::string_view word) {
  std::string capitals(word);
  std::ranges::transform(capitals, capitals.begin(), capital_of);
  return capitals;
}

// ---- words ----

// `word` is in capitals. `own_keyword` is the one that only this dialect has.
std::optional<SqlToken> keyword_token(std::string_view word, std::string_view own_keyword) {
  if (word == "TRUE" || word == "FALSE")
    return SqlToken{.kind = TokenKind::kScalar, .value = Operand::boolean(word == "TRUE")};
  if (!is_among(word, {"AND", "OR", "NOT", "LIKE", "ESCAPE", "IN", "IS", "NULL", own_keyword}))
    return std::nullopt;
  return SqlToken{TokenKind::kSymbol, std::string(word)};
}

bool is_reserved_word(std::string_view word) {
  const std::string capitals = in_capitals(word);
  return keyword_token(capitals, "UTC") ||
         is_among(capitals,
                  {"DATE", "EXISTS", "INF", "LEFT", "LOWER", "NAN", "RIGHT", "SUBSTRING", "UPPER"});
}

std::optional<Field> find_jms_field(std::string_view name) {
  static constexpr std::array<std::pair<std::string_view, Field>, 11> kFields{{
      {"JMSCorrelationID", Field::kJmsCorrelationId},
      {"JMSDeliveryMode", Field::kJmsDeliveryMode},
      {"JMSExpiration", Field::kJmsExpiration},
      {"JMSMessageID", Field::kJmsMessageId},
      {"JMSPriority", Field::kJmsPriority},
      {"JMSTimestamp", Field::kJmsTimestamp},
      {"JMSType", Field::kSubject},
      {"JMSXGroupID", Field::kGroupId},
      {"JMSXGroupSeq", Field::kGroupSequence},
      {"JMSXUserID", Field::kUserId},
      {"JMS_AMQP_REPLY_TO_GROUP_ID", Field::kReplyToGroupId},
  }};
  for (const auto& [known, field] : kFields) {
    if (known == name) return field;
  }
  return std::nullopt;
}

// Each method reads one token. After a problem its result means nothing.
class SqlScanner {
 public:
  SqlScanner(std::string_view sql, Dialect dialect) : sql_(sql), dialect_(dialect) {}

  std::string_view problem() const { return problem_; }
  SqlToken next() {
    take_while(is_sql_space);
    const std::size_t offset = at_;
    SqlToken token = at_ == sql_.size() ? SqlToken{} : any_token();
    token.offset = offset;
    return token;
  }

 private:
  char peek(std::size_t ahead = 0) const {
    return at_ + ahead < sql_.size() ? sql_[at_ + ahead] : '\0';
  }
  std::string_view since(std::size_t begin) const { return sql_.substr(begin, at_ - begin); }
  bool take(std::string_view text) {
    const bool is_next = sql_.substr(at_).starts_with(text);
    if (is_next) at_ += text.size();
    return is_next;
  }
  std::string_view take_while(bool (*is_wanted)(char)) {
    const std::size_t begin = at_;
    while (is_wanted(peek())) ++at_;
    return since(begin);
  }
  SqlToken fail(std::string_view problem) {
    if (problem_.empty()) problem_ = problem;
    return {};
  }

  SqlToken any_token() {
    if (peek() == '\'') return {TokenKind::kString, quoted('\'', '\'')};
    const char first = peek();
    if (dialect_ == Dialect::kJms) {
      if (first == '"') return {TokenKind::kApplicationProperty, quoted('"', '"')};
      if (is_decimal_digit(first == '.' ? peek(1) : first)) return java_number();
      return is_of_java_name(first) ? jms_word() : sign();
    }
    if (first == '"') return {TokenKind::kString, quoted('"', '"')};
    if (first == '[') return delimited_name();
    if (take("0x")) return binary();
    if (is_decimal_digit(first)) return amqp_number();
    return is_ascii_letter(first) ? amqp_word() : sign();
  }

  SqlToken sign() {
    if (take("!=")) return {TokenKind::kSymbol, "<>"};
    for (const char* each :
         {"<>", "<=", ">=", "<", ">", "=", "+", "-", "*", "/", "%", "(", ")", ","}) {
      if (take(each)) return {TokenKind::kSymbol, each};
    }
    return fail("an unexpected character");
  }

  // Within the text, each of the two marks is written twice.
  std::string quoted(char opening, char closing) {
    std::string text;
    for (++at_; at_ != sql_.size(); ++at_) {
      const char each = peek();
      if (each == opening || each == closing) {
        ++at_;
        if (peek() != each && each == closing) return text;
        if (peek() != each) break;
      }
      text += each;
    }
    fail("a quotation that is not closed");
    return text;
  }

  // ---- numbers ----

  SqlToken integer(std::string_view digits, int base) {
    std::uint64_t value = 0;
    const auto [end, error] = std::from_chars(digits.begin(), digits.end(), value, base);
    if (error == std::errc::result_out_of_range && base == 10) return floating<double>(digits);
    if (error != std::errc() || end != digits.end()) return fail("a malformed number");
    return {.kind = TokenKind::kScalar, .value = Operand::integer(static_cast<Number>(value))};
  }

  template <typename Float>
  SqlToken floating(std::string_view text) {
    Float value = 0;
    const auto [end, error] = std::from_chars(text.begin(), text.end(), value);
    if (error != std::errc() || end != text.end()) return fail("a number that is out of range");
    return {.kind = TokenKind::kScalar, .value = Operand::floating(value)};
  }

  // The letter of an exponent is the next character.
  bool take_exponent() {
    const std::size_t head = peek(1) == '+' || peek(1) == '-' ? 2 : 1;
    if (!is_decimal_digit(peek(head))) return false;
    at_ += head;
    take_while(is_decimal_digit);
    return true;
  }

  SqlToken amqp_number() {
    const std::size_t begin = at_;
    take_while(is_decimal_digit);
    if (peek() != '.' || !is_decimal_digit(peek(1))) return integer(since(begin), 10);
    ++at_;
    take_while(is_decimal_digit);
    if (peek() == 'E') take_exponent();
    return floating<double>(since(begin));
  }

  SqlToken java_number() {
    const bool is_hexadecimal = take("0x") || take("0X");
    const std::size_t begin = at_;
    take_while(is_hexadecimal ? is_hex_digit : is_decimal_digit);
    bool is_float = !is_hexadecimal && take(".");
    take_while(is_decimal_digit);
    if (capital_of(peek()) == 'E' && take_exponent()) is_float = true;
    const std::string_view number = since(begin);
    if (take("f") || take("F")) return floating<float>(number);
    if (take("d") || take("D") || is_float) return floating<double>(number);
    if (capital_of(peek()) == 'L') ++at_;
    return integer(number, is_hexadecimal ? 16 : number.starts_with('0') ? 8 : 10);
  }

  SqlToken binary() {
    SqlToken token{TokenKind::kBinary};
    for (; is_capital_hex_digit(peek()) && is_capital_hex_digit(peek(1)); at_ += 2) {
      std::uint8_t byte = 0;
      std::from_chars(sql_.data() + at_, sql_.data() + at_ + 2, byte, 16);
      token.text += static_cast<char>(byte);
    }
    return token.text.empty() ? fail("a malformed binary") : token;
  }

  // ---- names ----

  SqlToken delimited_name() {
    std::string name = quoted('[', ']');
    if (has_control_character(name)) return fail("a control character in a name");
    return {TokenKind::kApplicationProperty, std::move(name)};
  }

  SqlToken amqp_word() {
    const std::size_t begin = at_;
    const std::string_view section = take_while(is_of_section_name);
    if (is_ascii_letter(peek(1)) && take(".")) return qualified(section, take_while(is_of_name));
    at_ = begin;
    const std::string_view word = take_while(is_of_name);
    if (auto keyword = keyword_token(word, "UTC")) return *keyword;
    if (is_reserved_word(word)) return fail("a reserved word (keywords are written in capitals)");
    return {TokenKind::kApplicationProperty, std::string(word)};
  }

  SqlToken qualified(std::string_view section, std::string_view name) {
    if (is_among(section, {"a", "application_properties"}))
      return {TokenKind::kApplicationProperty, std::string(name)};
    std::optional<Field> field;
    if (is_among(section, {"p", "properties"})) field = find_property(name, '_');
    if (is_among(section, {"h", "header"}) && name == "priority") field = Field::kPriority;
    return field ? SqlToken{.kind = TokenKind::kField, .field = *field} : fail("an unknown field");
  }

  SqlToken jms_word() {
    const std::string_view word = take_while(is_of_java_name);
    if (auto keyword = keyword_token(in_capitals(word), "BETWEEN")) return *keyword;
    if (const auto field = find_jms_field(word))
      return {.kind = TokenKind::kField, .field = *field};
    if (is_among(word, {"JMSDeliveryTime", "JMSDestination", "JMSRedelivered", "JMSReplyTo",
                        "JMSXDeliveryCount"}))
      return fail("a header that selectors cannot use");
    return {TokenKind::kApplicationProperty, std::string(word)};
  }

  std::string_view sql_;
  Dialect dialect_;
  std::size_t at_ = 0;
  std::string_view problem_;
};

}  // namespace

std::optional<std::string> split_sql(std::string_view sql, Dialect dialect,
                                     std::vector<SqlToken>& tokens) {
  if (sql.size() > 4 * kMostSqlCharacters || count_characters(sql) > kMostSqlCharacters)
    return "it has more than " + std::to_string(kMostSqlCharacters) + " characters";
  if (!amqp::is_utf8(sql)) return "it is not UTF-8";
  SqlScanner scanner(sql, dialect);
  while (tokens.size() <= kMostSqlTokens) {
    const SqlToken& token = tokens.emplace_back(scanner.next());
    if (!scanner.problem().empty()) return problem_at(scanner.problem(), token.offset);
    if (token.kind == TokenKind::kEnd) return std::nullopt;
  }
  return "it has more than " + std::to_string(kMostSqlTokens) + " tokens";
}

std::string problem_at(std::string_view problem, std::size_t offset) {
  return std::string("it has ").append(problem) + " at offset " + std::to_string(offset);
}

bool has_control_character(std::string_view text) {
  return std::ranges::any_of(
      text, [](char each) { return static_cast<std::uint8_t>(each) < ' ' || each == '\x7f'; });
}

}  // namespace coney::filtering
