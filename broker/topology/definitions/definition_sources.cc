#include "broker/topology/definitions/definition_sources.h"

#include <algorithm>
#include <filesystem>
#include <stdexcept>

#include "broker/config/text_file.h"

namespace coney {

namespace fs = std::filesystem;

void throw_exception_from_error(const SourceFault& fault, const boost::source_location&) {
  throw std::logic_error("source fault taken for a value: " + fault.message);
}

SourceResult<std::vector<std::string>> definition_files(const std::string& path) {
  std::error_code error;
  if (!fs::is_directory(path, error)) return std::vector<std::string>{path};
  std::vector<std::string> files;
  fs::directory_iterator entries(path, error);
  for (; !error && entries != fs::directory_iterator(); entries.increment(error)) {
    std::error_code unknown;
    if (entries->path().extension() == ".json" && !entries->is_directory(unknown)) {
      files.push_back(entries->path().string());
    }
  }
  if (error) return SourceFault{path + ": " + error.message()};
  if (files.empty()) return SourceFault{path + ": there is no *.json in this directory"};
  std::ranges::sort(files);
  return files;
}

SourceResult<std::string> read_file(const std::string& path) {
  FileText read = read_text_file(path, kLongestDefinitions);
  if (read.error.empty()) return {boost::system::in_place_value, std::move(read.text)};
  return SourceFault{path + ": " + read.error};
}

}  // namespace coney
