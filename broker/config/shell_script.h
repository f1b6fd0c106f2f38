#pragma once
// Runs a script of variable assignments in /bin/sh, as RabbitMQ runs rabbitmq-env.conf. The script
// gets no input and five seconds. Called before threads.

#include <string>

#include "broker/base/transport/setup_error.h"
#include "broker/config/conf_file.h"

namespace coney {

struct ScriptOutcome {
  Environment assigned;  // The variables that are new or have changed, exported or not.
  // The script has written to its standard error. The text is dropped, because it may hold a
  // secret.
  bool has_complained = false;
};

SetupResult<ScriptOutcome> run_shell_script(const std::string& script,
                                            const Environment& environment);

}  // namespace coney
