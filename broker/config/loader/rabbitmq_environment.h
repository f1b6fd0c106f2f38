#pragma once
// The variables as RabbitMQ would see them: those of the process, those that rabbitmq-env.conf
// assigns, and those whose prefix RABBITMQ_ is left out. Runs that file; called before threads.

#include <string>

#include "broker/config/conf_file.h"

namespace coney {

// `named` is the value of --config, or empty. `report` gets the file's path and any faults.
Environment rabbitmq_environment(const std::string& named, Environment environment,
                                 ConfFile& report);

}  // namespace coney
