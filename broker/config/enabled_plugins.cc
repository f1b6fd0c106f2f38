#include "broker/config/enabled_plugins.h"

#include <filesystem>
#include <sstream>

#include "broker/config/text_file.h"

namespace coney {
namespace {

// The file holds an Erlang list of atoms, in which `%` begins a comment. The variable holds the
// same names with commas between them.
void add_plugin_names(const std::string& text, Config& config) {
  constexpr std::string_view kPunctuation = "[],.'";
  std::istringstream lines(text);
  for (std::string line; std::getline(lines, line);) {
    line = line.substr(0, line.find('%'));
    for (char& sign : line) {
      if (kPunctuation.find(sign) != std::string_view::npos) sign = ' ';
    }
    std::istringstream names(line);
    for (std::string name; names >> name;) config.enabled_plugins.insert(name);
  }
}

}  // namespace

std::filesystem::path plugins_file(const Environment& environment, const Config& config) {
  const auto named = environment.find("RABBITMQ_ENABLED_PLUGINS_FILE");
  if (named != environment.end() && !named->second.empty()) return named->second;
  if (config.files.empty()) return {};
  return std::filesystem::path(config.files.front()).replace_filename("enabled_plugins");
}

void read_enabled_plugins(const Environment& environment, LoadedConfig& loaded) {
  const auto listed = environment.find("RABBITMQ_ENABLED_PLUGINS");
  if (listed != environment.end()) return add_plugin_names(listed->second, loaded.config);
  const std::filesystem::path file = plugins_file(environment, loaded.config);
  std::error_code ignored;
  if (!std::filesystem::exists(file, ignored)) return;
  const FileText read = read_text_file(file.string());
  if (read.error.empty()) return add_plugin_names(read.text, loaded.config);
  loaded.warnings.push_back({file.string(), "the file cannot be read: " + read.error});
}

}  // namespace coney
