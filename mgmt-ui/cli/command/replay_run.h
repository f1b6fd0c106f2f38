#pragma once
// What the commands that start a replay have in common.

#include "mgmt-ui/cli/command/command.h"

namespace coney::cli {

// Posts the order to the path, and follows the replay to its end unless --no-wait is given.
// REQUIRES: the command's first argument is the queue that holds the messages.
Outcome run_replay(Context& context, const std::string& path, const boost::json::object& order);

}  // namespace coney::cli
