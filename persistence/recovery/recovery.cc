#include "persistence/recovery/recovery.h"

#include <algorithm>
#include <cassert>
#include <map>
#include <optional>
#include <set>
#include <unordered_set>
#include <utility>

#include "persistence/recovery/copy_recovery.h"
#include "persistence/recovery/group_merge.h"
#include "persistence/recovery/lost_queues.h"
#include "persistence/recovery/missing_chunks.h"
#include "persistence/recovery/missing_logs.h"
#include "persistence/recovery/position_set.h"
#include "persistence/recovery/recovered_tracking.h"
#include "persistence/segments/chunk.h"
#include "persistence/segments/segment_directory.h"

namespace coney {
namespace {

bool has_holes(const StoredChunk& chunk) {
  return chunk.positions.last - chunk.positions.first >= chunk.count;
}

// A queue while the log is being read.
struct Building {
  std::vector<StoredChunk> chunks;      // as they were found; by first position once sorted
  std::vector<StoredChunk> unreadable;  // copies of which there are others
  std::map<QueuePosition, RecoveredMessage> messages;
  PositionSet gone;
  PositionSet passed_over;  // what a chunk with holes may have, and may have let go
  PositionSet rewritten;    // what is to be taken from a copy that leaves nothing out
  PositionSet listed;       // what the newest checkpoint has in the queue
  PositionCounts counts;
  std::map<QueuePosition, std::string> annotations;
  std::optional<RecoveredTracking> tracking;
  QueuePosition end = 0;  // behind every position of the log, and then of the chunks

  void seen(QueuePosition position) { end = std::max(end, position + 1); }
  void track(const TrackOperation& operation, PositionRange run) {
    (tracking ? *tracking : tracking.emplace()).take(operation, run, gone);
  }

  // The one that has this position between its first and last, or null. REQUIRES: the chunks are
  // sorted.
  const StoredChunk* chunk_around(QueuePosition position) const {
    auto at = std::upper_bound(chunks.begin(), chunks.end(), position,
                               [](QueuePosition wanted, const StoredChunk& chunk) {
                                 return wanted < chunk.positions.first;
                               });
    if (at == chunks.begin() || std::prev(at)->positions.last < position) return nullptr;
    return &*std::prev(at);
  }
};

class Queues {
 public:
  explicit Queues(const KnownQueues& known)
      : known_(known.ids.begin(), known.ids.end()), next_(known.next) {
    for (StoredQueueId queue : known.ids) all_[queue];
  }

  // With their lanes.
  std::unordered_map<StoredQueueId, Building>& all() { return all_; }
  // The definitions have never heard of it.
  bool is_lost(StoredQueueId id) const {
    return stored_queue(id) >= next_ && !known_.contains(stored_queue(id));
  }
  // Null: the queue was deleted.
  Building* find(StoredQueueId id) {
    const auto at = all_.find(id);
    if (at != all_.end()) return &at->second;
    return is_lost(id) || known_.contains(stored_queue(id)) ? &all_[id] : nullptr;
  }

 private:
  const std::unordered_set<StoredQueueId> known_;
  const StoredQueueId next_;
  std::unordered_map<StoredQueueId, Building> all_;
};

class LogMerge final : public LogVisitor {
 public:
  LogMerge(Queues& queues, StoredQueueId& last, LogFileNumber member_since)
      : queues_(queues), last_(last), member_since_(member_since) {}

  void file(LogFileNumber number) override {
    if (!is_member_ && number >= member_since_) become_member();
  }

  void publish(StoredQueueId queue, QueuePosition position, const MessageFacts& facts,
               std::string_view prefix, std::string_view data) override {
    Building* to = find(queue);
    if (to && is_needed(*to, position, facts)) put(*to, position, facts, join(prefix, data));
  }

  void body(BodyId id, std::string_view prefix, std::string_view data) override {
    bodies_[id] = join(prefix, data);
  }

  void enqueue(StoredQueueId queue, QueuePosition position, const MessageFacts& facts,
               BodyId body) override {
    Building* to = find(queue);
    if (!to || !is_needed(*to, position, facts)) return;
    const auto at = bodies_.find(body);
    if (at == bodies_.end()) return;  // in a block that is damaged
    put(*to, position, facts, at->second);
  }

