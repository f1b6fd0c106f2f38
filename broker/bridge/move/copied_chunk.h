#pragma once
// Reads a chunk as RabbitMQ stores it. A chunk has messages, and then their publishers' ids in a
// trailer; or newly stored offsets; or, at the beginning of a segment, all offsets and ids. Each
// kind uses up offsets. Pure.

#include <map>

#include "broker/queue/interfaces/stream_call.h"

namespace coney::moving {

// An offset that is stored as a segment begins is only in that segment's first chunk, among all
// older ones. Those must not undo what a consumer has stored here since it has moved.
class KnownOffsets {
 public:
  // `of_copy` are the offsets that the stream here has.
  explicit KnownOffsets(const std::vector<TrackedValue>& of_copy = {});

  bool is_news(const TrackedValue& offset) const;
  void note(const TrackedValue& offset);

 private:
  struct Known {
    std::uint64_t value = 0;
    bool is_of_source = false;
  };
  std::map<std::string, Known> by_name_;
};

// Appends the chunk to the part, unless it ends before `part.next`. Returns false, and leaves the
// part as it was, if the chunk is damaged.
bool add_chunk(std::string_view chunk, CopyEntries& part, KnownOffsets& known);
// Whether the chunk has messages in front of `end` that arrived after `time`.
bool has_later_messages(std::string_view chunk, QueuePosition end, std::uint64_t time);

}  // namespace coney::moving
