#include "broker/config/conf_file.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "broker/config/plain_text.h"
#include "broker/config/text_encoding.h"

namespace coney {
namespace {

constexpr std::string_view kQuote = "'";
constexpr std::string_view kLongQuote = "'''";
constexpr std::string_view kInclude = "include";

bool is_include(std::string_view line) {
  const bool named = line.starts_with(kInclude) && line.size() > kInclude.size();
  return named && (line[kInclude.size()] == ' ' || line[kInclude.size()] == '\t') &&
         line.find('=') == line.npos;
}

bool is_key_character(char c) {
  const bool letter = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
  return letter || static_cast<unsigned char>(c) >= 0x80 ||
         std::string_view("._-\\@/:%+").find(c) != std::string_view::npos;
}

// Also removes the no-break and zero-width spaces that come with text copied from a web page.
std::string_view without_invisible_edges(std::string_view text) {
  for (std::size_t size = 0; size != text.size();) {
    size = text.size();
    for (const std::string_view space : {"\u00a0", "\u2007", "\u200b", "\u202f", "\ufeff"}) {
      if (text.starts_with(space)) text.remove_prefix(space.size());
      if (text.ends_with(space)) text.remove_suffix(space.size());
    }
    text = trimmed(text);
  }
  return text;
}

class ConfParser {
 public:
  ConfParser(std::string_view text, std::string_view name)
      : text_(text), left_(text), name_(name) {}

  ConfFile parse() {
    while (!left_.empty() && !is_foreign_) {
      ++line_;
      if (result_.errors.size() >= kMostErrors || result_.settings.size() > kMostSettings) break;
      const std::size_t end = std::min(left_.find('\n'), left_.size());
      parse_line(left_.substr(0, end));
      skip_to(std::min(end + 1, left_.size()));
    }
    return std::move(result_);
  }

 private:
  // Does nothing when a value has gone on behind it.
  void skip_to(std::size_t end) { left_.remove_prefix(std::exchange(has_moved_, false) ? 0 : end); }

  void parse_line(std::string_view line) {
    line = trimmed(line);
    if (line.empty() || line.front() == '#') return;
    if (line.find('\0') != line.npos) return error("the line contains a NUL byte");
    if (line.front() == '[' || line.front() == '%') return refuse_terms();
    if (is_include(line)) return add_include(line.substr(kInclude.size()));
    const size_t equals = line.find('=');
    const std::string_view key = without_invisible_edges(line.substr(0, equals));
    if (equals == line.npos || key.empty()) return error("expected: key = value");
    if (key.size() > kLongestConfigKey) return error("the key is too long");
    if (!std::all_of(key.begin(), key.end(), is_key_character)) {
      return error(fmt::format("'{}' is not a valid key", key));
    }
    parse_setting(key, trimmed(line.substr(equals + 1)));
  }

  // The cluster's secret stays as it is, because nodes of earlier releases must agree with it.
  std::string_view visible_value(std::string_view key, std::string_view value) {
    const std::string_view visible = without_invisible_edges(value);
    if (visible == value) return value;
    const bool is_kept = key == "cluster.secret";
    warning(
        fmt::format("{}: the value begins or ends with a no-break or invisible space, which is {}",
                    key, is_kept ? "a part of it" : "ignored; use single quotes to keep it"));
    return is_kept ? value : visible;
  }

  void refuse_terms() {
    error(
        "the file contains Erlang terms, as in rabbitmq.config and advanced.config; expected: key "
        "= value");
    is_foreign_ = true;
  }

  void add_include(std::string_view files) {
    files = trimmed(files.substr(0, files.find('#')));
    result_.settings.push_back(
        {where(), std::string(kInclude), std::string(files), Setting::Kind::kInclude});
  }

