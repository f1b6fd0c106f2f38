#pragma once
// What a data directory has of one queue, as recovery gives it to the queue.

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "persistence/groups/stream_tracking.h"
#include "persistence/recovery/position_counts.h"
#include "persistence/segments/segment_file.h"
#include "persistence/stored_ids.h"

namespace coney {

struct RecoveredMessage {
  QueuePosition position = 0;
  MessageFacts facts;
  std::shared_ptr<const std::string> payload;  // prefix and data; shared by the queues it went to
};

struct RecoveredChunk {
  ChunkRef place;
  PositionRange positions;
  std::uint32_t count = 0;           // of messages that live; not those that are left_out
  std::uint32_t written = 0;         // of messages in it
  std::vector<PositionRange> lives;  // where those are; empty: all of it lives
  // What the log has said of its messages' counts: they were given back, and of these counts and
  // those in the chunk the higher ones hold. Ascending.
  std::vector<CountedRange> counts;
};

struct RecoveredQueue {
  QueuePosition next_position = 0;
  QueuePosition delivered = 0;             // everything in front of it may have been delivered
  std::vector<RecoveredChunk> chunks;      // ascending, disjoint
  std::vector<RecoveredMessage> messages;  // ascending, in no chunk
  // Where chunks lie of which nothing lives. The log alone knows that.
  std::vector<std::shared_ptr<SegmentFile>> left_behind;
  // Of these the log knows no end: they had left when a chunk was written around them, and what
  // said so did not reach the disk. The log has to be told, as chunks do not stay. The orphans of
  // a stream (recovered_tracking.h) are here too.
  std::vector<PositionRange> unsaid;
  std::map<QueuePosition, std::string> annotations;  // See LogBatch::annotated().
  std::shared_ptr<StreamTracking> tracking;          // Null for most queues.
  // The log lacks some of the publishing ids before those in `tracking`, and has to be told all.
  bool has_tracking_gaps = false;

  std::uint64_t count_in_log() const {  // The number of positions that `messages` occupy.
    std::uint64_t count = messages.size();
    for (const RecoveredMessage& message : messages) count += message.facts.further;
    return count;
  }
  std::uint64_t count() const {  // of messages
    std::uint64_t count = count_in_log();
    for (const RecoveredChunk& chunk : chunks) count += chunk.count;
    return count;
  }
  bool is_empty() const { return chunks.empty() && messages.empty() && left_behind.empty(); }
};

// What a lane of a queue (stored_ids.h) has.
struct RecoveredLane {
  QueueLevel level = 0;
  RecoveredQueue queue;
};

}  // namespace coney
