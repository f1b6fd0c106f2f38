#include "broker/config/config_places.h"

#include <filesystem>

namespace coney {

bool is_present(const std::string& path) {
  std::error_code error;
  return std::filesystem::exists(std::filesystem::symlink_status(path, error));
}

ConfigPlaces::ConfigPlaces(const std::string& named, const Environment& environment)
    : main(named.empty() ? variable_in(environment, "CONEY_CONFIG") : named) {
  const std::string stem = variable_in(environment, "RABBITMQ_CONFIG_FILE");
  is_named_by_rabbitmq = main.empty() && !stem.empty();
  if (is_named_by_rabbitmq) main = stem;
  if (is_named_by_rabbitmq && !is_present(stem)) {
    if (is_present(stem + ".config")) main = classic = stem + ".config";
    if (is_present(stem + ".conf")) main = stem + ".conf";
  }
  if (main.empty() && is_present(std::string(kDefaultConfigFile))) main = kDefaultConfigFile;

  std::error_code error;
  const bool is_directory = std::filesystem::is_directory(main, error);
  if (!main.empty())
    directories.push_back(is_directory ? main : std::filesystem::path(main).parent_path().string());
  if (is_directory || !is_named_by_rabbitmq) classic = find("rabbitmq.config");
  const std::filesystem::path more = variable_in(environment, "RABBITMQ_CONFIG_FILES");
  if (more.filename() == "conf.d") directories.push_back(more.parent_path().string());
}

std::string ConfigPlaces::find(std::string_view name) const {
  for (const std::string& directory : directories) {
    std::string path = (std::filesystem::path(directory) / name).string();
    if (is_present(path)) return path;
  }
  return {};
}

}  // namespace coney
