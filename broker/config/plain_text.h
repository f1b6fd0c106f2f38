#pragma once
// What the reader of the file and that of its values both do to text.

#include <string>
#include <string_view>

namespace coney {

// Without the blanks around it.
constexpr std::string_view trimmed(std::string_view text) {
  constexpr std::string_view kBlanks = " \t\r\v\f";
  const std::size_t first = text.find_first_not_of(kBlanks);
  if (first == text.npos) return {};
  return text.substr(first, text.find_last_not_of(kBlanks) - first + 1);
}

// Replaces CR LF, and a CR alone, with LF.
inline std::string with_line_feeds(std::string_view text) {
  std::string plain;
  plain.reserve(text.size());
  for (std::size_t at = 0; at != text.size(); ++at) {
    if (text[at] != '\r') {
      plain += text[at];
    } else if (!text.substr(at + 1).starts_with('\n')) {
      plain += '\n';
    }
  }
  return plain;
}

// Skips the blank lines and the comments at the beginning of a text.
constexpr std::string_view after_comments(std::string_view text, char comment) {
  for (std::size_t at = 0; (at = text.find_first_not_of(" \t\r\n", at)) != text.npos;) {
    if (text[at] != comment) return text.substr(at);
    at = text.find_first_of("\r\n", at);
  }
  return {};
}

// ASCII alone, whatever the locale.
inline std::string lower_case(std::string_view text) {
  std::string lower(text);
  for (char& c : lower) {
    if (c >= 'A' && c <= 'Z') c = static_cast<char>(c - 'A' + 'a');
  }
  return lower;
}

}  // namespace coney
