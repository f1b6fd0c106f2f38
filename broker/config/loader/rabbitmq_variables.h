#pragma once
// RABBITMQ_* environment variables, which containers and init scripts set, as the settings that
// they stand for. Reads the files of RABBITMQ_DEFAULT_USER_FILE and RABBITMQ_DEFAULT_PASS_FILE.

#include <string>
#include <string_view>
#include <vector>

#include "broker/config/conf_file.h"

namespace coney {

// Without its prefix: what Kubernetes and Docker tell every container about a service that has the
// broker's name. No setting.
bool is_of_a_service(std::string_view name);

// What the configuration files have set.
struct SetByFiles {
  bool listener = false, user = false;
  bool password = false;  // Other than "guest".
};

// The port and address are for a node whose files name no listener.
// Variables that mean nothing to Coney give a warning, those that would turn on TLS an error.
ConfFile rabbitmq_variables(const Environment& environment, SetByFiles files);

}  // namespace coney
