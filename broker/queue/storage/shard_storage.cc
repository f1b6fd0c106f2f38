#include "broker/queue/storage/shard_storage.h"

#include <algorithm>
#include <cassert>
#include <random>

#include "broker/base/log/log.h"
#include "broker/model/message/stored_message.h"
#include "broker/queue/interfaces/stored_queue.h"

namespace coney {
namespace {

constexpr SegmentCookie kRetirementCookie = 0;
constexpr std::uint64_t kTicksPerPageAge = 20;   // 5 s
constexpr std::uint64_t kTicksPerUnlisting = 8;  // 2 s

}  // namespace

void ShardStorage::attach(NodeStorage& node) {
  node_ = &node;
  cache_.attach(node.budget(), index_of(shard_));
  queue_window_ = node.queue_window();
  // Ids of this process: a random start keeps them apart from those of earlier ones.
  std::random_device random;
  last_id_ = (std::uint64_t{random()} << 32 | random()) >> 8 |
             std::uint64_t{static_cast<std::uint8_t>(shard_)} << 56;
}

LogShard ShardStorage::log_shard() const {
  return static_cast<LogShard>(index_of(shard_));
}

std::uint64_t ShardStorage::new_id() {
  return ++last_id_;
}

// ---- what the turn has to say ----

BodyId ShardStorage::log_bodies(const MessageBatch& messages) {
  const BodyId first{last_id_ + 1};
  for (const MessageRef& message : messages.all()) {
    const StoredMessage stored(*message);
    batch_.body(BodyId{new_id()}, payload(stored, message));
  }
  return first;
}

void ShardStorage::confirm_when(Durability durability, const ConfirmMail& confirm) {
  assert(durability != Durability::kNone);
  auto& confirms = (durability == Durability::kFsync ? for_sync_ : for_write_).confirms;
  if (confirms.empty() || !confirms.back().join(confirm)) confirms.push_back(confirm);
}

void ShardStorage::tell_when(Durability durability, QueueId queue) {
  assert(durability != Durability::kNone);
  (durability == Durability::kFsync ? for_sync_ : for_write_).queues.push_back(queue);
}

void ShardStorage::call_when(Durability durability, Done then) {
  assert(durability != Durability::kNone);
  (durability == Durability::kFsync ? for_sync_ : for_write_).others.push_back(std::move(then));
}

// ---- transactions ----

void ShardStorage::begin_part(TxId id) {
  open_part_ = id;
  records_before_ = batch_.records();
  batch_.begin_tx(id);
}

bool ShardStorage::end_part() {
  open_part_ = {};
  batch_.end_tx();
  return std::exchange(part_follows_, false) || batch_.records() != records_before_;
}

void ShardStorage::commit(TxId id, Durability durability, bool logged, std::vector<ShardId> others,
                          Done done) {
  const std::size_t answers = others.size();
  Commit commit{durability, logged, std::move(others), answers, std::move(done)};
  if (answers == 0) return finish(id, std::move(commit));
  commits_.emplace(id, std::move(commit));
}

void ShardStorage::part_logged(TxId id, bool logged, bool lost) {
  const auto at = commits_.find(id);
  at->second.logged = at->second.logged || logged;
  at->second.lost = at->second.lost || lost;
  if (--at->second.answers != 0) return;
  Commit commit = std::move(at->second);
  commits_.erase(at);
  finish(id, std::move(commit));
}

// What every shard has logged of it stands in front of this.
void ShardStorage::finish(TxId id, Commit commit) {
  if (commit.lost) commit.done = [done = std::move(commit.done)](bool) { done(false); };
  if (!commit.logged) {
    batch_.abort_tx(id);  // The log keeps its files until it hears of the end.
    return commit.done(true);
  }
  batch_.commit_tx(id);
  const bool waits = commit.durability != Durability::kNone;
  Waiting& waiting = commit.durability == Durability::kFsync ? for_sync_ : for_write_;
  waiting.others.push_back([this, id, others = std::move(commit.others),
                            done = waits ? commit.done : Done()](bool durable) {
    transaction_ended(id);
    for (ShardId other : others) host_.end_transaction(other, id);
    if (done) done(durable);
  });
  if (!waits) commit.done(true);
}

void ShardStorage::transaction_ended(TxId id) {
  const auto at = joined_.find(id);
  if (at == joined_.end()) return;
  for (QueueId queue : at->second) {
    if (StoredQueue* joined = host_.find_stored(queue)) joined->transaction_ended(id);
  }
  joined_.erase(at);
}

bool ShardStorage::congested() const {
  return attached() && node_->congested();
}

void ShardStorage::write_marks() {
  if (!attached()) return;
  const auto written = marks_.write(node_->delivery_map());
  if (!std::exchange(marks_fail_, !written) && !written) {
    log::error(log::Category::kStorage,
               "messages may be delivered again without the redelivered flag after a restart: {}",
               written.error().message);
  }
}

bool ShardStorage::claim_room(std::uint64_t bytes) {
  const bool has_room = node_->claim_room(bytes);
  if (!std::exchange(lacks_room_, !has_room) && !has_room)
    log::warning(log::Category::kStorage,
                 "replicated queues refuse messages for which the disk has no room");
  if (!has_room) return false;
  claimed_bytes_ += bytes;
  return true;
}

void ShardStorage::submit() {
  cached_pages_.follow();
  cache_.end_turn([this] { return takes_evictions(); });
  write_marks();
  submit_batch();
  entry_room_ = attached() && node_->is_disk_full() ? 0 : kUnclaimedRoom;
  if (claimed_bytes_ != 0) node_->end_claim(std::exchange(claimed_bytes_, 0));
}

void ShardStorage::unlist_discarded() {
  if (!node_->forget_earlier_chunks(discarded_)) with_stale_chunks_.merge(discarded_);
  discarded_.clear();
}

void ShardStorage::submit_batch() {
  if (!discarded_.empty()) unlist_discarded();
  // Even an empty part of a transaction has to reach the log before the transaction's end.
  if (batch_.empty() && batch_.transactions().empty() && for_sync_.empty() && for_write_.empty())
    return;
  const LogWish wish = !for_sync_.empty()    ? LogWish::kSynced
                       : !for_write_.empty() ? LogWish::kWritten
                                             : LogWish::kNothing;
  const LogSequence sequence = node_->log().submit(log_shard(), std::move(batch_), wish);
  hand_over(for_sync_, waiting_for_sync_, sequence);
  hand_over(for_write_, waiting_for_write_, sequence);
  ++turn_;
}

void ShardStorage::hand_over(Waiting& waiting, std::deque<Waiting>& to, LogSequence sequence) {
  if (waiting.empty()) return;
  waiting.sequence = sequence;
  to.push_back(std::exchange(waiting, {}));
}

void ShardStorage::after_mail() {
  if (!attached()) return;
  congested_ = congested();
  if (std::exchange(epoch_is_new_, false)) node_->log().seen_epoch(log_shard(), epoch_);
  if (std::exchange(retirement_.finished, false)) {
    std::uint64_t checkpoint_bytes = 0;
    for (const auto& [epoch, bytes] : retirement_.checkpoint_bytes) checkpoint_bytes += bytes;
    node_->log().moved(log_shard(), retirement_.up_to, checkpoint_bytes);
    start_retirement();  // of a newer one that was asked for meanwhile
  }
}

// ---- who waits ----

void ShardStorage::settle(std::deque<Waiting>& waiting, LogSequence up_to, bool durable) {
  while (!waiting.empty() && waiting.front().sequence <= up_to) {
    Waiting done = std::move(waiting.front());
    waiting.pop_front();
    for (ConfirmMail& confirm : done.confirms) {
      confirm.accepted = durable;
      host_.confirm(confirm);
    }
    for (Done& other : done.others) other(durable);
    for (QueueId id : done.queues) {
      if (StoredQueue* queue = host_.find_stored(id)) queue->logged(durable);
    }
  }
}

void ShardStorage::handle(LogNewsMail& mail) {
  switch (mail.kind) {
    case LogNewsMail::Kind::kWritten:
      settle(waiting_for_write_, LogSequence{mail.number}, true);
      break;
    case LogNewsMail::Kind::kSynced:
      settle(waiting_for_write_, LogSequence{mail.number}, true);
      settle(waiting_for_sync_, LogSequence{mail.number}, true);
      break;
    case LogNewsMail::Kind::kFailed:
      settle(waiting_for_write_, LogSequence{mail.number}, false);
      settle(waiting_for_sync_, LogSequence{mail.number}, false);
      break;
    case LogNewsMail::Kind::kRecovered:
      retirement_.doubtful = LogEpoch{mail.number};
      start_retirement();
      break;
    case LogNewsMail::Kind::kEpoch:
      epoch_ = LogEpoch{mail.number};
      epoch_is_new_ = true;
      break;
    case LogNewsMail::Kind::kRetire:
      retirement_.wanted = std::max(retirement_.wanted, std::optional(LogEpoch{mail.number}));
      start_retirement();
      break;
  }
  host_.storage_news();
}

// ---- moving out of the log ----

template <typename Visit>
void ShardStorage::for_each_tenant(Visit visit) {
  host_.visit_queues([&](StoredQueue& queue) { queue.visit_tenants(visit); });
}

template <typename Visit>
void ShardStorage::for_each_logging_tenant(Visit visit) {
  for_each_tenant([&](DiskTenant& tenant) {
    if (tenant.logs()) visit(tenant);
  });
}

void ShardStorage::start_retirement() {
  if (retirement_.running || retirement_.finished) return;
  if (retirement_.doubtful && *retirement_.doubtful < epoch_) {
    retirement_.wanted = std::max(retirement_.wanted, retirement_.doubtful);
  }
  if (!retirement_.wanted) return;
  // What a restart brings to queues that wait for it is in the log's oldest files.
  if (host_.restoring()) return;
  retirement_.up_to = *std::exchange(retirement_.wanted, std::nullopt);
  retirement_.running = true;
  for_each_logging_tenant([&](DiskTenant& tenant) { tenant.move_out(retirement_.up_to); });
  node_->segments().sync(*this, kRetirementCookie);
}

void ShardStorage::end_retirement(bool synced) {
  retirement_.running = false;
  bool done = synced;
  for_each_logging_tenant(
      [&](DiskTenant& tenant) { done = done && tenant.has_moved_out(retirement_.up_to); });
  if (!done) {  // tried again with the next tick
    retirement_.wanted = std::max(retirement_.wanted, std::optional(retirement_.up_to));
    retry_chunks_ = true;
    return;
  }
  const bool whole = retirement_.doubtful && *retirement_.doubtful <= retirement_.up_to;
  const std::size_t bytes_before = batch_.bytes();
  for_each_logging_tenant([&](DiskTenant& tenant) { tenant.moved_out(retirement_.up_to, whole); });
  auto& checkpoints = retirement_.checkpoint_bytes;
  checkpoints.erase(checkpoints.begin(), checkpoints.upper_bound(retirement_.up_to));
  checkpoints[epoch_] += batch_.bytes() - bytes_before;
  if (whole) retirement_.doubtful.reset();
  retirement_.finished = true;
}

void ShardStorage::tick() {
  if (!attached()) return;
  queue_window_ = node_->queue_window();
  if (std::exchange(retry_chunks_, false)) {
    node_->refused(-std::exchange(refused_bytes_, 0));  // on their way again
    host_.visit_queues([](StoredQueue& queue) { queue.retry_disk(); });
  }
  ++ticks_;
  cache_.tick();
  if (ticks_ % kTicksPerUnlisting == 0) {
    std::erase_if(with_stale_chunks_,
                  [this](StoredQueueId queue) { return node_->forget_earlier_chunks({queue}); });
  }
  if (ticks_ % kTicksPerPageAge == 0) stream_pages_.age();
  start_retirement();
  for (Leaving& leaving : leaving_) go_on(leaving);
  if (ticks_ >= next_space_tick_) tell_space();
  host_.storage_news();
}

// ---- segments that are to go ----

void ShardStorage::handle(CompactMail& mail) {
  leaving_.push_back({mail.compaction->file, mail.compaction});
}

// A move can join another move out of the same file until that one has asked for its sync.
bool ShardStorage::begin_move(const std::shared_ptr<SegmentFile>& file) {
  for (const Leaving& leaving : leaving_) {
    if (leaving.begun && leaving.file == file) return leaving.cookie == 0;
  }
  leaving_.push_back({.file = file, .compaction = nullptr, .begun = true});
  return true;
}

// Two moves out of one file must not overlap: the first would release the old places of the second
// before its copies are synced.
bool ShardStorage::is_being_left(const std::shared_ptr<SegmentFile>& file) const {
  return std::ranges::any_of(
      leaving_, [&file](const Leaving& leaving) { return leaving.begun && leaving.file == file; });
}

void ShardStorage::go_on(Leaving& leaving) {
  if (leaving.cookie != 0 || host_.restoring()) return;
  const auto& file = leaving.file;
  if (!leaving.begun) {
    if (is_being_left(file)) return;
    leaving.begun = true;
    for_each_tenant([&](DiskTenant& tenant) { tenant.leave(file); });
  }
  bool moving = false;
  for_each_tenant([&](DiskTenant& tenant) { moving = moving || tenant.is_leaving(file); });
  if (moving) return;
  // Chunks of a spill file may have gone to a durable one.
  leaving.cookie = ++last_cookie_;
  node_->segments().sync(*this, leaving.cookie, file);
}

void ShardStorage::finish(const Leaving& leaving) {
  for_each_tenant([&](DiskTenant& tenant) { tenant.left(leaving.file); });
  if (leaving.compaction && --leaving.compaction->shards_left == 0) {
    node_->segments().compaction_ended(leaving.file);
  }
}

void ShardStorage::handle(SegmentsSyncedMail& mail) {
  if (mail.cookie == kRetirementCookie) return end_retirement(mail.ok);
  const auto at = std::find_if(leaving_.begin(), leaving_.end(), [&](const Leaving& leaving) {
    return leaving.cookie == mail.cookie;
  });
  if (at == leaving_.end()) return;
  if (!mail.ok) {  // again with the next tick
    at->cookie = 0;
    return;
  }
  finish(*at);
  leaving_.erase(at);
}

// The more queues there are, the more rarely they are asked.
void ShardStorage::tell_space() {
  constexpr std::uint64_t kTenantsPerTick = 250;
  std::uint64_t tenants = 0;
  std::vector<QueueSpace> spaces;
  for_each_tenant([&](const DiskTenant& tenant) {
    ++tenants;
    const QueueSpace space = tenant.space();
    if (space.chunks == 0) return;
    if (!spaces.empty() && spaces.back().queue == space.queue) {  // another lane
      spaces.back().live_bytes += space.live_bytes;
      spaces.back().chunks += space.chunks;
      spaces.back().files += space.files;
      spaces.back().file_bytes += space.file_bytes;
    } else {
      spaces.push_back(space);
    }
  });
  const std::size_t count = std::min(spaces.size(), kMostSpaces);
  std::partial_sort(spaces.begin(), spaces.begin() + static_cast<std::ptrdiff_t>(count),
                    spaces.end(),
                    [](const auto& a, const auto& b) { return a.live_bytes > b.live_bytes; });
  spaces.resize(count);
  next_space_tick_ = ticks_ + kTicksPerSpace + tenants / kTenantsPerTick;
  node_->tell_space(shard_, std::move(spaces));
}

// ---- chunks ----

SegmentCookie ShardStorage::remember(const LaneId& lane, ChunkNumber number, std::int64_t bytes) {
  requests_.emplace(++last_cookie_, Request{lane, number, bytes, {}});
  return last_cookie_;
}

ShardStorage::Request ShardStorage::forget(SegmentCookie cookie) {
  const auto at = requests_.find(cookie);
  Request request = std::move(at->second);
  requests_.erase(at);
  return request;
}

void ShardStorage::write(const LaneId& lane, ChunkNumber number,
                         std::shared_ptr<const Chunk> chunk) {
  const auto bytes = static_cast<std::int64_t>(chunk->bytes().size());
  // A chunk that follows the discard must stay listed.
  const StoredQueueId queue = stored_queue(chunk->header().queue);
  if (discarded_.contains(queue)) unlist_discarded();
  if (has_stale_chunks(queue)) {
    return chunk_written(remember(lane, number, bytes),
                         StorageError{StorageErrorCode::kIo, "discarded messages are in the way"});
  }
  node_->segments().write(std::move(chunk), *this, remember(lane, number, bytes));
}

void ShardStorage::read(const LaneId& lane, ChunkNumber number, const ChunkRef& place) {
  waiting_reads_.emplace_back(remember(lane, number, place.length), place);
  start_reads();
}

void ShardStorage::start_reads() {
  constexpr std::uint64_t kMostReading = std::uint64_t{4} << 20;
  for (; !waiting_reads_.empty() && reading_bytes_ < kMostReading; waiting_reads_.pop_front()) {
    const auto& [cookie, place] = waiting_reads_.front();
    reading_bytes_ += place.length;
    node_->segments().read(place, *this, cookie);
  }
}

void ShardStorage::abandon_requests(QueueId queue) {
  for (auto& [cookie, request] : requests_) {
    if (request.lane.queue == queue) request.lane = {};
  }
}

void ShardStorage::read_once(const ChunkRef& place, ChunkThen then) {
  const SegmentCookie cookie = remember({}, {}, place.length);
  requests_.at(cookie).then = std::move(then);
  node_->segments().read(place, *this, cookie);
}

void ShardStorage::handle(ChunkWrittenMail& mail) {
  const Request request = forget(mail.cookie);
  if (!*mail.place) {
    retry_chunks_ = true;
    refused_bytes_ += request.bytes;
    node_->refused(request.bytes);
  }
  if (StoredQueue* queue = host_.find_stored(request.lane.queue)) {
    queue->chunk_written(request.lane.level, request.number, std::move(*mail.place));
  } else if (*mail.place) {
    LiveChunk(**mail.place).release_rest();
  }
  host_.storage_news();
}

void ShardStorage::handle(ChunkReadMail& mail) {
  const Request request = forget(mail.cookie);
  if (request.then) return request.then(std::move(*mail.chunk));
  reading_bytes_ -= static_cast<std::uint64_t>(request.bytes);
  start_reads();
  const bool damaged = !*mail.chunk && mail.chunk->error().code == StorageErrorCode::kCorrupt;
  if (damaged) node_->tell_damage(static_cast<std::uint64_t>(request.bytes));
  retry_chunks_ = retry_chunks_ || !*mail.chunk;
  if (StoredQueue* queue = host_.find_stored(request.lane.queue)) {
    queue->chunk_read(request.lane.level, request.number, std::move(*mail.chunk));
  }
}

// ---- from other threads ----

void ShardStorage::written(LogSequence up_to) {
  mail(LogNewsMail{LogNewsMail::Kind::kWritten, static_cast<std::uint64_t>(up_to)});
}
void ShardStorage::synced(LogSequence up_to) {
  mail(LogNewsMail{LogNewsMail::Kind::kSynced, static_cast<std::uint64_t>(up_to)});
}
void ShardStorage::failed(LogSequence up_to, const StorageError& error) {
  node_->log_failed(error);
  mail(LogNewsMail{LogNewsMail::Kind::kFailed, static_cast<std::uint64_t>(up_to)});
}
void ShardStorage::recovered(LogEpoch up_to) {
  node_->log_recovered();
  mail(LogNewsMail{LogNewsMail::Kind::kRecovered, static_cast<std::uint64_t>(up_to)});
}
void ShardStorage::epoch(LogEpoch now) {
  mail(LogNewsMail{LogNewsMail::Kind::kEpoch, static_cast<std::uint64_t>(now)});
}
void ShardStorage::retire(LogEpoch up_to) {
  mail(LogNewsMail{LogNewsMail::Kind::kRetire, static_cast<std::uint64_t>(up_to)});
}

void ShardStorage::chunk_written(SegmentCookie cookie, StorageResult<ChunkRef> where) {
  mail(ChunkWrittenMail{cookie, std::make_unique<StorageResult<ChunkRef>>(std::move(where))});
}
void ShardStorage::chunk_read(SegmentCookie cookie,
                              StorageResult<std::shared_ptr<const Chunk>> chunk) {
  mail(ChunkReadMail{
      cookie, std::make_unique<StorageResult<std::shared_ptr<const Chunk>>>(std::move(chunk))});
}
void ShardStorage::segments_synced(SegmentCookie cookie, StorageResult<void> result) {
  mail(SegmentsSyncedMail{cookie, result.has_value()});
}

}  // namespace coney
