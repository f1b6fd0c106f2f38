#pragma once
// What a node's definitions get at each start: the broker's own parameters, and then the configured
// files and URL, or else the default user and vhost. For the main thread, before the topology runs.

#include <functional>
#include <optional>
#include <string>

#include "broker/config/config.h"

namespace coney {

class Topology;

// Is told each source that has been imported, with the warnings about it.
using TellImport =
    std::function<void(const std::string& source, const std::vector<std::string>& warnings)>;

// Returns why the node cannot start, or nullopt. SIGTERM and SIGINT end a download.
std::optional<std::string> add_initial_definitions(const Config& config, Topology& topology,
                                                   const TellImport& tell);

}  // namespace coney
