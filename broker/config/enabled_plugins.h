#pragma once
// Which plugins a RabbitMQ would start with the same files and environment. Reads a file; called
// once, before threads.

#include <filesystem>

#include "broker/config/config_loader.h"

namespace coney {

// Fills `config.enabled_plugins` from RABBITMQ_ENABLED_PLUGINS, or else from the file that
// RABBITMQ_ENABLED_PLUGINS_FILE names, or else from `enabled_plugins` beside the first file of the
// configuration. A missing file names no plugin, and an unreadable one adds a warning.
void read_enabled_plugins(const Environment& environment, LoadedConfig& loaded);

// Returns the path of that file, which need not exist. It is empty if nothing names a file.
std::filesystem::path plugins_file(const Environment& environment, const Config& config);

}  // namespace coney