  void settle(StoredQueueId queue, PositionRange range) override {
    Building* of = find(queue);
    if (!of) return;
    of->seen(range.last);
    of->messages.erase(of->messages.lower_bound(range.first), of->messages.upper_bound(range.last));
    of->gone.add(range);
    of->counts.remove(range);
    of->annotations.erase(of->annotations.lower_bound(range.first),
                          of->annotations.upper_bound(range.last));
  }

  void returned(StoredQueueId queue, PositionRange range, DeliveryCounts counts) override {
    Building* of = find(queue);
    if (!of) return;
    of->seen(range.last);
    of->counts.raise(range, counts);
  }

  void annotated(StoredQueueId queue, QueuePosition position,
                 std::string_view annotations) override {
    Building* of = find(queue);
    if (of && !of->gone.contains(position)) of->annotations[position] = annotations;
  }

  void operations(StoredQueueId queue, std::string_view operations) override {
    Building* of = find(queue);
    if (!of) return;
    PositionRange run;
    OperationReader reader(operations);
    while (const QueueOperation* operation = reader.next()) {
      if (const auto* one = std::get_if<PublishOperation>(operation)) {
        publish(queue, one->position, one->facts, one->prefix, one->data);
        run = {one->position - one->facts.further, one->position};
      }
      if (const auto* one = std::get_if<TrackOperation>(operation)) of->track(*one, run);
    }
  }

  void track(StoredQueueId queue, const TrackOperation& track) override {
    if (Building* of = queues_.find(queue)) of->track(track, {});
  }

  void forget_tracking(StoredQueueId queue) override {
    if (Building* of = queues_.find(queue)) of->tracking.reset();
  }

  void queue_state(StoredQueueId queue, QueuePosition next_position,
                   std::span<const PositionRange> live) override {
    Building* of = find(queue);
    if (!of) return;
    of->listed.clear();
    if (next_position == 0) return;
    of->seen(next_position - 1);
    for (const PositionRange& range : live) of->listed.add(range);
    for (const PositionRange& range : of->listed.missing({0, next_position - 1})) {
      settle(queue, range);
    }
  }

  void group(StoredQueueId group, GroupRecord record) override {
    if (queues_.find(group)) groups_.take(group, std::move(record));
  }
  std::unordered_map<StoredQueueId, GroupStart> finish_groups(bool commits_all) {
    if (!is_member_) become_member();
    if (commits_all) groups_.commit_all();
    return groups_.finish();
  }

 private:
  void become_member() {
    assert(!is_member_);
    is_member_ = true;
    groups_.forget_others();
  }

  Building* find(StoredQueueId queue) {
    groups_.leave(queue);
    last_ = std::max(last_, stored_queue(queue));
    return queues_.find(queue);
  }

  using Bytes = std::shared_ptr<const std::string>;

  static Bytes join(std::string_view prefix, std::string_view data) {
    std::string bytes;
    bytes.reserve(prefix.size() + data.size());
    bytes.append(prefix).append(data);
    return std::make_shared<const std::string>(std::move(bytes));
  }

  static void put(Building& to, QueuePosition position, const MessageFacts& facts, Bytes payload) {
    assert(payload && !to.chunk_around(position));
    to.messages[position] = {position, facts, std::move(payload)};
  }

  // What is not in a chunk that covers its position had left the queue when that was written. What
  // a transaction publishes counts from its commit on and may have been settled in front of that.
  static bool is_needed(Building& of, QueuePosition position, const MessageFacts& facts) {
    of.seen(position);
    if (of.gone.contains(position)) return false;
    if (facts.counts != DeliveryCounts{}) of.counts.raise({position, position}, facts.counts);
    const StoredChunk* chunk = of.chunk_around(position);
    if (chunk && has_holes(*chunk)) of.passed_over.add({position, position});
    return !chunk;
  }

  Queues& queues_;
  StoredQueueId& last_;
  const LogFileNumber member_since_;
  bool is_member_ = false;
  GroupMerge groups_{*this};
  std::unordered_map<BodyId, Bytes> bodies_;
};

class Recovering {
 public:
  Recovering(FileSystem& files, const DataDirectoryPaths& paths, const KnownQueues& known,
             bool repair)
      : files_(files),
        paths_(paths),
        repair_(repair),
        member_since_(known.member_since),
        queues_(known) {}

