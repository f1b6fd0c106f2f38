#pragma once
// The signals that the main thread waits for: SIGTERM, SIGINT and SIGHUP.

#include <chrono>

namespace coney {

// Blocks the signals that Server::run() waits for in this thread and all that it starts, and
// ignores SIGPIPE. Call it before the first thread, the log's too.
void block_signals();

// The next of these signals, taken; 0: none within the time. Main thread. REQUIRES:
// block_signals().
int wait_for_signal(std::chrono::milliseconds time);

}  // namespace coney
