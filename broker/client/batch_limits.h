#pragma once
// How many messages a protocol may collect before Router::end_batch(). Pure.
//
// A batch does not go far beyond the connection's credit, although some queues copy it. Queues that
// share its messages allow a longer batch, so that each of many consumers gets several messages
// with one system call.

#include <algorithm>
#include <cstddef>

#include "broker/model/message/message_batch.h"

namespace coney {

class BatchLimit {
 public:
  static constexpr std::size_t kMostMessages = 256;
  static constexpr std::size_t kMostCopiedBytes = std::size_t{1} << 20;
  // Bounds the work of one step, and what it adds to the consumers' output buffers.
  static constexpr std::size_t kMostEnqueuedBytes = std::size_t{32} << 20;

  BatchLimit() = default;
  // `copies` of the queues keep their own copy of each message. REQUIRES: there is a queue.
  BatchLimit(std::size_t queues, std::size_t copies)
      : bytes_(std::min(kMostCopiedBytes / std::max<std::size_t>(copies, 1),
                        kMostEnqueuedBytes / queues)) {}

  // A batch has at most a small part of so many messages, because each has dozens of bytes.
  void fit_to_rate(std::size_t messages) { bytes_ = std::min(bytes_, messages); }

  bool is_full(const MessageBatch& batch) const {
    return batch.size() >= kMostMessages || batch.bytes() >= bytes_;
  }
  // The same limit in advance, for messages that all have `size` bytes.
  std::size_t longest(std::size_t size) const {
    return size * kMostMessages <= bytes_ ? kMostMessages : bytes_ / size + 1;
  }

 private:
  std::size_t bytes_ = kMostCopiedBytes;
};

}  // namespace coney