  StorageResult<Recovery> run_for_copy(const LanePositions& from) {
    assert(!repair_);
    is_for_copy_ = true;
    for (const auto& [lane, first] : from) {
      if (Building* of = first != 0 ? queues_.find(lane) : nullptr) of->gone.add({0, first - 1});
    }
    return run(nullptr);
  }

  StorageResult<Recovery> run(const DeliveryMap* marks) {
    SegmentScanOptions options;
    options.repair = repair_;
    auto scan = scan_segments(files_, paths_, options);
    if (!scan) return scan.error();
    recovery_.segments = std::move(*scan);
    if (marks) {
      for (StoredQueueId lane : marks->queues()) queues_.find(lane);
    }
    sort_chunks();
    if (auto done = read(); !done) return done.error();
    for (auto& [id, building] : queues_.all()) {
      RecoveredQueue queue = finish(id, building, marks);
      if (!queues_.is_lost(id)) {
        recovery_.queues.emplace(id, std::move(queue));
      } else if (queue.count() != 0) {
        recovery_.lost.emplace(id, std::move(queue));
      }
    }
    if (failure_) return *failure_;
    if (repair_) {
      if (auto saved = save_lost_queues(files_, paths_, recovery_.lost); !saved) {
        return saved.error();
      }
    }
    return std::move(recovery_);
  }

 private:
  static bool starts_first(const StoredChunk& a, const StoredChunk& b) {
    return a.positions.first < b.positions.first;
  }

  void sort_chunks() {
    std::unordered_set<StoredQueueId> deleted;
    for (const StoredChunk& chunk : recovery_.segments.chunks) {
      // The scan refuses a header or a directory that says otherwise.
      assert(chunk.positions.first <= chunk.positions.last);
      assert(chunk.count != 0 && chunk.left_out <= chunk.count);
      recovery_.last_queue = std::max(recovery_.last_queue, stored_queue(chunk.queue));
      if (Building* of = queues_.find(chunk.queue)) {
        of->chunks.push_back(chunk);
      } else {
        deleted.insert(chunk.queue);
        LiveChunk(chunk.ref).release_rest();
      }
    }
    recovery_.deleted_queues = deleted.size();
    for (auto& [id, building] : queues_.all()) {
      std::stable_sort(building.chunks.begin(), building.chunks.end(), starts_first);
      drop_unreadable_copies(building);
      find_rewritten(building);
    }
  }

  // A queue that gets replicas rewrites the chunks that would leave its transient messages out. The
  // old chunks stay in their files for as long as other chunks there are needed.
  void find_rewritten(Building& building) {
    PositionSet with_marks;
    for (const StoredChunk& chunk : building.chunks) {
      if (chunk.left_out != 0) with_marks.add(chunk.positions);
    }
    for (const StoredChunk& chunk : building.chunks) {
      if (chunk.left_out != 0 || !with_marks.intersects(chunk.positions)) continue;
      std::vector<PositionRange> messages;
      read_positions(chunk.ref, messages);
      for (const PositionRange& message : messages) building.rewritten.add(message);
    }
  }

  // Whether another chunk keeps a message that this chunk leaves out. An ordinary copy also has no
  // marks if the transient messages had left before it was made, but it replaces nothing.
  bool was_rewritten(const StoredChunk& stored, const Building& building) {
    if (stored.left_out == 0 || !building.rewritten.intersects(stored.positions)) return false;
    const auto chunk = read_chunk(stored.ref);
    if (!chunk) return false;
    ChunkEntry entry;
    for (ChunkReader reader = chunk->read(); reader.next(entry);) {
      if (entry.left_out && building.rewritten.contains(entry.position)) return true;
    }
    return false;
  }

