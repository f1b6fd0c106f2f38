#pragma once
// Reads a chunk as RabbitMQ stores it. A chunk has messages, and then their publishers' ids in a
// trailer; or newly stored offsets; or, at the beginning of a segment, all offsets and ids. Each
// kind uses up offsets. Pure.

#include "broker/queue/interfaces/stream_call.h"

namespace coney::moving {

// Appends the chunk to the part, unless it ends before `part.next`. Returns false, and leaves the
// part as it was, if the chunk is damaged.
bool add_chunk(std::string_view chunk, CopyEntries& part);
// Whether the chunk has messages in front of `end` that arrived after `time`.
bool has_later_messages(std::string_view chunk, QueuePosition end, std::uint64_t time);

}  // namespace coney::moving
