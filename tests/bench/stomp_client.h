#pragma once
// Opens a connection of STOMP 1.2 for an event loop.

#include <string_view>

#include "tests/bench/client.h"

namespace bench {

// Logs in, sends the frames, and returns the non-blocking socket. Throws Failure.
Socket open_stomp(const Uri& uri, const ClientOptions& options, std::string_view frames = {});

}  // namespace bench