  // Of chunks that overlap (copies that a crash has left) those that cannot be read would only hide
  // the others, and no two may be left that do.
  void drop_unreadable_copies(Building& building) {
    assert(building.unreadable.empty());
    assert(std::ranges::is_sorted(building.chunks, starts_first));
    std::vector<StoredChunk> good, bad;
    QueuePosition end = 0;  // behind all chunks so far
    for (std::size_t i = 0; i != building.chunks.size(); ++i) {
      const StoredChunk& chunk = building.chunks[i];
      const bool overlaps = chunk.positions.first < end ||
                            (i + 1 != building.chunks.size() &&
                             building.chunks[i + 1].positions.first <= chunk.positions.last);
      (overlaps && !read_chunk(chunk.ref) ? bad : good).push_back(chunk);
      end = std::max(end, chunk.positions.last + 1);
    }
    if (bad.empty()) return;
    for (const StoredChunk& chunk : bad) {
      const bool alone = std::none_of(good.begin(), good.end(), [&](const StoredChunk& other) {
        return other.positions.first <= chunk.positions.last &&
               chunk.positions.first <= other.positions.last;
      });
      (alone ? good : building.unreadable).push_back(chunk);
    }
    std::stable_sort(good.begin(), good.end(), starts_first);
    assert(good.size() + building.unreadable.size() == building.chunks.size());
    building.chunks = std::move(good);
  }

  StorageResult<void> read() {
    LogMerge merge(queues_, recovery_.last_queue, member_since_);
    std::optional<std::filesystem::path> quarantine;
    if (repair_) quarantine = paths_.quarantine_path();
    auto report = read_log(files_, paths_.wal_path(), quarantine, merge);
    if (!report) return report.error();
    recovery_.groups = merge.finish_groups(is_for_copy_);
    recovery_.log = std::move(*report);
    // A new file with a lower number would count as written by the former member.
    recovery_.log.history.next = std::max(recovery_.log.history.next, member_since_);
    return find_missing_logs(files_, paths_, recovery_.log);
  }

  RecoveredQueue finish(StoredQueueId id, Building& building, const DeliveryMap* marks) {
    assert(std::ranges::is_sorted(building.chunks, starts_first));
    RecoveredQueue queue;
    PositionSet covered;
    const auto group = recovery_.groups.find(stored_queue(id));
    const bool is_replicated = group != recovery_.groups.end();
    // A replica pages out committed messages before its own log has them, or knows that they are
    // committed. It gets them again, but would skip the missing ones in front of such a chunk.
    const bool gets_rest = is_replicated && group->second.newest_members().size() != 1;
    for (const StoredChunk& stored : building.chunks) {
      if (gets_rest && stored.positions.first > building.end) {
        recovery_.behind_gaps.push_back(stored.ref);
        leave_behind(stored, queue);
        continue;
      }
      building.seen(stored.positions.last);
      take_chunk(stored, building, covered, queue, is_replicated);
    }
    for (const StoredChunk& stored : building.unreadable) {
      if (!gets_rest) building.seen(stored.positions.last);
      if (stored.positions.last >= building.end) recovery_.behind_gaps.push_back(stored.ref);
      leave_behind(stored, queue);
    }
    finish_tracking(building, queue);
    for (auto& [position, message] : building.messages) {
      assert(message.position == position && message.payload);
      if (!covered.contains(position)) queue.messages.push_back(std::move(message));
    }
    find_unsaid(building, queue);
    if (gets_rest) add_placeholders(find_missing(building), queue);
    count_messages(building, queue);
    // A position behind the end may be given to another message.
    building.annotations.erase(building.annotations.lower_bound(building.end),
                               building.annotations.end());
    queue.annotations = std::move(building.annotations);
    const auto mark = marks ? marks->find(id) : std::optional<QueuePosition>(0);
    queue.next_position = std::max(building.end, mark.value_or(0));
    queue.delivered = mark.value_or(queue.next_position);
    // What was delivered may be in entries that are not known to be committed: they are to come.
    if (is_replicated) queue.next_position = building.end;
    return queue;
  }

  // Only committed messages are in chunks. After damage to the log, any run may have been
  // confirmed.
  void finish_tracking(Building& building, RecoveredQueue& queue) const {
    if (!building.tracking) return;
    QueuePosition confirmed_end = recovery_.log.problems.empty() ? 0 : UINT64_MAX;
    for (const StoredChunk& chunk : building.chunks)
      confirmed_end = std::max(confirmed_end, chunk.positions.last + 1);
    RecoveredTracking::Result result = building.tracking->finish(confirmed_end, building.gone);
    queue.tracking = std::move(result.tracking);
    queue.has_tracking_gaps = result.has_gaps;
    for (const PositionRange& orphan : result.orphans) {
      if (building.messages.erase(orphan.last) != 0) queue.unsaid.push_back(orphan);
    }
  }

