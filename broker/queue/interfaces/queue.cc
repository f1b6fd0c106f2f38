#include "broker/queue/interfaces/queue.h"

#include "broker/queue/interfaces/consumer_gate.h"

namespace coney {

Queue::Queue(QueueHost& host, QueueJournal& journal, QueueId id,
             std::shared_ptr<const QueueRecord> record, StoredQueueId stored_id)
    : host_(host),
      journal_(journal),
      id_(id),
      record_(std::move(record)),
      stored_id_(journal.attached() ? stored_id : StoredQueueId{}) {}

// ---- deliveries ----

bool Queue::admits(const ConsumerOptions& consumer) {
  ConsumerGate& gate = *consumer.gate;
  if (!gate.window->open()) return false;
  const bool has_limit = !consumer.no_ack && gate.limit->active();
  limited_ = has_limit && gate.limit->take();
  return limited_ || !has_limit;
}

std::uint64_t Queue::room_of(const ConsumerOptions& consumer) const {
  return limited_ ? 0 : consumer.gate->window->room();
}

// ---- statistics ----

void Queue::list_change() {
  listed_ = true;
  host_.queue_changed(id_);
}

QueueUpdate Queue::report() {
  listed_ = false;
  QueueUpdate update{id_, record_, counters_, {}};
  update.gauges.restoring = !serves();
  measure(update.gauges);
  return update;
}

// ---- its state ----

void Queue::begin_to_serve() {
  state_ = QueueState::kServing;
  host_.queue_serves(id_);
}

// ---- looking at it ----

void Queue::add_chunk(BrowseSlice slice, BrowsedChunk chunk, const BrowseThen& then) {
  chunk.now = chunk.stream ? host_.wall_time() : host_.uptime();
  if (chunk.view.bytes) {
    slice.chunk = std::move(chunk);
    return then(std::move(slice));
  }
  const ChunkRef place = chunk.view.place;
  auto held =
      std::make_shared<std::pair<BrowseSlice, BrowsedChunk>>(std::move(slice), std::move(chunk));
  journal_.read_once(place, [held, then](auto read) {
    held->first.failed = !read;
    held->first.is_damaged = !read && read.error().code == StorageErrorCode::kCorrupt;
    if (read) {
      held->second.view.bytes = std::move(*read);
      held->first.chunk = std::move(held->second);
    }
    then(std::move(held->first));
  });
}

void Queue::cancel(const std::vector<ConsumerKey>& consumers) {
  for (const ConsumerKey& consumer : consumers) host_.cancel_consumer(consumer);
}

}  // namespace coney
