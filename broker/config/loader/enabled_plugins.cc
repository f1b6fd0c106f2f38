#include "broker/config/loader/enabled_plugins.h"

#include <filesystem>

#include "broker/config/known_plugins.h"
#include "broker/config/text_file.h"

namespace coney {
namespace {

constexpr std::uintmax_t kLargestPluginList = 64 << 10;

std::string find_plugins_file(const Environment& environment, const Config& config) {
  const auto named = environment.find("RABBITMQ_ENABLED_PLUGINS_FILE");
  std::filesystem::path file = std::filesystem::path(config.data_dir) / "enabled_plugins";
  if (named != environment.end() && !named->second.empty()) {
    file = named->second;
  } else if (!config.files.empty()) {
    file = std::filesystem::path(config.files.front()).replace_filename(file.filename());
  }
  std::error_code ignored;
  return std::filesystem::absolute(file, ignored).string();
}

bool is_absent_file(const std::string& file) {
  std::error_code ignored;
  return !std::filesystem::exists(file, ignored);
}

void take_plugin_list(PluginList list, const std::string& where, LoadedConfig& loaded) {
  if (!list.fault.empty()) loaded.warnings.push_back({where, list.fault});
  for (const std::string& name : list.names) {
    if (name == "rabbitmq_trust_store" && !loaded.config.tls_listeners.empty() &&
        loaded.config.tls.peers.trust_directory.empty()) {
      loaded.errors.push_back({where, "the plugin " + name + " needs trust_store.directory"});
    } else if (!is_built_in_plugin(name)) {
      loaded.warnings.push_back({where, missing_plugin_warning(name)});
    }
  }
  loaded.config.enabled_plugins = std::move(list.names);
}

}  // namespace

void read_enabled_plugins(const Environment& environment, LoadedConfig& loaded) {
  const auto listed = environment.find("RABBITMQ_ENABLED_PLUGINS");
  if (listed != environment.end()) {
    return take_plugin_list(PluginList::parse(listed->second), listed->first, loaded);
  }
  const std::string file = find_plugins_file(environment, loaded.config);
  loaded.config.plugins_file = file;
  if (!is_absent_file(file)) take_plugin_list(read_plugin_list(file), file, loaded);
}

PluginList read_plugin_list(const std::string& file) {
  if (is_absent_file(file)) return PluginList::by_default();
  std::error_code error;
  const std::uintmax_t size = std::filesystem::file_size(file, error);
  if (error) return {.fault = "the file cannot be read: it is not a regular file"};
  if (size > kLargestPluginList) return {.fault = "the file cannot be read: it is too large"};
  const FileText read = read_text_file(file);
  if (!read.error.empty()) return {.fault = "the file cannot be read: " + read.error};
  return PluginList::parse(read.text);
}

PluginList current_plugin_list(const Config& config) {
  if (!config.plugins_file.empty()) return read_plugin_list(config.plugins_file);
  if (config.enabled_plugins.empty()) return PluginList::by_default();
  return {config.enabled_plugins};
}

}  // namespace coney
