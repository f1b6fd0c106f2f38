#pragma once
// Reads a file that an operator has named, whatever it turns out to be. A pipe is read only if it
// has a writer within two seconds, and a file without an end is refused at the limit. Any thread.

#include <cstddef>
#include <string>

namespace coney {

inline constexpr std::size_t kLongestConfigFile = std::size_t{4} << 20;

struct FileText {
  std::string text;
  std::string error;  // The reason why the file cannot be used, or empty.
};

FileText read_text_file(const std::string& path, std::size_t limit = kLongestConfigFile);

// Reads a file that holds one value, such as a password, without its byte-order mark and without
// the line ends that follow the value.
FileText read_value_file(const std::string& path);

}  // namespace coney
