#include "broker/queue/local/message_relay.h"

#include <algorithm>

#include "broker/queue/core/delay_ladder.h"
#include "broker/queue/local/message_queue.h"
#include "broker/queue/local/queue_tap.h"
#include "broker/topology/exchange_queues.h"

namespace coney {
namespace {

constexpr std::size_t kRelayedInTurn = 1024, kMostRelayed = 8192;
constexpr std::uint64_t kMostRelayedBytes = std::uint64_t{8} << 20;
constexpr std::uint64_t kUntilDiskHasRoom = 2, kUntilBound = 1000;  // Milliseconds.

}  // namespace

// ---- into the queue ----

PublishOutcome MessageRelay::publish(const Message& message, const PublishId& id,
                                     bool is_transferred) {
  queue_.set_time();
  const std::uint64_t now = queue_.host().wall_time();
  MessageRef waiting = begin_wait(message, queue_.core().settings().purpose, now);
  if (!queue_.is_duplicate(*waiting, 0) || is_transferred) {
    let_wait(waiting, now);
  } else if (queue_.host().tap()) {
    tap_duplicate(queue_, waiting);
  }
  queue_.changed();
  return queue_.confirm_behind_log(id);
}

void MessageRelay::let_wait(const MessageRef& waiting, std::uint64_t since) {
  MessageFacts facts{.time = since};
  if (QueueReplication* replication = queue_.replication()) {
    return replication->append(waiting, facts);
  }
  QueueCore& core = queue_.core();
  const QueueLevel level = core.judge(*waiting, facts);
  QueueStorage& storage = queue_.lanes().storage_of(level);
  const QueuePosition position = core.place(level, waiting, facts);
  queue_.note_arrival(position);
  storage.published(place_of(position), waiting, {});
}

// ---- out of the queue ----

bool MessageRelay::has_room() const {
  const QueueReplication::Progress progress = queue_.replication_progress();
  return sent_.size() + progress.uncommitted < kMostRelayed &&
         sent_bytes_ + progress.uncommitted_bytes < kMostRelayedBytes && !queue_.host().is_ending();
}

// A pause ends if the clock is set back.
bool MessageRelay::is_paused(std::uint64_t now) const {
  return now < paused_until_ && paused_until_ <= now + kUntilBound;
}

std::optional<std::uint64_t> MessageRelay::next_due() {
  const auto due = has_room() ? queue_.core().next_due() : std::nullopt;
  return due && *due < paused_until_ && is_paused(queue_.host().wall_time()) ? paused_until_ : due;
}

void MessageRelay::pass_on_due() {
  const std::uint64_t now = queue_.host().wall_time();
  if (is_paused(now)) return;
  const Exchange* exchange = queue_.own_exchange();
  // An exchange that has been declared again is given time to get its bindings.
  const bool awaits_bindings = std::exchange(misses_exchange_, !exchange) || !exchange;
  const std::uint64_t for_disk = queue_.journal().congested() ? kUntilDiskHasRoom : 0;
  paused_until_ = now + (awaits_bindings ? kUntilBound : for_disk);
  if (awaits_bindings || for_disk != 0) return;
  QueueCore& core = queue_.core();
  std::uint64_t bytes = 0;
  for (std::size_t n = 0; n != kRelayedInTurn && bytes < kMostRelayedBytes && has_room(); ++n) {
    auto due = core.take_due();
    if (!due) return;
    bytes += due->message->size();
    Wait wait = wait_of(*due->message);
    if (due->facts.time > now) {  // The step has begun by a clock that was so far ahead.
      wait.until -= std::min(wait.until, due->facts.time - now);
      due->message = wait_until(*due->message, wait.until);
    }
    if (queue_.deduplicates() || wait.queue ||
        next_delay_step(wait, due->facts.time, now).level == 0) {
      pass_on(*exchange, *due);
    } else {
      let_wait(due->message, due->facts.time);
      core.acknowledge(due->position, 1);
    }
  }
}

void MessageRelay::pass_on(const Exchange& exchange, const QueueDelivery& due) {
  QueueHost& host = queue_.host();
  const RelayRoute route =
      route_after_wait(host.catalog(), exchange, queue_.core().settings().purpose, *due.message);
  if (host.tap()) tap_released(queue_, route.message, route.queues);
  if (route.queues.empty()) return queue_.core().acknowledge(due.position, 1);
  const std::uint64_t number = ++last_sent_;
  const std::uint64_t bytes = due.message->size() * route.queues.size();
  sent_.emplace(number, Sent{due, route.queues.size(), bytes});
  sent_bytes_ += bytes;
  for (const CatalogQueue* target : route.queues) {
    host.publish_to(
        target->id, {route.message},
        lifetime_.guard([this, number, to = target->record](const PublishAnswer& answer) {
          passed_on(number, to->name, answer.taken != 0);
        }));
  }
}

void MessageRelay::passed_on(std::uint64_t number, const std::string& target, bool is_taken) {
  const auto sent = sent_.find(number);
  if (sent == sent_.end() || queue_.is_being_deleted()) return;
  const QueueDelivery& waiting = sent->second.waiting;
  if (!is_taken) {
    queue_.set_time();
    let_wait(wait_for_queue(*waiting.message, target), queue_.host().wall_time());
  }
  if (--sent->second.answers == 0) {
    queue_.core().acknowledge(waiting.position, 1);
    ++queue_.counters().deliveries.ack;
    sent_bytes_ -= sent->second.bytes;
    sent_.erase(sent);
  }
  queue_.changed();
}

void MessageRelay::start_over() {
  sent_.clear();
  sent_bytes_ = paused_until_ = 0;
  misses_exchange_ = false;
}

}  // namespace coney
