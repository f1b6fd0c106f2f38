#pragma once
// Where definitions are read from: a file, or a directory whose *.json files are read in the order
// of their names. Errors are sentences that name the path.

#include <boost/system/result.hpp>
#include <string>
#include <vector>

namespace coney {

inline constexpr std::size_t kLongestDefinitions = std::size_t{1} << 30;  // In bytes.

struct SourceFault {
  std::string message;  // "/etc/coney/definitions.json: Permission denied"
};
// boost::system::result asks for this when value() is called on a fault: a programming error.
[[noreturn]] void throw_exception_from_error(const SourceFault& fault,
                                             const boost::source_location&);

template <typename T>
using SourceResult = boost::system::result<T, SourceFault>;

// The path itself, or the files in it; a directory without any is an error.
SourceResult<std::vector<std::string>> definition_files(const std::string& path);
SourceResult<std::string> read_file(const std::string& path);

}  // namespace coney
