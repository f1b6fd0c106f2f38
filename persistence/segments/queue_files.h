#pragma once
// Which files have chunks of which queues, whether these chunks are alive or not. A lane counts as
// its queue. One of the store's locks; any thread.

#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <vector>

#include "persistence/segments/segment_file.h"

namespace coney {

class QueueFiles {
 public:
  using FilePtr = std::shared_ptr<SegmentFile>;

  // A chunk of this lane is on its way to the writer.
  void expect(StoredQueueId lane);
  // That chunk is in the file, or in none if `file` is null.
  void arrived(StoredQueueId lane, const FilePtr& file);
  void add(StoredQueueId lane, const FilePtr& file);
  // The file has no chunks of these queues any more.
  void remove(SegmentNumber file, const std::set<StoredQueueId>& queues);
  void remove(SegmentNumber file);

  // Whether a file has a chunk of one of the queues, or may be about to get one.
  bool has_any(const std::set<StoredQueueId>& queues) const;
  // The oldest file comes first.
  std::vector<FilePtr> files_of(const std::set<StoredQueueId>& queues) const;

 private:
  struct Content {
    FilePtr file;
    std::set<StoredQueueId> queues;
  };

  mutable std::mutex mutex_;
  std::map<SegmentNumber, Content> files_;
  std::multiset<StoredQueueId> expected_;
};

}  // namespace coney
