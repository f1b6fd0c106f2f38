#include "broker/queue/stream/stream_storage.h"

#include <algorithm>
#include <cassert>
#include <utility>

#include "broker/base/log/log.h"
#include "broker/model/message/stored_message.h"
#include "broker/queue/paging/space_tally.h"
#include "persistence/segments/segment_directory.h"

namespace coney {
StreamStorage::StreamStorage(QueueJournal& journal, PageCache& pages, StreamCore& core, QueueId id,
                             StoredQueueId stored_id, Durability durability, Replica* replica)
    : journal_(journal),
      pages_(pages),
      core_(core),
      id_(id),
      stored_id_(stored_id),
      durability_(durability),
      replica_(replica) {}

StreamStorage::Stored* StreamStorage::find(ChunkNumber number) {
  const std::uint64_t index = static_cast<std::uint64_t>(number) - first_number_;
  return index < chunks_.size() ? &chunks_[index] : nullptr;
}

// ---- in ----

void StreamStorage::published(BodyId body) {
  const StreamMessage& message = core_.tail().messages.back();
  label(journal_.epoch());
  const TxId open = journal_.open_transaction();
  if (open != TxId{} && (open_transactions_.empty() || open_transactions_.back().id != open)) {
    open_transactions_.push_back({open, message.offset});
    journal_.joins_transaction(open, id_);
  }
  journal_.traffic().written += message.count();
  log(message, body);
  await_turn();
}

void StreamStorage::placed() {
  label(replica_->epoch());
  const StreamMessage& message = core_.tail().messages.back();
  if (StreamRun::of(*message.message)) journal_.use_stream_formats();
  journal_.traffic().written += message.count();
  durable_ = core_.end();
}

// Of the last message.
void StreamStorage::label(LogEpoch epoch) {
  if (!labels_.empty() && labels_.back().epoch == epoch) return;
  labels_.push_back({epoch, core_.tail().messages.back().first()});
}

void StreamStorage::clear(QueuePosition begin) {
  deleted();
  labels_.clear();
  core_.clear(begin);
  durable_ = begin;
}

void StreamStorage::log(const StreamMessage& each, BodyId body) {
  if (const auto run = StreamRun::of(*each.message)) return log_run(each, *run);
  const MessageFacts facts = each.facts();
  if (body != BodyId{}) {
    journal_.log().enqueue(stored_id_, each.offset, body, facts);
  } else {
    const StoredMessage stored(*each.message);
    journal_.log().publish(stored_id_, each.offset, QueueJournal::payload(stored, each.message),
                           facts);
  }
}

// One record has the messages and their publishing id, so that a crash leaves both or neither.
void StreamStorage::log_run(const StreamMessage& each, const StreamRun& run) {
  journal_.use_stream_formats();
  const StoredMessage stored(*each.message);
  OperationWriter operations;
  operations.add(PublishOperation{each.offset, {}, each.facts(), stored.prefix(), stored.data()});
  if (run.publisher) {
    operations.add(TrackOperation{Tracked::kPublishingId, run.publisher->name, run.last_id(),
                                  run.publisher->previous_id});
  }
  journal_.log().operations(stored_id_, operations.take());
}

void StreamStorage::log_tracking(const TrackOperation& track,
                                 const std::function<void(bool)>& then) {
  assert(!replica_);
  OperationWriter operations;
  operations.add(track);
  journal_.log().operations(stored_id_, operations.take());
  if (durability_ == Durability::kNone) return then(true);
  const std::pair record(std::string(track.name), journal_.turn());
  (*undurable_names_)[record.first] = record.second;
  journal_.call_when(durability_, [names = undurable_names_, record, then](bool is_durable) {
    const auto last = names->find(record.first);
    if (is_durable && last != names->end() && last->second == record.second) names->erase(last);
    then(is_durable);
  });
}

// What was logged in this turn waits for it to be durable.
void StreamStorage::await_turn() {
  if (durability_ == Durability::kNone) {
    durable_ = core_.end();
    return;
  }
  if (turns_.empty() || turns_.back().number != journal_.turn()) {
    turns_.push_back({journal_.turn(), 0});
    journal_.tell_when(durability_, id_);
  }
  turns_.back().end = core_.end();
}

void StreamStorage::logged(bool durable) {
  const Turn turn = turns_.front();
  turns_.pop_front();
  if (durable) written_ = turn.end;
  if (turn.number < relogged_in_) return;
  log_has_failed_ = log_has_failed_ || !durable;
  if (log_has_failed_) return journal_.retry_soon();
  durable_ = turn.end;
}

void StreamStorage::transaction_ended(TxId id) {
  std::erase_if(open_transactions_, [id](const OpenTransaction& open) { return open.id == id; });
}

QueuePosition StreamStorage::committed() const {
  QueuePosition committed = durable_;
  for (const OpenTransaction& open : open_transactions_) {
    committed = std::min(committed, open.first);
  }
  return committed;
}

// ---- chunks ----

void StreamStorage::seal_full() {
  while (core_.tail_is_full(chunk_bytes_)) {
    if (!seal(core_.committed())) return;
  }
}

// One chunk; false: there is nothing to make it of.
bool StreamStorage::seal(QueuePosition end) {
  const auto sealed = core_.seal(chunk_bytes_, end);
  if (!sealed) return false;
  ChunkBuilder builder;
  std::size_t bytes = 0;
  for (const StreamMessage& each : sealed->page->messages)
    bytes += StoredMessage::kPrefixSize + each.message->bytes().size();
  builder.expect(sealed->page->messages.size(), bytes);
  for (const StreamMessage& each : sealed->page->messages) {
    const StoredMessage stored(*each.message);
    builder.add(each.offset, true, each.facts(), stored.prefix(), stored.data());
  }
  if (core_.consumer_count() != 0) {
    pages_.put(id_, sealed->number, sealed->page);
  }
  add(sealed->number,
      std::make_shared<const Chunk>(builder.finish(stored_id_, SegmentStream::kDurable)));
  return true;
}

void StreamStorage::add(ChunkNumber number, QueueChunk::Bytes chunk) {
  chunks_.push_back({QueueChunk(chunk), {}});
  core_.set_bytes(number, chunk->bytes().size());
  journal_.write(lane(), number, std::move(chunk));
}

// A replica logs its retention in a record of its group, see StreamQueue::log_retention().
void StreamStorage::dropped(const StreamCore::Dropped& dropped) {
  const auto [first, last] = dropped.positions;
  if (!replica_) journal_.log().settle(stored_id_, first, last - first + 1);
  chunks_.front().chunk.release();
  chunks_.pop_front();
  ++first_number_;
}

void StreamStorage::deleted() {
  for (Stored& stored : chunks_) stored.chunk.release();
  first_number_ += chunks_.size();
  chunks_.clear();
  pages_.forget(id_);
}

void StreamStorage::written(ChunkNumber number, StorageResult<ChunkRef> place) {
  if (Stored* stored = find(number)) {
    stored->chunk.written(place);
  } else if (place) {  // dropped meanwhile
    LiveChunk(*place).release_rest();
  }
}

// ---- pages ----

StreamPagePtr StreamStorage::page(ChunkNumber number) {
  if (StreamPagePtr page = pages_.find(id_, number)) return page;
  Stored* stored = find(number);
  if (!stored) return nullptr;
  if (stored->chunk.bytes()) return keep_page(number, *stored, stored->chunk.bytes());
  ask(*stored, number);
  return nullptr;
}

void StreamStorage::read_ahead(ChunkNumber number) {
  if (pages_.has(id_, number)) return;
  Stored* stored = find(number);
  if (stored && !stored->chunk.bytes()) ask(*stored, number);
}

ChunkView StreamStorage::view(ChunkNumber number) {
  assert(find(number));
  const Stored& stored = *find(number);
  return {.bytes = stored.chunk.bytes(), .place = stored.chunk.place(), .lives = stored.lives};
}

void StreamStorage::ask(Stored& stored, ChunkNumber number) {
  if (stored.chunk.ask()) journal_.read(lane(), number, stored.chunk.place());
}

StreamPagePtr StreamStorage::keep_page(ChunkNumber number, const Stored& stored,
                                       const QueueChunk::Bytes& chunk) {
  const Payload whole(chunk, chunk->bytes());
  auto page = std::make_shared<StreamPage>();
  page->messages.reserve(std::min(chunk->header().count, kChunkTargetMessages));
  std::uint64_t unreadable = 0;
  ChunkEntry entry;
  for (ChunkReader reader = chunk->read(); reader.next(entry);) {
    if (!is_in(stored.lives, entry.position)) continue;
    if (MessageRef message = StoredMessage::decode(entry.payload, true, whole, &chunk->origin())) {
      page->messages.push_back(
          {entry.position, entry.facts.time, std::move(message), entry.facts.further});
    } else {
      ++unreadable;
    }
  }
  if (unreadable != 0) {
    report_lost(unreadable, {StorageErrorCode::kCorrupt, "messages of an unknown form"});
  }
  pages_.put(id_, number, page);
  return page;
}

void StreamStorage::read(ChunkNumber number, StorageResult<std::shared_ptr<const Chunk>> chunk) {
  Stored* stored = find(number);
  if (!stored) return;
  if (chunk && is_placeholder(stored->chunk.place())) {
    core_.set_bytes(number, (*chunk)->bytes().size());
    core_.set_repaired(number, (*chunk)->header().positions, (*chunk)->header().count);
  }
  const QueueChunk::Read read = stored->chunk.read();
  if (read.moves && chunk) {
    const auto copy = stored->chunk.copy(**chunk, [stored](const ChunkEntry& entry) {
      return is_in(stored->lives, entry.position);
    });
    if (copy) journal_.write(lane(), number, copy);
  }
  if (!chunk && chunk.error().code == StorageErrorCode::kCorrupt) {
    return give_up(number, chunk.error());
  }
  if (!read.wanted) return;
  if (chunk) {
    keep_page(number, *stored, *chunk);
    core_.page_arrived(number);
  } else {
    stored->chunk.fail();
  }
}

void StreamStorage::repair(ChunkNumber number, const StorageError& error,
                           QueueJournal::ChunkThen then) {
  if (!replica_ || !find(number)) return then(error);
  const auto keep = [this, number, then = std::move(then)](auto chunk) {
    if (chunk && !*chunk) {
      // The read ends as that of a damaged chunk does, but has no messages left to report as lost.
      core_.page_lost(number);
      return then(StorageError{StorageErrorCode::kCorrupt, "retention has deleted the chunk"});
    }
    if (chunk) rewrite(number);
    then(std::move(chunk));
  };
  replica_->repair(0, core_.positions_of(number), error, keep);
}

void StreamStorage::rewrite(ChunkNumber number) {
  Stored* stored = find(number);
  if (!stored || stored->chunk.is_moving()) return;
  const ChunkRef& place = stored->chunk.place();
  if (place && journal_.begin_move(place.file) && stored->chunk.leave(place.file)) {
    journal_.read(lane(), number, place);
  }
}

// What was read is damaged: the rest of the stream goes on without it.
void StreamStorage::give_up(ChunkNumber number, const StorageError& error) {
  const std::uint64_t before = core_.count();
  core_.page_lost(number);
  find(number)->chunk.release();
  if (core_.count() != before) report_lost(before - core_.count(), error);
}

void StreamStorage::report_lost(std::uint64_t messages, const StorageError& error) const {
  log::error(log::Category::kStorage, "{} messages of a stream are lost: {}", messages,
             error.message);
}

void StreamStorage::retry() {
  for (std::size_t index = 0; index != chunks_.size(); ++index) {
    Stored& stored = chunks_[index];
    if (!stored.chunk.retry()) continue;
    if (stored.chunk.place()) {
      ask(stored, number_of(index));
    } else {
      journal_.write(lane(), number_of(index), stored.chunk.bytes());
    }
  }
  if (log_has_failed_) log_again();
}

// What is not durable. What is part of a transaction waits for its end.
void StreamStorage::log_again() {
  if (!open_transactions_.empty()) return journal_.retry_soon();
  log_has_failed_ = false;
  relogged_in_ = journal_.turn();
  turns_.push_back({relogged_in_, core_.end()});
  journal_.tell_when(durability_, id_);
  const StreamPage& tail = core_.tail();
  for (std::size_t at = tail.find(durable_); at != tail.messages.size(); ++at) {
    log(tail.messages[at], {});
  }
}

// ---- out of the log ----

// Messages in front of it were logged in `up_to` or earlier.
QueuePosition StreamStorage::end_of(LogEpoch up_to) const {
  for (const Label& label : labels_) {
    if (label.epoch > up_to) return label.from;
  }
  return core_.end();
}

void StreamStorage::move_out(LogEpoch up_to) {
  if (labels_.empty() || labels_.front().epoch > up_to) return;
  const QueuePosition end = std::min(end_of(up_to), core_.committed());
  while (!core_.tail().empty() && core_.tail().first() < end) seal(end);
}

bool StreamStorage::has_moved_out(LogEpoch up_to) {
  if (labels_.empty() || labels_.front().epoch > up_to) return true;
  if (!core_.tail().empty() && core_.tail().first() < end_of(up_to)) return false;
  return std::all_of(chunks_.begin(), chunks_.end(),
                     [](const Stored& stored) { return static_cast<bool>(stored.chunk.place()); });
}

// Chunks of what retention has taken may still be on disk.
void StreamStorage::moved_out(LogEpoch up_to, bool) {
  while (!labels_.empty() && labels_.front().epoch <= up_to) labels_.pop_front();
  if (replica_) return;  // its group says it
  std::vector<PositionRange> live;
  if (core_.begin() != core_.end()) live.push_back({core_.begin(), core_.end() - 1});
  if (core_.end() != 0) journal_.log().queue_state(stored_id_, core_.end(), live);
  log_all_tracking();
}

void StreamStorage::log_all_tracking() {
  if (core_.tracking().empty()) return;
  OperationWriter operations;
  core_.tracking().write(operations);
  journal_.log().operations(stored_id_, operations.take());
}

// ---- out of a segment file ----

void StreamStorage::leave(const std::shared_ptr<SegmentFile>& file) {
  for (std::size_t index = 0; index != chunks_.size(); ++index) {
    Stored& stored = chunks_[index];
    if (stored.chunk.leave(file)) journal_.read(lane(), number_of(index), stored.chunk.place());
  }
}

bool StreamStorage::is_leaving(const std::shared_ptr<SegmentFile>& file) const {
  return std::any_of(chunks_.begin(), chunks_.end(),
                     [&file](const Stored& stored) { return stored.chunk.is_leaving(file); });
}

void StreamStorage::left(const std::shared_ptr<SegmentFile>& file) {
  for (Stored& stored : chunks_) stored.chunk.left(file);
}

// ---- restart ----

// What the log alone has may stand in front of a chunk: the next one could not be written.
void StreamStorage::restore(RecoveredQueue& recovered) {
  for (const auto& [first, last] : recovered.unsaid) {
    if (!replica_) journal_.log().settle(stored_id_, first, last - first + 1);
  }
  if (recovered.tracking) {
    journal_.use_stream_formats();
    core_.tracking() = std::move(*recovered.tracking);
    if (recovered.has_tracking_gaps && !replica_) log_all_tracking();
  }
  const RecoveredMessage* next = recovered.messages.data();
  const RecoveredMessage* const end = next + recovered.messages.size();
  if (next != end) labels_.push_back({LogEpoch{}, next->position - next->facts.further});
  for (RecoveredChunk& chunk : recovered.chunks) {
    const RecoveredMessage* const behind = std::find_if(
        next, end,
        [&chunk](const RecoveredMessage& each) { return each.position > chunk.positions.first; });
    restore_between(next, behind);
    next = behind;
    restore_chunk(std::move(chunk));
  }
  // A chunk that is written around a missing message would say that the message has left.
  for (; next != end && !(replica_ && replica_->has_stopped()); ++next) restore_tail(*next);
  core_.restored(recovered.next_position);
  durable_ = core_.end();
  seal_full();
}

void StreamStorage::restore_chunk(RecoveredChunk chunk) {
  core_.restore_chunk(chunk.positions, chunk.count, chunk.place.length);
  chunks_.push_back({QueueChunk(std::move(chunk.place)), std::move(chunk.lives)});
}

void StreamStorage::restore_between(const RecoveredMessage* first, const RecoveredMessage* end) {
  ChunkBuilder builder;
  auto finish = [&] {
    if (builder.empty()) return;
    auto chunk = std::make_shared<const Chunk>(builder.finish(stored_id_, SegmentStream::kDurable));
    const ChunkNumber number = core_.restore_chunk(chunk->header().positions, chunk->header().count,
                                                   chunk->bytes().size());
    add(number, std::move(chunk));
  };
  for (; first != end; ++first) {
    if (!builder.has_room_for(first->payload->size())) finish();
    builder.add(first->position, true, first->facts, {}, *first->payload);
  }
  finish();
}

void StreamStorage::restore_tail(const RecoveredMessage& each) {
  if (MessageRef message = StoredMessage::decode(*each.payload, true)) {
    if (StreamRun::of(*message)) journal_.use_stream_formats();
    core_.place({each.position, each.facts.time, std::move(message), each.facts.further});
  } else if (replica_) {
    replica_->stop_at(each.position, *each.payload);
  } else {
    report_lost(1, {StorageErrorCode::kCorrupt, "not a message"});
  }
}

QueueSpace StreamStorage::space() const {
  SpaceTally tally;
  for (const Stored& stored : chunks_) stored.chunk.add_to(tally);
  return tally.total(id_, chunks_.size());
}

}  // namespace coney