  // `text` is the value and what follows it in the line.
  void parse_setting(std::string_view key, std::string_view text) {
    Setting setting{where(), std::string(key), {}, Setting::Kind::kPlain};
    std::string_view value = text.starts_with(kQuote)
                                 ? text
                                 : visible_value(key, trimmed(text.substr(0, text.find('#'))));
    if (value.starts_with(kQuote)) {
      const auto quoted = take_quoted(key, value);
      if (!quoted) return;
      value = *quoted;
      setting.kind = Setting::Kind::kQuoted;
    } else if (value.empty()) {
      return error(fmt::format("{}: the value is missing", key));
    } else if (value.size() > 1 && value.front() == '"' && value.back() == '"') {
      warning(
          fmt::format("{}: the double quotes are part of the value, as they are in RabbitMQ; "
                      "use single quotes",
                      key));
    }
    if (!check_encoding(key) || !check_encoding(value)) return;
    setting.value = value;
    add_setting(std::move(setting));
  }

  // A value goes on to its closing quote, over lines when it has to.
  std::optional<std::string_view> take_quoted(std::string_view key, std::string_view text) {
    const std::string_view quote = text.starts_with(kLongQuote) ? kLongQuote : kQuote;
    const char* const end = left_.data() + left_.size();
    const std::string_view rest(text.data(), static_cast<std::size_t>(end - text.data()));
    const std::size_t close = rest.find(quote, quote.size());
    if (close == rest.npos) return fail(fmt::format("{}: the closing quote is missing", key));
    std::string_view value = rest.substr(quote.size(), close - quote.size());
    const std::string_view behind = rest.substr(close + quote.size());
    const std::size_t line_end = std::min(behind.find('\n'), behind.size());
    const std::string_view tail = trimmed(behind.substr(0, line_end));
    if (!tail.empty() && tail.front() != '#') {
      return fail(fmt::format("{}: there is text after the closing quote", key));
    }
    line_ += static_cast<std::size_t>(std::count(value.begin(), value.end(), '\n'));
    left_ = behind.substr(std::min(line_end + 1, behind.size()));
    has_moved_ = true;
    if (quote == kLongQuote) {
      while (!value.empty() && is_edge(value.front())) value.remove_prefix(1);
      while (!value.empty() && is_edge(value.back())) value.remove_suffix(1);
    }
    return value;
  }
  static bool is_edge(char c) { return c == '\n' || c == '\''; }

  bool check_encoding(std::string_view part) {
    const auto fault = encoding_fault(part);
    if (!fault) return true;
    const auto place = static_cast<std::size_t>(part.data() - text_.data()) + fault->offset;
    const std::string_view before = text_.substr(0, place);
    const auto line = std::count(before.begin(), before.end(), '\n') + 1;
    const std::size_t column = place - before.rfind('\n');  // from 1, also without a line before
    result_.errors.push_back(
        {fmt::format("{}:{}", name_, line), fmt::format("column {}: {}", column, fault->message)});
    return false;
  }

  void add_setting(Setting setting) {
    const auto [earlier, first] = line_of_.try_emplace(setting.key, setting.where);
    if (!first) {
      warning(fmt::format("{} replaces the value from line {}", setting.key,
                          earlier->second.substr(earlier->second.rfind(':') + 1)));
      earlier->second = setting.where;
    }
    result_.settings.push_back(std::move(setting));
  }

  std::string where() const { return fmt::format("{}:{}", name_, line_); }
  void warning(std::string message) { result_.warnings.push_back({where(), std::move(message)}); }
  void error(std::string message) { result_.errors.push_back({where(), std::move(message)}); }
  std::nullopt_t fail(std::string message) {
    error(std::move(message));
    return std::nullopt;
  }

  const std::string_view text_;
  std::string_view left_;  // from the line that is being read
  std::string_view name_;
  std::size_t line_ = 0;
  bool has_moved_ = false;   // left_ begins behind that line already
  bool is_foreign_ = false;  // no file of this format: one error is enough
  std::map<std::string, std::string, std::less<>> line_of_;
  ConfFile result_;
};

}  // namespace

std::string to_string(const Diagnostic& diagnostic) {
  if (diagnostic.where.empty()) return diagnostic.message;
  return diagnostic.where + ": " + diagnostic.message;
}

std::string variable_in(const Environment& environment, std::string_view name) {
  const auto found = environment.find(name);
  return found == environment.end() ? "" : found->second;
}

ConfFile parse_conf(std::string_view text, std::string_view name) {
  std::string buffer;
  const std::string plain = with_line_feeds(without_mark(text, buffer));
  return ConfParser(plain, name).parse();
}

}  // namespace coney