  // After a crash these can be settled messages whose file was removed in time. The replica then
  // applies the entries that settle them again. A queue without other replicas has no such entries.
  static std::vector<PositionRange> find_missing(const Building& building) {
    PositionSet known = building.gone;
    for (const StoredChunk& chunk : building.chunks) known.add(chunk.positions);
    for (const auto& [position, message] : building.messages)
      known.add({position - message.facts.further, position});
    std::vector<PositionRange> missing;
    for (const PositionRange& range : building.listed.all()) {
      const auto parts = known.missing(range);
      missing.insert(missing.end(), parts.begin(), parts.end());
    }
    return missing;
  }

  static void count_messages(const Building& building, RecoveredQueue& queue) {
    if (building.counts.empty()) return;
    for (RecoveredChunk& chunk : queue.chunks) chunk.counts = building.counts.in(chunk.positions);
    for (RecoveredMessage& message : queue.messages) {
      const auto found = building.counts.in({message.position, message.position});
      if (found.empty()) continue;
      message.facts.counts = message.facts.counts.highest(found.front().counts);
      message.facts.redelivered = true;
    }
  }

  // A chunk of which all lives is not read. One of which only a part does, or that overlaps with
  // another (a copy that a crash has left), is read to know exactly what is in it. So is a
  // replica's chunk with holes, because its leader may name their positions again.
  void take_chunk(const StoredChunk& stored, Building& building, PositionSet& covered,
                  RecoveredQueue& queue, bool is_replicated) {
    const bool copy = is_between(queue, stored.positions.first);
    const bool touched = building.gone.intersects(stored.positions);
    RecoveredChunk chunk{
        stored.ref, stored.positions, stored.count - stored.left_out, stored.count, {}};
    if (chunk.count == 0 || (touched && building.gone.missing(stored.positions).empty())) {
      return leave_behind(stored, queue);
    }
    std::vector<PositionRange> messages;
    // A chunk that cannot be read is left as it is: what is wrong is said when it is needed.
    const bool is_sparse = is_replicated && has_holes(stored);
    const bool is_replaced = was_rewritten(stored, building);
    if ((copy || touched || is_sparse || is_replaced) && read_positions(stored.ref, messages)) {
      chunk.count = 0;
      for (const PositionRange& message : messages) {
        const QueuePosition position = message.last;
        if (is_replaced && building.rewritten.contains(position)) continue;
        if (building.gone.contains(position) || (copy && covered.contains(position))) continue;
        chunk.count += static_cast<std::uint32_t>(message.last - message.first + 1);
        add(chunk.lives, message);
      }
      if (chunk.count == 0) return leave_behind(stored, queue);
      assert(!chunk.lives.empty());
      if (is_replaced || is_between(queue, chunk.lives.front().first)) {
        // Its rest may stand between what others have: as if it were in the log.
        take_as_messages(stored, chunk.lives, building);
        return leave_behind(stored, queue);
      }
      chunk.positions = {chunk.lives.front().first, chunk.lives.back().last};
      if (chunk.count == stored.count - stored.left_out && !is_sparse) chunk.lives.clear();
    }
    assert(chunk.count != 0 && chunk.positions.first <= chunk.positions.last);
    // Holes are covered too, because their messages had left when the chunk was written.
    covered.add(chunk.positions);
    queue.chunks.push_back(std::move(chunk));
  }

  // What was passed over because of a chunk, and is in none of those that are left.
  void find_unsaid(const Building& building, RecoveredQueue& queue) {
    const auto passed_over = building.passed_over.all();
    if (passed_over.empty()) return;
    PositionSet known = building.gone;
    for (const RecoveredChunk& chunk : queue.chunks) {
      if (building.passed_over.intersects(chunk.positions)) add_positions(chunk, known);
    }
    for (const PositionRange& range : passed_over) {
      const auto missing = known.missing(range);
      queue.unsaid.insert(queue.unsaid.end(), missing.begin(), missing.end());
    }
  }

