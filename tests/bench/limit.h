#pragma once
// What this machine can do at all: no broker, but one thread that parses frames and keeps one FIFO
// in memory. Every queue is that one; nothing is routed, checked or written, and what a consumer
// does not acknowledge is lost.

#include "tests/bench/uri.h"

namespace bench {

struct LimitOptions {
  // With a directory, a majority of the copies (limit_copies.h) syncs each message there before it
  // is confirmed or delivered.
  std::string sync_in;
  unsigned copies = 1;
  bool fans_out = false;  // Every consumer gets every message, as if each had a queue.
  std::string certificate_file, key_file;  // They are needed for amqps.
};

// On the loopback address and the port of `uri`, until it is interrupted. Throws Failure.
[[noreturn]] void serve_limit(const Uri& uri, const LimitOptions& options);

}  // namespace bench
