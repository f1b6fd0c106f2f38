#pragma once
// Asks the processor to load a message into its cache. A message that has waited in a queue, or
// that another shard has written, otherwise stalls the first access. The hints change no result.

#include <algorithm>
#include <cstddef>

#include "broker/model/message/message.h"

namespace coney {

// Small messages lie close together, so hints for a batch of them cost more than they save.
inline bool is_worth_preloading(const Message& first) {
  constexpr std::size_t kFewestBytes = 256;
  return first.size() >= kFewestBytes;
}

// Loads the reference count and the sizes.
inline void preload_head(const Message& message) {
  __builtin_prefetch(&message, 1);
}

// Loads about the first `bytes`. For longer messages the processor notices the pattern itself.
[[gnu::always_inline]] inline void preload(const Message& message, std::size_t bytes) {
  constexpr std::size_t kCacheLine = 64, kMostBytes = 1536;
  const char* const begin = reinterpret_cast<const char*>(&message);
  for (std::size_t at = 0; at < std::min(bytes, kMostBytes); at += kCacheLine) {
    __builtin_prefetch(begin + at);
  }
}

}  // namespace coney