  void add_positions(const RecoveredChunk& chunk, PositionSet& to) {
    std::vector<PositionRange> messages;
    if (!chunk.lives.empty()) {
      for (const PositionRange& range : chunk.lives) to.add(range);
    } else if (read_positions(chunk.place, messages)) {
      for (const PositionRange& message : messages) to.add(message);
    } else {
      to.add(chunk.positions);
    }
  }

  static void leave_behind(const StoredChunk& stored, RecoveredQueue& queue) {
    LiveChunk(stored.ref).release_rest();
    auto& files = queue.left_behind;
    if (files.empty() || files.back() != stored.ref.file) files.push_back(stored.ref.file);
  }

  static void add(std::vector<PositionRange>& ranges, PositionRange next) {
    assert(ranges.empty() || ranges.back().last < next.first);  // Chunk::parse() checks the order.
    if (!ranges.empty() && ranges.back().last + 1 == next.first) {
      ranges.back().last = next.last;
    } else {
      ranges.push_back(next);
    }
  }

  // Chunks come by first position: whatever does not lie behind the last one is between.
  static bool is_between(const RecoveredQueue& queue, QueuePosition position) {
    return !queue.chunks.empty() && position <= queue.chunks.back().positions.last;
  }

  void take_as_messages(const StoredChunk& stored, const std::vector<PositionRange>& lives,
                        Building& building) {
    PositionSet wanted;
    for (const PositionRange& range : lives) wanted.add(range);
    if (auto chunk = read_chunk(stored.ref)) {
      ChunkEntry entry;
      for (ChunkReader reader = chunk->read(); reader.next(entry);) {
        if (entry.left_out || !wanted.contains(entry.position)) continue;
        building.messages[entry.position] = {entry.position, entry.facts,
                                             std::make_shared<const std::string>(entry.payload)};
      }
    }
  }

  // A chunk counts as damaged only after two attempts. Once it has been read, decisions about its
  // copies rely on it, so a later failure stops the start.
  std::optional<Chunk> read_chunk(const ChunkRef& ref) {
    const std::pair place(ref.file.get(), ref.offset);
    const bool was_read = readable_.contains(place);
    std::optional<Chunk> chunk = try_read_chunk(ref);
    if (!chunk && !was_read) chunk = try_read_chunk(ref);
    if (chunk) {
      readable_.insert(place);
    } else if (was_read) {
      failure_ = {StorageErrorCode::kIo,
                  ref.file->path().string() + ": a chunk could not be read a second time"};
    }
    return chunk;
  }

  std::optional<Chunk> try_read_chunk(const ChunkRef& ref) {
    auto bytes = read_chunk_bytes(files_, ref);
    if (!bytes) return std::nullopt;
    auto chunk = Chunk::parse(std::move(*bytes));
    if (!chunk) return std::nullopt;
    return std::move(*chunk);
  }

  // Appends the positions that each message occupies.
  bool read_positions(const ChunkRef& ref, std::vector<PositionRange>& messages) {
    auto chunk = read_chunk(ref);
    if (!chunk) return false;
    ChunkEntry entry;
    for (ChunkReader reader = chunk->read(); reader.next(entry);) {
      if (!entry.left_out)
        messages.push_back({entry.position - entry.facts.further, entry.position});
    }
    return true;
  }

  FileSystem& files_;
  const DataDirectoryPaths& paths_;
  const bool repair_;
  const LogFileNumber member_since_;
  bool is_for_copy_ = false;
  Queues queues_;
  Recovery recovery_;
  std::set<std::pair<const SegmentFile*, std::uint64_t>> readable_;  // with the chunk's offset
  std::optional<StorageError> failure_;
};

}  // namespace

StorageResult<Recovery> recover(FileSystem& files, const DataDirectoryPaths& paths,
                                const KnownQueues& known, const DeliveryMap* marks, bool repair) {
  return Recovering(files, paths, known, repair).run(marks);
}

StorageResult<Recovery> recover_for_copy(FileSystem& files, const DataDirectoryPaths& paths,
                                         std::span<const StoredQueueId> queues,
                                         LogFileNumber member_since, const LanePositions& from) {
  const KnownQueues all_others_deleted{queues, StoredQueueId{UINT64_MAX}, member_since};
  return Recovering(files, paths, all_others_deleted, false).run_for_copy(from);
}

}  // namespace coney
