#include "persistence/segments/queue_files.h"

#include <algorithm>

namespace coney {
namespace {

bool has_one_of(const auto& known, const std::set<StoredQueueId>& queues) {
  return std::ranges::any_of(queues, [&known](StoredQueueId each) { return known.contains(each); });
}

}  // namespace

void QueueFiles::expect(StoredQueueId lane) {
  const std::lock_guard lock(mutex_);
  expected_.insert(stored_queue(lane));
}

// In this order, has_any() is true throughout.
void QueueFiles::arrived(StoredQueueId lane, const FilePtr& file) {
  if (file) add(lane, file);
  const std::lock_guard lock(mutex_);
  expected_.extract(stored_queue(lane));
}

void QueueFiles::add(StoredQueueId lane, const FilePtr& file) {
  const std::lock_guard lock(mutex_);
  Content& content = files_[file->number()];
  if (!content.file) content.file = file;
  content.queues.insert(stored_queue(lane));
}

void QueueFiles::remove(SegmentNumber file, const std::set<StoredQueueId>& queues) {
  const std::lock_guard lock(mutex_);
  for (const StoredQueueId queue : queues) files_.at(file).queues.erase(queue);
}

void QueueFiles::remove(SegmentNumber file) {
  const std::lock_guard lock(mutex_);
  files_.erase(file);
}

bool QueueFiles::has_any(const std::set<StoredQueueId>& queues) const {
  const auto has_them = [&queues](const auto& file) {
    return has_one_of(file.second.queues, queues);
  };
  const std::lock_guard lock(mutex_);
  return has_one_of(expected_, queues) || std::ranges::any_of(files_, has_them);
}

std::vector<QueueFiles::FilePtr> QueueFiles::files_of(const std::set<StoredQueueId>& queues) const {
  std::vector<FilePtr> found;
  const std::lock_guard lock(mutex_);
  for (const auto& [number, content] : files_) {
    if (has_one_of(content.queues, queues)) found.push_back(content.file);
  }
  return found;
}

}  // namespace coney
