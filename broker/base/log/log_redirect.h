#pragma once
// For a program that runs several nodes, and has to tell their lines apart.

#include <string_view>

#include "broker/base/log/log_config.h"

namespace coney::log {

using Receiver = void (*)(Level level, std::string_view text);

// Hands every line of at least this level to `receiver`, on the thread that logs it.
// REQUIRES: no other thread logs, and the log is never started.
void redirect(Level threshold, Receiver receiver);

}  // namespace coney::log
