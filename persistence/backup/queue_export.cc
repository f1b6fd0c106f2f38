#include "persistence/backup/queue_export.h"

#include <algorithm>
#include <cassert>
#include <iterator>

#include "persistence/groups/stored_identity.h"

namespace coney {
namespace {

// Nobody knows which queues had data in a damaged part of a file.
std::string gap_of(const WantedQueue& queue, const Recovery& found) {
  if (!found.log.problems.empty()) return found.log.problems.front();
  if (!found.segments.report.errors.empty()) return found.segments.report.errors.front().message;
  if (!queue.is_replicated) return {};
  const auto group = found.groups.find(queue.id);
  const bool is_whole = group != found.groups.end() && !group->second.promise &&
                        !group->second.before_gap && !group->second.newest_members().empty();
  return is_whole ? "" : "the replica on the disk is unfinished";
}

ExportedLane end_of_lane(StoredQueueId id, const RecoveredQueue& lane) {
  OperationWriter tracking;
  if (lane.tracking) lane.tracking->write(tracking);
  return {id, lane.next_position, tracking.empty() ? "" : std::string(*tracking.take())};
}

}  // namespace

QueueExport::QueueExport(DataDirectoryPaths paths, ExportOrder order)
    : paths_(std::move(paths)), order_(std::move(order)) {}

StorageResult<void> QueueExport::read(FileSystem& view, bool is_last) {
  assert(!files_);
  const auto identity = read_identity(paths_);
  if (!identity) return identity.error();
  std::vector<StoredQueueId> ids;
  for (const WantedQueue& queue : order_.queues) {
    if (is_last || !queue.is_stream) ids.push_back(queue.id);
  }
  auto found = recover_for_copy(view, paths_, ids, identity->since, order_.from);
  if (!found) return found.error();
  for (const WantedQueue& queue : order_.queues) {
    std::string& gap = queues_[queue.id].gap;
    if (gap.empty() && found->queues.contains(queue.id)) gap = gap_of(queue, *found);
  }
  for (auto& [id, lane] : found->queues) add_lane(id, std::move(lane));
  if (is_last) files_ = &view;
  owes_stream_formats_ = DataDirectory::has_stream_formats(paths_);
  return {};
}

void QueueExport::add_lane(StoredQueueId id, RecoveredQueue found) {
  RecoveredQueue& lane = queues_.at(stored_queue(id)).lanes[id];
  std::ranges::move(found.chunks, std::back_inserter(lane.chunks));
  std::ranges::move(found.messages, std::back_inserter(lane.messages));
  lane.annotations.merge(found.annotations);
  lane.tracking = std::move(found.tracking);
  QueuePosition& from = order_.from[id];
  lane.next_position = from = std::max(from, found.next_position);
}

std::optional<ExportPart> QueueExport::next() {
  assert(files_);
  if (std::exchange(owes_stream_formats_, false)) return ExportedStreamFormats{};
  if (queues_.empty()) return std::nullopt;
  auto& [id, queue] = *queues_.begin();
  while (!queue.lanes.empty() && (queue.gap.empty() || order_.passes_gaps)) {
    if (auto part = next_of_first_lane(queue)) return part;
  }
  ExportedQueue end{id, std::move(queue.gap)};
  messages_.reset();
  queues_.erase(queues_.begin());
  return end;
}

// Returns nullopt at a gap.
std::optional<ExportPart> QueueExport::next_of_first_lane(Queue& queue) {
  auto& [id, lane] = *queue.lanes.begin();
  if (!lane.annotations.empty()) {
    const auto first = lane.annotations.extract(lane.annotations.begin());
    return ExportedAnnotations{id, first.key(), std::move(first.mapped())};
  }
  if (!messages_) messages_.emplace(*files_, id, lane);
  const auto chunk = messages_->next();
  if (!chunk) {
    queue.gap = "some messages cannot be read: " + chunk.error().message;
    return std::nullopt;
  }
  if (*chunk) return ExportedChunk{std::string((*chunk)->bytes())};
  ExportedLane end = end_of_lane(id, lane);
  messages_.reset();
  queue.lanes.erase(queue.lanes.begin());
  return end;
}

}  // namespace coney
