#include "persistence/segments/segment_writer.h"

#include <algorithm>
#include <cassert>
#include <string>
#include <utility>

#include "persistence/segments/segment_directory.h"
#include "persistence/segments/unlisting.h"
#include "persistence/thread_name.h"

namespace coney {
namespace {

// One gathered write: large enough that the system call does not count, and few enough pieces for
// it.
constexpr std::uint64_t kGroupBytes = 4 << 20;
constexpr std::size_t kGroupChunks = 256;

}  // namespace

SegmentWriter::SegmentWriter(Context context, const SegmentScan& found)
    : context_(std::move(context)) {
  for (const StoredChunk& chunk : found.chunks) queue_files_.add(chunk.queue, chunk.ref.file);
  for (const FilePtr& file : found.files) {
    file->watch(requests_);
    table_.add(file);
    changed_.push_back(file);
  }
  thread_ = std::thread([this] { run(); });
}

SegmentWriter::~SegmentWriter() {
  requests_->stop();
  thread_.join();
}

void SegmentWriter::write(WriteRequest request) {
  const std::size_t bytes = request.chunk->bytes().size();
  in_flight_.fetch_add(bytes, std::memory_order_relaxed);
  if (durable()) queue_files_.expect(request.chunk->header().queue);
  requests_->post([&](WriterWork& work) { work.writes.push_back(std::move(request)); });
}

StorageResult<void> SegmentWriter::unlist(std::set<StoredQueueId> queues) {
  if (!queue_files_.has_any(queues)) return {};
  UnlistRequest request{std::move(queues), {}};
  auto done = request.done.get_future();
  [[maybe_unused]] const bool is_posted =
      requests_->post([&](WriterWork& work) { work.unlists.push_back(std::move(request)); });
  assert(is_posted);  // Only the destructor stops the queue.
  return done.get();
}

void SegmentWriter::run() {
  name_this_thread(durable() ? "segments" : "spill");
  handle({});
  for (bool stopping = false; !stopping;) {
    auto taken = requests_->take(retry_at_);
    stopping = taken.stopping;
    handle(std::move(taken.work));
  }
  close();
}

void SegmentWriter::handle(WriterWork work) {
  write_all(work.writes);
  answer(work.syncs);
  for (UnlistRequest& request : work.unlists) request.done.set_value(unlist_now(request.queues));
  for (const FilePtr& file : work.ended) end_offer(file);
  changed_.insert(changed_.end(), work.changed.begin(), work.changed.end());
  retry_what_is_due();
  if (work.shrinks) shrink();
  consider_all();
  offer_some();
}

void SegmentWriter::close() {
  if (active_) leave_active();
  close_segments();
}

// --- writing -------------------------------------------------------------------------------------

void SegmentWriter::write_all(std::span<const WriteRequest> requests) {
  while (!requests.empty()) {
    if (active_ && active_->end() >= context_.options.segment_bytes) leave_active();
    const auto group = requests.first(group_size(requests));
    requests = requests.subspan(group.size());
    write_what_fits(group);
    if (durable() && unsynced_.bytes() >= context_.options.sync_bytes) sync_open();
  }
}

void SegmentWriter::write_what_fits(std::span<const WriteRequest> group) {
  std::uint64_t bytes = 0;
  for (const WriteRequest& one : group) bytes += one.chunk->bytes().size();
  if (room_.claim_free_space(bytes)) return answer(group, write_group(group));
  for (const WriteRequest& one : group) {
    const std::span alone(&one, 1);
    const auto claimed = room_.claim(*one.chunk);
    answer(alone, claimed ? write_group(alone) : claimed.error());
  }
}

// As many as go into the open file in one write.
std::size_t SegmentWriter::group_size(std::span<const WriteRequest> requests) const {
  const std::uint64_t start = active_ ? active_->end() : SegmentHeader::kBytes;
  std::uint64_t bytes = 0;
  std::size_t count = 0;
  while (count < requests.size() && count < kGroupChunks && bytes < kGroupBytes) {
    if (count != 0 && start + bytes >= context_.options.segment_bytes) break;
    bytes += requests[count++].chunk->bytes().size();
  }
  return count;
}

StorageResult<std::vector<ChunkRef>> SegmentWriter::write_group(
    std::span<const WriteRequest> group) {
  if (auto made = make_active(); !made) return made.error();
  if (auto proved = prove_disk(); !proved) return proved.error();
  std::vector<const Chunk*> chunks;
  chunks.reserve(group.size());
  for (const WriteRequest& one : group) chunks.push_back(one.chunk.get());
  auto refs = active_->append(chunks);
  if (!refs) {
    leave_active();
    return refs;
  }
  for (std::size_t i = 0; durable() && i < group.size(); ++i) {
    unsynced_.add((*refs)[i], group[i].chunk);
  }
  return refs;
}

void SegmentWriter::answer(std::span<const WriteRequest> group,
                           StorageResult<std::vector<ChunkRef>> refs) {
  for (std::size_t i = 0; i < group.size(); ++i) {
    const WriteRequest& one = group[i];
    in_flight_.fetch_sub(one.chunk->bytes().size(), std::memory_order_relaxed);
    if (durable())
      queue_files_.arrived(one.chunk->header().queue, refs ? (*refs)[i].file : nullptr);
    if (refs) {
      one.sink->chunk_written(one.cookie, std::move((*refs)[i]));
    } else {
      one.sink->chunk_written(one.cookie, refs.error());
    }
  }
}

StorageResult<void> SegmentWriter::make_active() {
  if (active_) return {};
  const SegmentNumber number = context_.next;
  context_.next = SegmentNumber{static_cast<std::uint64_t>(number) + 1};
  auto made = OpenSegment::create(context_.files, context_.directory, context_.stream, number,
                                  context_.salt);
  if (!made) {
    // What is left of it holds no chunk; a start removes it, too.
    context_.files.remove(context_.directory / segment_name(number));
    return made.error();
  }
  active_ = std::move(*made);
  active_->file()->watch(requests_);
  table_.add(active_->file());
  return {};
}

// When much could not be synced, nothing more is taken before a sync of the empty file has shown
// that the disk does it again: so memory stays bounded, and what was given up can be moved.
// On a low disk, one failed sync is enough, because each futile copy uses up more of the reserve.
StorageResult<void> SegmentWriter::prove_disk() {
  const SegmentOptions& options = context_.options;
  const bool risks_reserve = !given_up_.empty() && !active_->named && options.reserve &&
                             !options.reserve->allows(DiskUse::kMessages, options.most_unsynced);
  if (!risks_reserve && unsynced_.bytes() < options.most_unsynced) return {};
  auto synced = sync_segment(*active_);
  if (!synced) {
    give_up(*active_, synced.error());
    active_.reset();
  }
  return synced;
}

void SegmentWriter::leave_active() {
  closing_.push_back(std::move(active_));
  close_segments();
}

// --- syncing -------------------------------------------------------------------------------------

void SegmentWriter::answer(std::span<const SyncRequest> requests) {
  if (requests.empty()) return;
  sync_open();
  for (const SyncRequest& one : requests) {
    // Two files that were given up must not wait for each other. remove() still keeps their
    // synced chunks until both are empty.
    const bool may_release = one.moved_from && one.moved_from->given_up();
    one.sink->segments_synced(
        one.cookie, may_release ? StorageResult<void>() : everything_synced(one.moved_from));
  }
}

// Of what was given up, nothing is alive.
StorageResult<void> SegmentWriter::everything_synced(const FilePtr& but_for) const {
  for (const auto& [file, contents] : given_up_) {
    if (file == but_for || file->live_bytes() == 0) continue;
    return StorageError{StorageErrorCode::kIo,
                        file->path().string() + " could not be synced and is not yet empty"};
  }
  return {};
}

// Brings to the disk what was written. What fails is given up.
void SegmentWriter::sync_open() {
  if (active_ && durable() && (active_->dirty() || !active_->named)) {
    if (auto synced = sync_segment(*active_); !synced) {
      give_up(*active_, synced.error());
      active_.reset();
    }
  }
  close_segments();
}

StorageResult<void> SegmentWriter::sync_segment(OpenSegment& segment) {
  if (auto synced = segment.sync(); !synced) return synced;
  if (!segment.named) {
    if (auto synced = context_.files.sync_directory(context_.directory); !synced) return synced;
    segment.named = true;
  }
  unsynced_.forget(segment.file()->number());
  if (context_.inventory) {
    const auto recorded =
        context_.inventory->record({segment_name(segment.file()->number()), segment.end()});
    if (!recorded) context_.compaction.trouble(recorded.error());
  }
  return {};
}

void SegmentWriter::close_segments() {
  std::erase_if(closing_, [this](const std::unique_ptr<OpenSegment>& segment) {
    return close_segment(*segment);
  });
  if (!closing_.empty()) postpone();
}

// True when nothing more is to be done with it.
bool SegmentWriter::close_segment(OpenSegment& segment) {
  if (durable() && (segment.dirty() || !segment.named)) {
    if (auto synced = sync_segment(segment); !synced) {
      give_up(segment, synced.error());
      return true;
    }
  }
  // Chunks that were reported as failed must not be found at the next start.
  if (segment.torn() && !segment.cut()) return false;
  if (auto finished = segment.finish(); !finished) context_.compaction.trouble(finished.error());
  changed_.push_back(segment.file());
  return true;
}

void SegmentWriter::give_up(OpenSegment& segment, const StorageError& error) {
  context_.compaction.trouble(error);
  // Each refused write leaves such a file. The inventory does not have it, so it needs no sync.
  const bool is_unused = !segment.named && segment.file()->chunk_bytes() == 0;
  if (is_unused && context_.files.remove(segment.file()->path())) return forget(segment.file());
  segment.file()->set_given_up();
  const bool has_synced_chunks = segment.named && segment.synced() > SegmentHeader::kBytes;
  given_up_.emplace(segment.file(),
                    GivenUp{segment.take_directory(), has_synced_chunks ? segment.synced() : 0});
  given_up_count_.store(given_up_.size(), std::memory_order_relaxed);
  // While syncs keep failing, each move only makes another such file.
  if (given_up_.size() > 1) return try_again(segment.file());
  changed_.push_back(segment.file());
}

// --- unlisting -----------------------------------------------------------------------------------

StorageResult<void> SegmentWriter::unlist_now(const std::set<StoredQueueId>& queues) {
  StorageResult<void> result;
  for (const FilePtr& file : queue_files_.files_of(queues)) {
    auto done = unlist_in(file, queues);
    if (result) result = std::move(done);
  }
  return result;
}

// Only a closed file has a directory, which proves that its chunks are on the disk.
StorageResult<void> SegmentWriter::unlist_in(const FilePtr& file,
                                             const std::set<StoredQueueId>& queues) {
  if (active_ && active_->file() == file) leave_active();
  if (is_open(file) || file->given_up())
    return StorageError{StorageErrorCode::kIo, file->path().string() + " could not be closed"};
  auto done = unlist_queues(context_.files, *file, queues);
  if (done) queue_files_.remove(file->number(), queues);
  return done;
}

// --- space ---------------------------------------------------------------------------------------

bool SegmentWriter::is_open(const FilePtr& file) const {
  if (active_ && active_->file() == file) return true;
  return std::any_of(closing_.begin(), closing_.end(),
                     [&](const auto& segment) { return segment->file() == file; });
}

void SegmentWriter::shrink() {
  const auto is_wasteful = [](const SegmentFile& file) {
    return file.live_bytes() * 4 < file.chunk_bytes() * 3;
  };
  if (active_ && is_wasteful(*active_->file())) leave_active();
  if (!offers_.empty() || !candidates_.empty()) return;
  for (const FilePtr& file : table_.files_where(is_wasteful)) {
    if (!is_open(file)) candidates_.push_back(file);
  }
}

void SegmentWriter::consider_all() {
  while (!changed_.empty()) {
    const FilePtr file = std::move(changed_.back());
    changed_.pop_back();
    consider(file);
  }
  finish_removals();
}

void SegmentWriter::consider(const FilePtr& file) {
  if (is_open(file) || !table_.has(file)) return;
  if (file->live_bytes() == 0) {
    remove(file);
  } else if (file->sparse() || file->given_up()) {
    const bool known = offers_.contains(file) ||
                       std::find(candidates_.begin(), candidates_.end(), file) != candidates_.end();
    if (!known) candidates_.push_back(file);
  }
}

// Not before what was moved out of it is on the disk. Nothing relies on a copy that was never
// synced, and such copies would pile up while syncs fail.
void SegmentWriter::remove(const FilePtr& file) {
  sync_open();
  const auto given_up = given_up_.find(file);
  const bool is_given_up = given_up != given_up_.end();
  const bool is_futile = is_given_up && given_up->second.synced_bytes == 0;
  if (!is_futile && !everything_synced(file)) {
    if (is_given_up) cut_off(*file, given_up->second.synced_bytes);
    return try_again(file);
  }
  if (!context_.inventory ||
      check_removal(file, context_.inventory->remove(segment_name(file->number())))) {
    removals_.insert(file);
  }
}

void SegmentWriter::cut_off(SegmentFile& file, std::uint64_t end) {
  if (file.disk_bytes() <= end) return;
  const auto handle = context_.files.open(file.path(), OpenMode::kReadWrite);
  const StorageResult<void> cut = handle ? (*handle)->truncate(end) : handle.error();
  if (!cut) return context_.compaction.trouble(cut.error());
  file.set_disk_bytes(end);
}

// Returns whether the step has succeeded. Otherwise the removal begins again later.
bool SegmentWriter::check_removal(const FilePtr& file, const StorageResult<void>& step) {
  if (step) return true;
  context_.compaction.trouble(step.error());
  try_again(file);
  return false;
}

// Each directory is synced once for all files, and the inventory comes first.
void SegmentWriter::finish_removals() {
  if (removals_.empty()) return;
  StorageResult<void> synced;
  if (context_.inventory) synced = context_.inventory->sync();
  if (synced) {
    std::erase_if(removals_, [this](const FilePtr& file) {
      return !check_removal(file, context_.files.remove(file->path()));
    });
    if (durable()) synced = context_.files.sync_directory(context_.directory);
  }
  if (!synced) context_.compaction.trouble(synced.error());
  for (const FilePtr& file : std::exchange(removals_, {})) {
    if (synced) {
      forget(file);
    } else {
      try_again(file);
    }
  }
}

void SegmentWriter::forget(const FilePtr& file) {
  file->set_gone();
  table_.remove(file);
  queue_files_.remove(file->number());
  unsynced_.forget(file->number());
  given_up_.erase(file);
  given_up_count_.store(given_up_.size(), std::memory_order_relaxed);
}

// Files that were given up have offers of their own, because no other offer can end before they are
// empty.
void SegmentWriter::offer_given_up() {
  const auto is_given_up = [](const FilePtr& file) { return file->given_up(); };
  while (std::cmp_less(std::ranges::count_if(offers_, is_given_up), SegmentStore::kMostOffers)) {
    const auto next = std::ranges::find_if(candidates_, is_given_up);
    if (next == candidates_.end()) return;
    const FilePtr file = *next;
    candidates_.erase(next);
    if (file->live_bytes() != 0) offer(file);
  }
}

void SegmentWriter::offer_some() {
  if (!given_up_.empty()) offer_given_up();
  while (offers_.size() < SegmentStore::kMostOffers && !candidates_.empty()) {
    const FilePtr file = candidates_.front();
    if (!offers_.empty() && !room_.allows_compaction(*file)) return;
    candidates_.erase(candidates_.begin());
    if (table_.has(file) && file->live_bytes() != 0) offer(file);
  }
}

// While a file that was given up has live chunks, no other file can be deleted. Compacting one
// would only take the room that those chunks need.
void SegmentWriter::offer(const FilePtr& file) {
  if (!file->given_up() && !everything_synced(file)) return try_again(file);
  if (!room_.allows_compaction(*file)) return try_again(file);
  auto directory = directory_of(file);
  if (!directory) {
    context_.compaction.trouble(directory.error());
    return try_again(file);
  }
  std::vector<StoredChunk> chunks;
  chunks.reserve(directory->size());
  for (const DirectoryEntry& entry : *directory) {
    chunks.push_back({entry.queue, entry.positions, entry.count,
                      ChunkRef{file, entry.offset, entry.length}, entry.left_out});
  }
  offers_.insert(file);
  room_.begin_compaction(*file, std::move(*directory));
  context_.compaction.compact(file, std::move(chunks));
}

StorageResult<SegmentDirectory> SegmentWriter::directory_of(const FilePtr& file) {
  const auto known = given_up_.find(file);
  if (known != given_up_.end()) return known->second.directory;
  return read_directory(context_.files, *file);
}

void SegmentWriter::end_offer(const FilePtr& file) {
  room_.end_compaction(*file);
  if (offers_.erase(file) != 0) try_again(file);
}

void SegmentWriter::try_again(const FilePtr& file) {
  postponed_.insert(file);
  postpone();
}

void SegmentWriter::postpone() {
  if (!retry_at_) retry_at_ = Clock::now() + context_.options.retry_after;
}

void SegmentWriter::retry_what_is_due() {
  if (!retry_at_ || Clock::now() < *retry_at_) return;
  retry_at_.reset();
  close_segments();
  changed_.insert(changed_.end(), postponed_.begin(), postponed_.end());
  postponed_.clear();
}

}  // namespace coney
