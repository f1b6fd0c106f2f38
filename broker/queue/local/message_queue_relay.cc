#include "broker/queue/local/message_queue_relay.h"

#include "broker/queue/core/delay_ladder.h"
#include "broker/queue/replicated/message_queue_group.h"
#include "broker/topology/exchange_queues.h"

namespace coney {
namespace {

constexpr std::size_t kRelayedInTurn = 1024, kMostRelayed = 8192;
constexpr std::uint64_t kMostRelayedBytes = std::uint64_t{8} << 20;
// Milliseconds.
constexpr std::uint64_t kUntilDiskHasRoom = 2, kUntilBound = 1000, kUntilForgotten = 60'000;

}  // namespace

// Null: there is none now.
const Exchange* MessageQueue::own_exchange() {
  const Vhost* vhost = host_.catalog().find_vhost(record_->vhost);
  return vhost ? vhost->find_exchange(exchange_of_queue(core_.settings().purpose, record_->name))
               : nullptr;
}

// ---- in ----

PublishOutcome MessageQueue::publish_to_relay(const Message& message, const PublishId& id) {
  set_time();
  const std::uint64_t now = host_.wall_time();
  MessageRef waiting = begin_wait(message, core_.settings().purpose, now);
  if (group_) return publish_to_group(std::move(waiting), id, {.time = now});
  if (!is_duplicate(*waiting, 0)) let_wait(waiting, now);
  changed();
  return confirm_behind_log(id);
}

void MessageQueue::let_wait(const MessageRef& waiting, std::uint64_t since) {
  MessageFacts facts{.time = since};
  if (group_) return void(publish_to_group(waiting, {}, facts));
  const QueueLevel level = core_.judge(*waiting, facts);
  QueueStorage& storage = storage_of(level);
  storage.published(place_of(core_.place(level, waiting, facts)), waiting, {});
}

// ---- out ----

bool MessageQueue::may_relay() const {
  const std::uint64_t count = relay_->sent.size() + (group_ ? group_->under_way.size() : 0);
  const std::uint64_t bytes = relay_->sent_bytes + (group_ ? group_->bytes : 0);
  return count < kMostRelayed && bytes < kMostRelayedBytes && !host_.is_ending();
}

std::optional<std::uint64_t> MessageQueue::next_relay() {
  const auto due = may_relay() ? core_.next_due() : std::nullopt;
  return due ? std::optional(std::max(*due, relay_->rests_until)) : std::nullopt;
}

void MessageQueue::relay() {
  const std::uint64_t now = host_.wall_time();
  if (now < relay_->rests_until && relay_->rests_until <= now + kUntilBound) return;
  const Exchange* exchange = own_exchange();
  // One that has come back is given time to get its bindings.
  const bool has_no_way = std::exchange(relay_->misses_exchange, !exchange) || !exchange;
  relay_->rests_until = now + (has_no_way             ? kUntilBound
                               : journal_.congested() ? kUntilDiskHasRoom
                                                      : 0);
  if (relay_->rests_until != now) return;
  std::uint64_t bytes = 0;
  for (std::size_t n = 0; n != kRelayedInTurn && bytes < kMostRelayedBytes && may_relay(); ++n) {
    const auto due = core_.take_due();
    if (!due) return;
    bytes += due->message->size();
    const Wait wait = wait_of(*due->message);
    if (duplicates_ || wait.queue || next_delay_step(wait, due->facts.time, now).level == 0) {
      pass_on(*exchange, *due);
    } else {
      let_wait(due->message, due->facts.time);
      core_.acknowledge(due->position, 1);
    }
  }
}

void MessageQueue::pass_on(const Exchange& exchange, const QueueDelivery& due) {
  const RelayRoute route =
      route_after_wait(host_.catalog(), exchange, core_.settings().purpose, *due.message);
  if (route.queues.empty()) return core_.acknowledge(due.position, 1);
  const std::uint64_t number = ++relay_->last_sent;
  relay_->sent.emplace(number, Relay::Sent{due, route.queues.size()});
  relay_->sent_bytes += due.message->size();
  for (const CatalogQueue* queue : route.queues) {
    host_.publish_to(queue->id, {route.message},
                     while_here([this, number, to = queue->record](PublishAnswer answer) {
                       passed_on(number, to->name, answer.taken != 0);
                     }));
  }
}

void MessageQueue::passed_on(std::uint64_t number, const std::string& queue, bool is_taken) {
  const auto sent = relay_->sent.find(number);
  if (sent == relay_->sent.end() || is_being_deleted_) return;
  const QueueDelivery& waiting = sent->second.waiting;
  if (!is_taken) {
    set_time();
    let_wait(wait_for_queue(*waiting.message, queue), host_.wall_time());
  }
  if (--sent->second.answers == 0) {
    core_.acknowledge(waiting.position, 1);
    ++counters_.deliveries.ack;
    relay_->sent_bytes -= waiting.message->size();
    relay_->sent.erase(sent);
  }
  changed();
}

// Not at once: an exchange that is deleted is often declared again.
void MessageQueue::go_if_forgotten() {
  const Exchange* exchange = own_exchange();
  const bool has_messages = relay_ && core_.ready_count() + core_.unacked_count() != 0;
  const bool decides = group_ ? group_->member.leads() && group_->under_way.empty() : !restoring();
  if (!decides || has_messages || (exchange && exchange->has_queue_for(core_.settings().purpose)))
    last_used_ = host_.uptime();
  if (host_.uptime() > last_used_ + kUntilForgotten && !std::exchange(is_being_deleted_, true))
    host_.delete_queue(id_);
}

}  // namespace coney
