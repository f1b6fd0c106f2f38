#include "broker/queue/local/queue_storage.h"

#include <algorithm>

#include "broker/base/log/log.h"
#include "broker/model/message/stored_message.h"
#include "broker/queue/local/queue_replication.h"

namespace coney {
namespace {

// A queue without a stored id spills under a number that no stored queue has.
StoredQueueId spill_id(QueueId id) {
  return StoredQueueId{std::uint64_t{1} << 63 | std::uint64_t{id.generation} << 32 | id.slot};
}

}  // namespace

QueueStorage::QueueStorage(QueueJournal& journal, MessageLane& lane, LaneId id,
                           StoredQueueId stored_id, Durability durability,
                           QueueReplication* replication)
    : journal_(journal),
      lane_(lane),
      id_(id),
      stored_id_(stored_id),
      durability_(durability),
      replication_(replication),
      pages_(lane, *this, logs() ? stored_id : spill_id(id.queue)) {
  if (!logs()) return;
  auto slot = journal_.delivery_slot(stored_id);
  if (slot) {
    mark_ = *slot;
  } else {
    log::error(log::Category::kStorage, "{}", slot.error().message);
  }
}

bool QueueStorage::published(QueuePosition position, const MessageRef& message, BodyId body) {
  assert(!replication_);
  auto& departures = lane_.departures();
  if (!departures.empty() && departures.back() == PositionRun{position, 1}) {
    departures.pop_back();
    return false;
  }
  note_logged({position, 1});
  const MessageLane::Entry* entry = lane_.find(position);
  const MessageFacts facts = entry ? entry->facts() : MessageFacts{};
  if (body != BodyId{}) {
    journal_.log().enqueue(stored_id_, position, body, facts);
    return true;
  }
  const StoredMessage stored(*message);
  journal_.log().publish(stored_id_, position, QueueJournal::payload(stored, message), facts);
  return true;
}

void QueueStorage::will_append(std::span<const MessageRef> messages, BodyId body) {
  assert(!replication_);
  const QueuePosition first = lane_.end();
  note_logged({first, messages.size()});
  for (std::size_t n = 0; n != messages.size(); ++n) {
    if (body != BodyId{}) {
      journal_.log().enqueue(stored_id_, first + n, body_after(body, n));
    } else {
      const StoredMessage stored(*messages[n]);
      journal_.log().publish(stored_id_, first + n, QueueJournal::payload(stored, messages[n]));
    }
  }
}

void QueueStorage::note_logged(const PositionRun& run) {
  label(journal_.epoch(), run.first);
  if (OpenTransaction* open = open_transaction(); open && open->first_published > run.first) {
    open->first_published = run.first;
    keep_published();
  }
  journal_.traffic().written += run.count;
}

void QueueStorage::label(LogEpoch epoch, QueuePosition position) {
  if (labels_.empty() || labels_.back().epoch != epoch) labels_.push_back({epoch, position});
}

// ---- in a replicated queue ----

void QueueStorage::join(QueueReplication& replication) {
  replication_ = &replication;
  pages_.keep_transient_messages();
}

bool QueueStorage::store_transient_messages() {
  if (!pages_.has_unkept_messages()) return true;
  const auto file = pages_.file_to_rewrite();
  if (file && journal_.begin_move(file)) pages_.rewrite(file);
  return false;
}

void QueueStorage::placed(QueuePosition position) {
  label(replication_->epoch(), position);
  ++journal_.traffic().written;
}

void QueueStorage::left(const PositionRun& run) {
  if (std::erase(removed_, run) != 0) return;
  std::erase_if(removed_, [&run](const PositionRun& each) {
    return run.first <= each.first && each.end() <= run.end();
  });
  pages_.left_group(run);
}

void QueueStorage::keep_only(const std::vector<PositionRange>& live) {
  auto kept = live.begin();
  for (const PositionRange& here : pages_.positions()) {
    for (QueuePosition at = here.first; at <= here.last;) {
      while (kept != live.end() && kept->last < at) ++kept;
      const QueuePosition next = kept == live.end() ? here.last + 1 : kept->first;
      const QueuePosition gone = std::clamp(next, at, here.last + 1);
      if (gone != at) left({at, gone - at});
      if (gone > here.last) break;
      at = kept->last + 1;
    }
  }
}

void QueueStorage::returned_elsewhere(const PositionRun& run, DeliveryCounts counts) {
  for (QueuePosition at = run.first; at != run.end(); ++at) {
    MessageLane::Entry* entry = lane_.find(at);
    if (!entry) continue;
    entry->set_counts(entry->counts().highest(counts));
    entry->set_redelivered();
  }
  pages_.returned(run, counts);
}

void QueueStorage::clear() {
  pages_.release_all();
  labels_.clear();
  removed_.clear();
}

void QueueStorage::describe(OperationWriter& to) {
  StateOperation state{at_level(id_.level, lane_.end()), pages_.live_positions()};
  for (PositionRange& range : state.live) {
    range = {at_level(id_.level, range.first), at_level(id_.level, range.last)};
  }
  to.add(state);
  for (const CountedRange& each : pages_.counts()) {
    const auto [first, last] = each.positions;
    to.add(ReturnOperation{at_level(id_.level, first), last - first + 1, each.counts, 0});
  }
}

void QueueStorage::say_settled(const PositionRun& run) {
  if (!replication_) return journal_.log().settle(stored_id_, run.first, run.count);
  replication_->group().log(SettleOperation{at_level(id_.level, run.first), run.count});
}

void QueueStorage::say_returned(const PositionRun& run, DeliveryCounts counts) {
  if (!replication_) return journal_.log().returned(stored_id_, run.first, run.count, counts);
  replication_->group().log(ReturnOperation{at_level(id_.level, run.first), run.count, counts, 0});
}

// ---- transactions ----

// The one whose part is being logged; null: none is. A group takes its part as a whole.
QueueStorage::OpenTransaction* QueueStorage::open_transaction() {
  const TxId id = journal_.open_transaction();
  if (id == TxId{} || !logs() || replication_) return nullptr;
  if (open_transactions_.empty() || open_transactions_.back().id != id) {
    open_transactions_.push_back({id});
    journal_.joins_transaction(id, id_.queue);
  }
  return &open_transactions_.back();
}

void QueueStorage::transaction_ended(TxId id) {
  const auto at = std::find_if(open_transactions_.begin(), open_transactions_.end(),
                               [id](const OpenTransaction& open) { return open.id == id; });
  if (at == open_transactions_.end()) return;
  for (const PositionRun& run : at->departed) pages_.departed(run);
  open_transactions_.erase(at);
  std::erase(move_waits_for_, id);
  keep_published();
}

void QueueStorage::keep_published() {
  QueuePosition first = UINT64_MAX;
  for (const OpenTransaction& open : open_transactions_) {
    first = std::min(first, open.first_published);
  }
  pages_.keep_from(first);
}

void QueueStorage::returned(QueuePosition first, std::uint64_t count) {
  if (!logs()) return;
  PositionRun run;
  DeliveryCounts counts;
  auto log_run = [&] {
    if (run.count != 0) say_returned(run, counts);
    run = {};
  };
  for (QueuePosition at = first; at != first + count; ++at) {
    const MessageLane::Entry* entry = lane_.find(at);
    if (!entry || !entry->tracked() || entry->counts().acquired == 0) continue;
    if (run.end() != at || counts != entry->counts()) {
      log_run();
      run.first = at;
      counts = entry->counts();
    }
    ++run.count;
  }
  log_run();
}

// Paging in makes the queue deliver, which makes messages leave.
bool QueueStorage::changed(std::size_t lanes, bool leads) {
  take_departures();
  bool has_filled = false;
  const std::uint64_t paged = lane_.paged_count();
  while (lane_.is_paged() || lane_.hollow_count() != 0 || lane_.parking()) {
    const std::uint64_t window = journal_.queue_window() / lanes;
    if (lane_.parking()) pages_.limit_parked(window, [this] { return !journal_.congested(); });
    pages_.take_window(window);
    pages_.read_ahead();
    if (leads) pages_.measure_next();
    const bool fills = lane_.hollow_count() + lane_.shelved_count() != 0 && pages_.fill_next(leads);
    has_filled |= fills;
    if (!fills && lane_.departures().empty()) break;
    take_departures();
  }
  has_filled |= lane_.parking() && lane_.paged_count() != paged;
  // Beyond the horizon, a leader has only dropped messages, which may come back.
  mark_delivered(std::min(lane_.ordered_end(), lane_.horizon()));
  if (journal_.exceeds_window(lane_, lanes) && !journal_.congested()) {
    pages_.page_out(journal_.queue_window() / lanes / 4);
  }
  return has_filled;
}

void QueueStorage::evict(bool keeps_head, bool hollows) {
  const auto may_write = [this] { return journal_.takes_evictions(); };
  if (lane_.parked_memory() > journal_.least_eviction()) pages_.shelve(may_write);
  pages_.evict_fresh(keeps_head, journal_.least_eviction(), may_write);
  if (hollows || pages_.is_reading_up())
    pages_.evict_delivered(!pages_.rests(), journal_.least_eviction(), may_write);
}

void QueueStorage::take_departures() {
  for (const PositionRun& run : lane_.departures()) {
    if (logs()) say_settled(run);
    if (replication_) {
      if (!lane_.has(run.first)) pages_.departing(run);  // dropped while it was paged out
    } else if (OpenTransaction* open = open_transaction()) {
      open->departed.push_back(run);
      pages_.departing(run);
    } else if (!pages_.empty()) {
      pages_.departed(run);
    }
  }
  lane_.departures().clear();
}

std::uint64_t QueueStorage::remove(const std::vector<ReadyMessage>& messages) {
  std::uint64_t removed = 0;
  for (const PositionRun& run : pages_.remove(messages)) {
    if (logs()) say_settled(run);
    if (replication_) removed_.push_back(run);
    removed += run.count;
  }
  return removed;
}

// Before the bytes leave. It never falls: after a restart what is delivered again stands in front
// of it.
void QueueStorage::mark_delivered(QueuePosition end) {
  if (!logs() || end <= marked_) return;
  marked_ = end;
  journal_.mark(mark_, marked_);
}

void QueueStorage::limit_mark() {
  pages_.limit_delivered(lane_.end());
  if (!logs() || marked_ <= lane_.end()) return;
  marked_ = lane_.end();
  journal_.mark(mark_, marked_);
}

// The other replicas still have these messages, and would deliver them under a later leader.
void QueueStorage::begin_leading() {
  limit_mark();
  for (const PositionRun& run : removed_) say_settled(run);
}

void QueueStorage::stop_leading() {
  stop_reading_up();
  // The entries of the last term and of the next can be applied in one turn.
  for (const PositionRun& run : std::exchange(lane_.departures(), {})) pages_.departing(run);
  for (const PositionRun& run : pages_.take_back_departures()) removed_.push_back(run);
}

void QueueStorage::deleted() {
  pages_.release_all();
  if (logs()) journal_.release_delivery_slot(stored_id_);
}

// ---- restart ----

void QueueStorage::restore(RecoveredQueue& recovered) {
  QueuePosition begin = recovered.next_position;
  if (!recovered.chunks.empty()) begin = recovered.chunks.front().positions.first;
  if (!recovered.messages.empty()) begin = std::min(begin, recovered.messages.front().position);
  lane_.restore(begin, recovered.next_position);
  for (const auto& file : recovered.left_behind) pages_.restore_left_behind(file);
  for (RecoveredChunk& chunk : recovered.chunks) {
    pages_.restore(std::move(chunk), recovered.delivered);
  }
  std::uint64_t unreadable = 0;
  for (const RecoveredMessage& each : recovered.messages) {
    if (MessageRef message = StoredMessage::decode(*each.payload, true)) {
      MessageFacts facts = each.facts;
      facts.redelivered = facts.redelivered || each.position < recovered.delivered;
      lane_.put_back(each.position, std::move(message), facts, true, false);
    } else if (replication_) {
      replication_->stop_at(at_level(id_.level, each.position), *each.payload);
      break;  // A chunk that is written around the message would say that the message has left.
    } else {
      ++unreadable;
    }
  }
  if (unreadable != 0) lost(unreadable, {StorageErrorCode::kCorrupt, "not a message"});
  for (const PositionRange& range : recovered.unsaid) {
    say_settled({range.first, range.last - range.first + 1});
  }
  if (!recovered.messages.empty()) labels_.push_back({LogEpoch{}, begin});
  marked_ = recovered.delivered;
  if (logs()) journal_.mark(mark_, marked_);  // power loss may have taken it
  lane_.restored();
}

// ---- the disk ----

void QueueStorage::write(ChunkNumber number, std::shared_ptr<const Chunk> chunk) {
  journal_.write(id_, number, std::move(chunk));
}
void QueueStorage::read(ChunkNumber number, const ChunkRef& place) {
  journal_.read(id_, number, place);
}
void QueueStorage::lost(std::uint64_t messages, const StorageError& error) {
  log::error(log::Category::kStorage, "{} messages of a queue are lost: {}", messages,
             error.message);
}
void QueueStorage::stopped_at(QueuePosition position, std::string_view stored) {
  if (replication_) return replication_->stop_at(at_level(id_.level, position), stored);
  log::error(
      log::Category::kStorage,
      "a newer version has written the message at position {} of the queue with id {}, which "
      "keeps its messages and cannot deliver them until this node is upgraded",
      position, static_cast<std::uint64_t>(stored_id_));
}

void QueueStorage::written(ChunkNumber number, StorageResult<ChunkRef> place) {
  pages_.written(number, std::move(place));
}
void QueueStorage::read(ChunkNumber number, StorageResult<std::shared_ptr<const Chunk>> chunk) {
  const std::uint64_t resident = lane_.resident_count();
  pages_.read(number, std::move(chunk));
  if (lane_.resident_count() > resident)
    journal_.traffic().read += lane_.resident_count() - resident;
}
void QueueStorage::retry() {
  pages_.retry();
}

void QueueStorage::repair(ChunkNumber number, const StorageError& error,
                          QueueJournal::ChunkThen then) {
  const std::optional<PositionRange> positions = pages_.positions_of(number);
  if (!replication_ || !positions) return then(error);
  const auto keep = [this, first = positions->first, then = std::move(then)](auto chunk) {
    if (chunk) rewrite(first);
    then(std::move(chunk));
  };
  replication_->repair(id_.level, *positions, error, keep);
}

void QueueStorage::rewrite(QueuePosition position) {
  const auto file = pages_.file_to_leave(position);
  if (file && journal_.begin_move(file)) pages_.leave(position);
}

// ---- moving out of the log ----

// Messages in front of it were logged in `up_to` or earlier.
QueuePosition QueueStorage::end_of(LogEpoch up_to) const {
  for (const Label& label : labels_) {
    if (label.epoch > up_to) return label.from;
  }
  return lane_.end();
}

void QueueStorage::move_out(LogEpoch up_to) {
  // A message that may come back, if its transaction does not count, is in the log alone.
  move_waits_for_.clear();
  for (const OpenTransaction& open : open_transactions_) {
    if (!open.departed.empty()) move_waits_for_.push_back(open.id);
  }
  if (labels_.empty() || labels_.front().epoch > up_to) return;
  pages_.store(end_of(up_to));
}

bool QueueStorage::has_moved_out(LogEpoch up_to) {
  if (!move_waits_for_.empty()) return false;
  return labels_.empty() || labels_.front().epoch > up_to || pages_.stores(end_of(up_to));
}

// What the log has said of messages in chunks goes with its old files.
void QueueStorage::moved_out(LogEpoch up_to, bool whole) {
  while (!labels_.empty() && labels_.front().epoch <= up_to) labels_.pop_front();
  if (replication_) return;  // its group says it
  if (whole || pages_.has_gaps()) {
    journal_.log().queue_state(stored_id_, lane_.end(), pages_.live_positions());
  }
  for (const CountedRange& each : pages_.counts()) {
    const auto [first, last] = each.positions;
    journal_.log().returned(stored_id_, first, last - first + 1, each.counts);
  }
}

}  // namespace coney
