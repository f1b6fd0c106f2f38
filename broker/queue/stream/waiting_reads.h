#pragma once
// The callers whose reads of a stream are under way. Each is answered when the core has its result,
// or at its deadline. Used on the stream's shard.

#include <cstdint>
#include <map>
#include <memory>
#include <utility>

#include "broker/queue/interfaces/queue_call.h"
#include "broker/queue/interfaces/stream_call.h"
#include "broker/queue/stream/stream_core.h"

namespace coney {

class StreamQueue;

class WaitingReads {
 public:
  // The stream outlives this object.
  explicit WaitingReads(StreamQueue& stream) : stream_(stream) {}

  void begin(const StreamReading& reading, std::uint32_t most_bytes, QueueCaller caller);
  // Answers the reads that the core has finished.
  void end_due();
  // Answers the reads whose deadline is at most `uptime`.
  void end_until(std::uint64_t uptime);

 private:
  struct WaitingRead {
    QueueCaller caller;
    std::uint64_t deadline = 0;  // An uptime.
  };

  void end(ReadNumber number);
  void arm_timer();

  StreamQueue& stream_;
  std::map<ReadNumber, WaitingRead> reads_;
  ReadNumber last_read_ = 0;
  std::uint64_t wakes_at_ = UINT64_MAX;
};

inline QueueAnswer answer_with(StreamAnswer answer) {
  return {.stream = std::make_shared<const StreamAnswer>(std::move(answer))};
}

}  // namespace coney
