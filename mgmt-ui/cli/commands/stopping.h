#pragma once
// The commands stop_app and start_app, for commands that include them. Both wait for their effect.

#include "mgmt-ui/cli/command/command.h"

namespace coney::cli::stopping {

Outcome stop_app(Context& context);
Outcome start_app(Context& context);

}  // namespace coney::cli::stopping
