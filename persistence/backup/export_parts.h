#pragma once
// An export is a copy of some queues that no longer depends on their node or their Raft groups. It
// is a sequence of parts. As bytes, a part is its length in eight bytes, little endian, and then
// its fields (persistence/fields.h). Pure.

#include <optional>
#include <string>
#include <variant>

#include "persistence/storage_error.h"
#include "persistence/stored_ids.h"

namespace coney {

struct ExportedDefinitions {
  std::string database;  // The bytes of `definitions.sqlite`.
};
// The annotations of a lane come before its chunks, and its chunks ascend.
struct ExportedAnnotations {
  StoredQueueId lane{};
  QueuePosition position = 0;
  std::string annotations;
};
struct ExportedChunk {
  std::string bytes;
};
struct ExportedLane {
  StoredQueueId lane{};
  QueuePosition next_position = 0;
  std::string tracking;  // As StreamTracking::write() gives it.
};
// Follows all other parts of its queue.
struct ExportedQueue {
  StoredQueueId queue{};
  std::string gap;  // Why the copy may lack messages; empty if it is complete.
};
// The messages may need version 3 of the data directory.
struct ExportedStreamFormats {};

using ExportPart = std::variant<ExportedDefinitions, ExportedAnnotations, ExportedChunk,
                                ExportedLane, ExportedQueue, ExportedStreamFormats>;

void append_export_part(const ExportPart& part, std::string& bytes);

// Takes the bytes in any pieces, and holds one part and one piece at most.
class ExportParser {
 public:
  void feed(std::string_view bytes);
  // Returns nullopt until a part is whole. Error: kCorrupt.
  StorageResult<std::optional<ExportPart>> next();

 private:
  std::string bytes_;
  std::size_t taken_ = 0;
};

}  // namespace coney
