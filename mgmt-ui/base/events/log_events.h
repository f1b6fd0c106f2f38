#pragma once
// Lines of the log as server-sent events. Any thread.

#include <cstdint>
#include <string>
#include <vector>

#include "mgmt-ui/base/events/log_feed.h"

namespace coney::management {

std::string log_event(const log::TailLine& line);

// Adds the newest matching lines that fit, and counts the older ones as left out.
void add_newest_lines(const std::vector<log::TailLine>& lines, const LogFilter& filter,
                      EventSubscription& subscription);

// The last line that a reader has passed. Numbers begin again when the process restarts, and the
// time tells the lines of two processes apart.
struct LogCursor {
  std::uint64_t number = 0;  // 0 means that the reader has passed no line.
  std::uint64_t time = 0;    // Microseconds since 1970.
};

// Returns the events of the lines after the cursor, and advances the cursor. A reader that has
// passed no line gets the last `backlog` lines, and a reader of an earlier process gets all lines.
// The result has about EventSubscription::kMaxWaiting bytes at most.
std::string read_log_after(const log::LogTail& tail, const LogFilter& filter, std::uint64_t backlog,
                           LogCursor& cursor);

}  // namespace coney::management
