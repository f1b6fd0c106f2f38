#pragma once
// Stores the parts of another broker's stream under their own offsets and times. Its progress is
// two marks among the stream's publishing ids, so it is as safe as the messages. Used on the shard
// of the stream or of its leader.

#include <optional>

#include "broker/queue/interfaces/queue_call.h"

namespace coney {

class StreamQueue;

class StreamImporter {
 public:
  // The stream outlives this object.
  explicit StreamImporter(StreamQueue& stream) : stream_(stream) {}

  std::optional<QueueAnswer> take(const CopyEntries& part, QueueCaller&& caller);
  // The next message gets this offset, unless the stream has ever been given one.
  void begin_at(QueuePosition offset);
  QueuePosition copied_end() const;
  bool is_busy() const { return is_busy_; }
  void resign() { is_busy_ = false; }
  static bool is_mark(const TrackedValue& publisher);

 private:
  QueuePosition free_offset() const;
  bool meets_own_messages(const CopyEntries& part) const;
  void add(const StreamMessage& run);
  void store(const StreamMessage& run);
  void track(const TrackOperation& operation);
  void complete(const CopyEntries& part, const QueueCaller& caller);

  StreamQueue& stream_;
  bool is_busy_ = false;
};

}  // namespace coney
