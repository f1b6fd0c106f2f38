#pragma once
// Takes one slice of a message queue's messages, lane by lane; see interfaces/browsing.h. Used on
// the queue's shard.

#include <cstdint>

#include "broker/queue/interfaces/browsing.h"

namespace coney {

class MessageQueue;

class QueueBrowser {
 public:
  // A copy for another replica also has the dead letters, and the messages whose removal is not
  // committed yet.
  enum class Purpose : std::uint8_t { kOperator, kCopy };

  QueueBrowser(MessageQueue& queue, const BrowseCall& call, Purpose purpose)
      : queue_(queue), call_(call), purpose_(purpose) {}

  // `then` is called at once, or when the disk has answered. The browser may be gone by then.
  void browse(const BrowseThen& then);

 private:
  struct LaneCursor;

  bool is_full() const {
    return slice_.messages.size() + slice_.passed >= call_.most || bytes_ >= BrowseCall::kMostBytes;
  }
  void answer_with_contents(const BrowseThen& then);
  bool look_forward(LaneCursor& at);
  bool look_backward(LaneCursor& at);
  bool look_at(const LaneCursor& at, QueuePosition position);
  bool stop_at_paged(LaneCursor& at, const PagedRange& range);

  MessageQueue& queue_;
  const BrowseCall& call_;
  const Purpose purpose_;
  BrowseSlice slice_;
  // The chunk of the slice's hollow messages. Such a slice has no message of another chunk.
  std::optional<BrowsedChunk> contents_;
  std::uint64_t bytes_ = 0;  // Of the messages in slice_.
};

}  // namespace coney
