#pragma once
// Splits lists of tags and of scopes. Pure.

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

namespace coney {

// Returns the parts of the text between runs of the separators.
inline std::vector<std::string> words_of(std::string_view text,
                                         std::string_view separators = " \t\r\n") {
  std::vector<std::string> words;
  for (std::size_t at = 0; (at = text.find_first_not_of(separators, at)) != text.npos;) {
    const std::size_t end = std::min(text.find_first_of(separators, at), text.size());
    words.emplace_back(text.substr(at, end - at));
    at = end;
  }
  return words;
}

}  // namespace coney
