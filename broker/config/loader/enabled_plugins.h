#pragma once
// Which plugins a RabbitMQ would start with the same files and environment. Reads a small file; any
// thread.

#include "broker/config/loader/config_loader.h"
#include "broker/config/plugin_list.h"

namespace coney {

// Fills `config.enabled_plugins` from RABBITMQ_ENABLED_PLUGINS, or else from the file that
// RABBITMQ_ENABLED_PLUGINS_FILE names, or else from `enabled_plugins` beside the first file of the
// configuration, or in the data directory if there is no such file. A missing file names no plugin.
// Adds a warning for a list that cannot be read, and one for each plugin that Coney lacks.
void read_enabled_plugins(const Environment& environment, LoadedConfig& loaded);

// Returns the default list if the file does not exist.
PluginList read_plugin_list(const std::string& file);
// Reads the file again, because `rabbitmq-plugins` changes it while the node runs.
PluginList current_plugin_list(const Config& config);

}  // namespace coney
