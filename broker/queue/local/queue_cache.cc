#include "broker/queue/local/queue_cache.h"

#include <algorithm>

#include "amqp/properties.h"
#include "broker/queue/core/message_sorter.h"
#include "broker/queue/local/message_queue.h"

namespace coney {

namespace {

bool lacks_exchange(MessageQueue& queue) {
  return queue.relays() && !queue.own_exchange();
}

// A relay reads its messages a little early, so that those of all its lanes leave in order.
std::optional<std::uint64_t> time_of_need(MessageQueue& queue) {
  constexpr std::uint64_t kEarly = 1000;  // Milliseconds.
  if (!queue.relays()) return queue.core().next_expiry();
  const std::optional<std::uint64_t> due = queue.core().next_due();
  return due ? std::optional(*due - std::min(*due, kEarly)) : std::nullopt;
}

}  // namespace

QueueCache::QueueCache(MessageQueue& queue)
    : CacheUser(queue.journal().cache(), CacheKind::kQueues),
      queue_(queue),
      stored_(queue.host().meter_of(queue.record().vhost)) {}

// ---- sizes ----

void QueueCache::note_envelopes(std::pair<std::uint64_t, std::uint64_t> appended,
                                std::uint64_t count) {
  const auto [messages, bytes] = appended;
  if (messages == 0) return;
  seen_envelopes_ += bytes;
  if (envelope_ == 0) count = messages;  // After a restart, the first messages stand for all.
  envelope_ += (static_cast<float>(bytes) - envelope_ * static_cast<float>(messages)) /
               static_cast<float>(std::max(count, messages));
}

// The lanes count only bodies, so the rest is estimated.
std::uint64_t QueueCache::weigh() {
  QueueCore& core = queue_.core();
  std::uint64_t bodies = core.ready_bytes() - core.lanes().ready_bytes(), on_disk = 0, count = 0,
                cached = 0;
  std::pair<std::uint64_t, std::uint64_t> appended;
  const auto add = [&](QueueLevel, MessageLane& lane) {
    bodies += lane.ready_bytes() + lane.unacked_bytes();
    on_disk += lane.paged_bytes() + lane.hollow_bytes() + lane.shelved_bytes();
    count += lane.ready_count() + lane.parked_count() + lane.unacked_count();
    cached += lane.cached_count();
    const auto [messages, bytes] = lane.take_appended();
    appended = {appended.first + messages, appended.second + bytes};
  };
  core.lanes().for_each(add);
  if (PendingLetters* letters = queue_.lanes().pending_letters()) add(0, letters->lane());
  note_envelopes(appended, count);
  const auto envelope = static_cast<std::uint64_t>(std::max(envelope_, float{sizeof(Message)}));
  const bool follows = queue_.replication() && !queue_.replication()->group().leads();
  // Chunks from before a restart count with their whole length until they are read.
  const std::uint64_t envelopes =
      std::min(count * envelope, seen_envelopes_ + count * sizeof(Message));
  stored_.set(follows || core.settings().purpose == QueuePurpose::kState ? 0 : bodies + envelopes);
  return cached_ =
             bodies - std::min(bodies, on_disk) + cached * (envelope + sizeof(MessageLane::Entry));
}

// ---- resting ----

void QueueCache::evict(Eviction how) {
  QueueCore& core = queue_.core();
  const bool is_consumed = how == Eviction::kBacklog && core.consumers().count() != 0;
  constexpr std::uint64_t kSoon = 1000;  // Milliseconds.
  if (core.is_timed()) queue_.set_time();
  const bool expires_soon = !lacks_exchange(queue_) && time_of_need(queue_).value_or(UINT64_MAX) <
                                                           queue_.host().wall_time() + kSoon;
  const bool keeps_head = is_consumed || expires_soon || needs_head();
  const std::uint64_t least = queue_.journal().least_eviction();
  // A queue that ends with its client could not wait for the contents of its last dead letters.
  const bool hollows = !(queue_.ends_with_client() && core.settings().dead_letter_exchange) &&
                       (how == Eviction::kAll || cached_ > 4 * queue_.journal().queue_window());
  core.lanes().for_each([&](QueueLevel level, const MessageLane& lane) {
    const bool has_delivered = lane.cached_count() != 0 &&
                               lane.cached_count() + lane.hollow_count() > lane.resident_count();
    if (!(hollows && has_delivered) && lane.resident_bytes() + lane.parked_memory() <= least)
      return;
    if (!keeps_head) note_head();
    queue_.lanes().storage_of(level).evict(keeps_head, hollows);
    queue_.touched();
  });
  if (PendingLetters* letters = queue_.lanes().pending_letters();
      letters && letters->lane().resident_bytes() > kChunkTargetBytes)
    queue_.lanes().storage_of(PendingLetters::kLevel).evict(true, false);
}

bool QueueCache::needs_head() {
  const QueueCore& core = queue_.core();
  if (core.choice().sorter() && core.choice().sorter()->is_behind()) return true;
  return core.leads() && (core.wants_next() || core.is_held() || core.defers_deaths() ||
                          queue_.calls().has_waiting() ||
                          (queue_.relays() && (core.is_paused() || !core.is_timed())));
}

// A replica that does not decide now looks at its next message again when it does.
void QueueCache::note_head() {
  QueueCore& core = queue_.core();
  if (!rest_) rest_ = std::make_unique<Rest>();
  rest_->ready = core.ready_count();
  rest_->returned = returned_count();
  rest_->timestamp = head_timestamp();
  if (!core.lanes().is_timed()) return;
  const std::optional<std::uint64_t> due = core.leads() ? time_of_need(queue_) : 0;
  if (!due || *due >= rest_->due_at) return;
  rest_->due_at = *due;
  rest_->due_at_uptime = queue_.uptime_at(*due);
}

std::uint64_t QueueCache::head_timestamp() {
  const Candidate oldest = queue_.core().choice().oldest();
  const MessageLane::Entry* const head = oldest ? oldest.lane->find(oldest.place) : nullptr;
  if (!head || head->is_hollow()) return rest_ ? rest_->timestamp : 0;
  const auto header = amqp::decode_content_header(head->message->header());
  if (!header) return 0;
  const auto list = amqp::PropertyList::decode(header->properties);
  return list && list->timestamp ? *list->timestamp : 0;
}

// A message that comes back may be hollow, and expire sooner than the one that was next.
void QueueCache::wake_if_needed() {
  QueueCore& core = queue_.core();
  const bool has_shrunk = core.ready_count() < std::exchange(rest_->ready, core.ready_count());
  const std::uint64_t returned = returned_count();
  if (std::exchange(rest_->returned, returned) != returned || has_shrunk) rest_->due_at = 0;
  if (!core.leads()) return needs_head() ? wake() : void();
  const bool is_due = due_at() != UINT64_MAX && (queue_.host().wall_time() >= due_at() ||
                                                 queue_.host().uptime() >= due_at_uptime());
  if (needs_head() || (is_due && !lacks_exchange(queue_))) return wake();
  if (!is_due) return;
  constexpr std::uint64_t kUntilNextLook = 1000;  // Milliseconds.
  rest_->due_at = queue_.host().wall_time() + kUntilNextLook;
  rest_->due_at_uptime = queue_.host().uptime() + kUntilNextLook;
}

std::uint64_t QueueCache::returned_count() {
  std::uint64_t count = 0;
  queue_.core().lanes().for_each([&count](QueueLevel, const MessageLane& lane) {
    count += lane.ready_count() - lane.fresh_count();
  });
  return count;
}

void QueueCache::wake() {
  if (!std::exchange(rest_, nullptr)) return;
  for (auto& lane : queue_.lanes().storages()) lane.storage->wake();
}

}  // namespace coney
