#pragma once
// What this machine can do at all: no broker, but one thread that parses frames and keeps one FIFO
// in memory. Every queue is that one; nothing is routed, checked or written, and what a consumer
// does not acknowledge is lost.

#include "tests/bench/uri.h"

namespace bench {

// On the loopback address and the port of `uri`, until it is interrupted. Throws Failure.
// With a directory messages are synced there before they are confirmed or delivered, by a majority
// of `copy_count` copies (limit_copies.h).
[[noreturn]] void serve_limit(const Uri& uri, const std::string& sync_in, unsigned copy_count);

}  // namespace bench
