#pragma once
// Notices the data that RabbitMQ has left on the node's volume. Only names are looked at, and no
// file is read.

#include <optional>
#include <string>
#include <vector>

#include "broker/config/conf_file.h"
#include "broker/config/config.h"

namespace coney {

// Returns the folders of RabbitMQ's nodes in and beside the data directory, and on the volume.
std::vector<std::string> find_rabbitmq_data(const Config& config, const Environment& environment);

// Returns why a node that has no data of its own must not start, if it must not.
std::optional<std::string> check_first_start_beside_rabbitmq(const Config& config);

}  // namespace coney
