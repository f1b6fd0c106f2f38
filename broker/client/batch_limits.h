#pragma once
// How many messages a protocol may collect before Router::end_batch(). A batch stays in the
// processor's cache, and does not go far beyond the connection's credit: it is copied for each
// queue of another node. Pure.

#include <cstddef>

#include "broker/message/message_batch.h"

namespace coney {

inline constexpr std::size_t kMostBatchMessages = 256, kMostBatchBytes = std::size_t{1} << 20;

// `queues` is the number of queues that the batch goes to.
inline bool is_full_batch(const MessageBatch& batch, std::size_t queues) {
  return batch.size() >= kMostBatchMessages || batch.bytes() * queues >= kMostBatchBytes;
}

// The same limit in advance, for messages that all have `size` bytes.
inline std::size_t longest_batch(std::size_t size, std::size_t queues) {
  const std::size_t bytes = size * queues;
  return bytes * kMostBatchMessages <= kMostBatchBytes ? kMostBatchMessages
                                                       : kMostBatchBytes / bytes + 1;
}

}  // namespace coney
