#pragma once
// Applies retention to a stream: it knows the limits and the ages of the messages, and deletes the
// oldest chunks. Used on the stream's shard.

#include <cstddef>
#include <cstdint>
#include <vector>

#include "broker/model/arguments/queue_settings.h"
#include "broker/queue/stream/stream_core.h"

namespace coney {

class StreamQueue;

class StreamTrimmer {
 public:
  // The stream outlives this object.
  explicit StreamTrimmer(StreamQueue& stream) : stream_(stream) {}

  void set_limits(const QueueSettings& settings);
  std::size_t chunk_bytes() const { return limits_.chunk_bytes; }
  bool has_retention() const { return limits_.most_bytes || limits_.max_age; }
  void trim();
  // The stream is about to discard all its messages.
  void forget_ages();
  // This replica has become the leader.
  void lead();
  void arm_timer();
  void on_time();

 private:
  void log_retention();
  void note_age();
  void seal_old_tail();

  StreamQueue& stream_;
  StreamLimits limits_;
  // The stream had the messages in front of `end` at this uptime.
  struct AgeMark {
    std::uint64_t uptime = 0;
    QueuePosition end = 0;
  };
  std::vector<AgeMark> age_marks_;       // The oldest first.
  QueuePosition aged_end_ = 0;           // The messages in front of it have been here for max_age.
  std::uint64_t wakes_at_ = UINT64_MAX;  // An uptime.
};

}  // namespace coney
