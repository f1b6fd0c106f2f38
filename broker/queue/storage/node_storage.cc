#include "broker/queue/storage/node_storage.h"

#include <algorithm>
#include <cassert>
#include <unordered_map>

#include "broker/base/log/log.h"
#include "broker/queue/storage/compaction.h"
#include "broker/queue/storage/shard_storage.h"
#include "persistence/inventory/inventory.h"
#include "persistence/recovery/missing_logs.h"
#include "persistence/segments/unlisting.h"

namespace coney {
namespace {

constexpr auto kCategory = log::Category::kStorage;

void report(const Recovery& recovery) {
  std::uint64_t messages = 0;
  for (const auto& [id, queue] : recovery.queues) messages += queue.count();
  log::info(kCategory, "{} messages in {} queues: {} chunks in segments, {} records in the log",
            messages, recovery.queues.size(), recovery.segments.report.chunks,
            recovery.log.records);
  for (const StorageError& error : recovery.segments.report.errors) {
    log::error(kCategory, "{}", error.message);
  }
  for (const std::string& loss : recovery.segments.report.incomplete_files) {
    log::error(kCategory, "{}; only replicated queues can get its messages back", loss);
  }
  for (const std::string& write : recovery.segments.report.unfinished) {
    log::warning(kCategory, "{}", write);
  }
  for (const std::string& problem : recovery.log.problems) log::error(kCategory, "{}", problem);
  std::uint64_t lost = 0;
  for (const auto& [id, queue] : recovery.lost) lost += queue.count();
  if (lost != 0) {
    log::error(kCategory,
               "the definitions are older than the messages: {} messages of unknown queues "
               "are in quarantine/ now",
               lost);
  }
}

std::unordered_map<StoredQueueId, std::vector<RecoveredLane>> lanes_by_queue(Recovery& recovery) {
  std::unordered_map<StoredQueueId, std::vector<RecoveredLane>> lanes;
  for (auto& [id, queue] : recovery.queues) {
    lanes[stored_queue(id)].push_back({stored_level(id), std::move(queue)});
  }
  return lanes;
}

DamageCounts damage_of(const Recovery& recovery) {
  const SegmentScanReport& segments = recovery.segments.report;
  return {
      .log_blocks = recovery.log.bad_blocks,
      .log_records = recovery.log.lost_records,
      .chunks = segments.damaged_chunks,
      .chunk_bytes = segments.damaged_bytes,
      .messages = segments.damaged_messages,
      .incomplete_files = segments.incomplete_files.size() + recovery.log.incomplete_files.size()};
}

}  // namespace

StorageResult<std::unique_ptr<NodeStorage>> NodeStorage::open(const StorageOptions& options,
                                                              const DataDirectoryPaths& directory,
                                                              std::vector<ShardStorage*> shards,
                                                              const std::vector<KnownQueue>& queues,
                                                              StoredQueueId next,
                                                              LogFileNumber member_since) {
  std::unique_ptr<NodeStorage> storage(new NodeStorage(options, directory, std::move(shards)));
  (void)storage->reserve_.claim(DiskUse::kStart, 0);  // Recovery makes small writes.
  auto marks =
      DeliveryMap::open(*options.files, directory.deliveries_path(), directory.quarantine_path());
  if (!marks) return marks.error();
  storage->delivery_map_ = std::move(*marks);
  std::vector<StoredQueueId> known;
  for (const KnownQueue& queue : queues) known.push_back(queue.stored_id);
  auto recovery =
      recover(*options.files, directory, {known, next, member_since}, storage->delivery_map_.get());
  if (!recovery) return recovery.error();
  report(*recovery);
  storage->last_queue_ = recovery->last_queue;
  storage->damage_ = damage_of(*recovery);
  const LogReport& log = recovery->log;
  storage->first_file_ = log.history.next;
  storage->has_damaged_log_ = !log.problems.empty() && log.last_problem >= member_since;
  storage->delivery_map_->keep_only(known);
  storage->recovery_ = std::make_unique<Recovery>(std::move(*recovery));
  storage->queues_ = queues;
  return storage;
}

StorageResult<void> NodeStorage::start(const DataDirectoryPaths& directory) {
  const std::unique_ptr<Recovery> recovery = std::move(recovery_);
  assert(recovery);
  use_delivery_map(*recovery);
  if (const auto unlisted = unlist_chunks(*options_.files, recovery->behind_gaps); !unlisted) {
    // A node has to start on a full disk, where a file may have got no directory.
    if (unlisted.error().code != StorageErrorCode::kNoSpace) return unlisted;
    trouble(unlisted.error());
  }
  if (auto started = start_writers(directory, *recovery); !started) return started;
  const auto forgotten =
      forget_missing_logs(*options_.files, directory, recovery->log.incomplete_files);
  if (!forgotten) trouble(forgotten.error());
  auto lanes = lanes_by_queue(*recovery);
  for (const KnownQueue& queue : std::exchange(queues_, {})) {
    RestoreQueueMail mail{queue.id, std::move(lanes[queue.stored_id]), std::nullopt};
    const auto group = recovery->groups.find(queue.stored_id);
    if (group != recovery->groups.end()) mail.group = std::move(group->second);
    shards_[index_of(queue.id.shard)]->mail(std::move(mail));
  }
  return {};
}

bool NodeStorage::forget_earlier_chunks(std::set<StoredQueueId> queues) {
  const auto unlisted = segments().unlist(std::move(queues));
  if (!unlisted) {
    log::error(kCategory, "a replica waits, because its discarded messages cannot be removed: {}",
               unlisted.error().message);
  }
  return unlisted.has_value();
}

// After a power loss any message may have been delivered. A queue with other replicas knows better,
// because its leaders commit how far they deliver.
void NodeStorage::use_delivery_map(Recovery& recovery) {
  StorageResult<void> stored;
  if (delivery_map_->is_of_other_boot(options_.boot_id)) {
    DeliveryMarks marks;
    for (auto& [id, queue] : recovery.queues) {
      const auto group = recovery.groups.find(stored_queue(id));
      if (group != recovery.groups.end() && group->second.newest_members().size() > 1) {
        queue.delivered = delivery_map_->find(id).value_or(0);
        continue;
      }
      queue.delivered = std::max(queue.delivered, queue.next_position);
      if (const auto slot = delivery_map_->slot(id)) marks.set(*slot, queue.delivered);
    }
    stored = marks.write(*delivery_map_);
  }
  if (stored) stored = delivery_map_->begin_use(options_.boot_id);
  if (!stored) log::error(kCategory, "{}", stored.error().message);
  uses_delivery_map_ = bool(stored);
}

StorageResult<void> NodeStorage::start_writers(const DataDirectoryPaths& directory,
                                               const Recovery& recovery) {
  std::vector<LogSink*> sinks;
  for (ShardStorage* shard : shards_) {
    shard->attach(*this);
    sinks.push_back(shard);
  }
  SegmentOptions segment_options;
  segment_options.segment_bytes = options_.segment_bytes;
  segment_options.reserve = &reserve_;
  auto segments =
      SegmentStore::open(*options_.files, directory, recovery.segments, *this, segment_options);
  if (!segments) return segments.error();
  segments_ = std::move(*segments);
  auto inventory = Inventory::open(*options_.files, directory, Inventory::Part::kLog);
  if (!inventory) return inventory.error();
  LogOptions log_options;
  log_options.inventory = std::make_shared<Inventory>(std::move(*inventory));
  log_options.reserve = &reserve_;
  log_options.directory = directory.wal_path();
  log_options.file_bytes = options_.log_file_bytes;
  log_options.closed_files = options_.closed_log_files;
  log_options.has_damaged_history = !recovery.log.problems.empty();
  auto log = Log::open(*options_.files, log_options, recovery.log.history, std::move(sinks));
  if (!log) return log.error();
  log_ = std::move(*log);
  return {};
}

NodeStorage::~NodeStorage() {
  if (log_) {
    if (auto closed = log_->close(); !closed) {
      log::error(kCategory, "closing the log: {}", closed.error().message);
    }
  }
  segments_.reset();
  if (!delivery_map_) return;
  if (auto synced = uses_delivery_map_ ? delivery_map_->end_use() : delivery_map_->sync();
      !synced) {
    log::error(kCategory, "{}", synced.error().message);
  }
}

void NodeStorage::memory_used(std::uint64_t used, std::uint64_t limit) {
  budget_.measured(used, limit);
  // Full up to half of the limit, a sixteenth where the alarm is near.
  std::uint64_t window = options_.queue_window;
  if (used > limit / 2) window /= 2;
  if (used > limit / 10 * 7) window /= 8;
  queue_window_.store(window, std::memory_order_relaxed);
}

void NodeStorage::look_after_disk(std::uint64_t free_limit) {
  constexpr std::chrono::milliseconds kShrinkInterval{200};
  reserve_.set_free_limit(free_limit);
  if (format_has_failed_) raise_format();
  reserve_.restore();
  const auto now = std::chrono::steady_clock::now();
  if (now < shrinks_at_ || !reserve_.is_disk_low()) return;
  shrinks_at_ = now + kShrinkInterval;
  log_->shrink();
  segments_->shrink();
}

// A failure refuses no messages, because the version only protects them from a downgrade.
void NodeStorage::raise_format() {
  const std::lock_guard lock(format_mutex_);
  if (uses_stream_formats_ && !format_has_failed_) return;
  (void)reserve_.claim(DiskUse::kStart, 0);  // Some file systems need space to overwrite a block.
  const auto raised = DataDirectory::use_stream_formats(directory_);
  if (!format_has_failed_.exchange(!raised) && !raised) {
    log::error(kCategory, "cannot raise the version of the data directory, and will try again: {}",
               raised.error().message);
  }
  uses_stream_formats_.store(true, std::memory_order_release);
}

// Segments and the next log file may take all free space meanwhile, hence the margin.
bool NodeStorage::claim_room(std::uint64_t bytes) {
  const std::uint64_t needed = (claimed_bytes_ += bytes) + log_->pending_bytes();
  if (reserve_.allows(DiskUse::kLog, needed + std::min(needed, options_.log_file_bytes)))
    return true;
  end_claim(bytes);
  return false;
}

StorageResult<DeliverySlot> NodeStorage::delivery_slot(StoredQueueId queue) {
  auto slot = delivery_map_->slot(queue);
  if (slot || slot.error().code != StorageErrorCode::kNoSpace) return slot;
  (void)reserve_.claim(DiskUse::kStart, 0);
  return delivery_map_->slot(queue);
}

// The limit shrinks with the queues' window when memory is short.
std::uint64_t NodeStorage::most_pending() const {
  return std::clamp(3 * queue_window(), kMostPending / 16, kMostPending);
}

bool NodeStorage::congested() const {
  return log_->pending_bytes() > most_pending() || are_segments_congested();
}

bool NodeStorage::are_segments_congested() const {
  const std::uint64_t most = most_pending();
  return is_disk_full() || segments_->bytes_in_flight() > most ||
         refused_bytes_.load(std::memory_order_relaxed) > static_cast<std::int64_t>(most);
}

// ---- what the disk is used for ----

StorageSpace NodeStorage::space() const {
  StorageSpace space{segments_->space(), log_->status(), {}, {}};
  {
    std::lock_guard lock(space_mutex_);
    space.damage = damage_;
    for (const auto& queues : shard_spaces_) {
      space.queues.insert(space.queues.end(), queues.begin(), queues.end());
    }
  }
  std::sort(space.queues.begin(), space.queues.end(),
            [](const auto& a, const auto& b) { return a.live_bytes > b.live_bytes; });
  return space;
}

void NodeStorage::tell_space(ShardId shard, std::vector<QueueSpace> queues) {
  std::lock_guard lock(space_mutex_);
  shard_spaces_[index_of(shard)] = std::move(queues);
}

void NodeStorage::tell_damage(std::uint64_t bytes) {
  std::lock_guard lock(space_mutex_);
  ++damage_.chunks;
  damage_.chunk_bytes += bytes;
}

// ---- from the log's thread ----

void NodeStorage::log_failed(const StorageError& error) {
  if (std::exchange(log_is_failing_, true)) return;
  log::error(kCategory, "the log cannot be written, publishers get nacks: {}", error.message);
}

void NodeStorage::log_recovered() {
  if (!std::exchange(log_is_failing_, false)) return;
  log::notice(kCategory, "the log is written again");
}

// ---- from the segment store's threads ----

void NodeStorage::compact(std::shared_ptr<SegmentFile> file, std::vector<StoredChunk>) {
  auto compaction =
      std::make_shared<Compaction>(std::move(file), static_cast<std::uint32_t>(shards_.size()));
  for (ShardStorage* shard : shards_) shard->mail(CompactMail{compaction});
}

void NodeStorage::trouble(const StorageError& error) {
  log::error(kCategory, "{}", error.message);
}

}  // namespace coney
