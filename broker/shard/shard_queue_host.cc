// The services of a shard for its queues: clocks, and the routes from a queue to its clients.

#include "broker/model/stats/vhost_meters.h"
#include "broker/queue/interfaces/consumer_gate.h"
#include "broker/shard/outbox.h"
#include "broker/shard/server_context.h"
#include "broker/shard/shard.h"
#include "broker/shard/shard_connections.h"
#include "broker/shard/shard_queues.h"
#include "broker/shard/shard_requests.h"
#include "broker/shard/shard_stats.h"
#include "broker/topology/topology.h"

namespace coney {

std::uint64_t Shard::wall_time() const {
  const auto since = server_.wall_clock().time_since_epoch();
  return static_cast<std::uint64_t>(
      std::chrono::duration_cast<std::chrono::milliseconds>(since).count());
}

std::uint64_t Shard::uptime() const {
  return static_cast<std::uint64_t>(
      std::chrono::duration_cast<std::chrono::milliseconds>(Clock::now() - made_at_).count());
}

void Shard::wake_queue_at(QueueId queue, std::uint64_t time) {
  queues_->timers().wake_at(queue, time);
}

void Shard::wake_queue_at_uptime(QueueId queue, std::uint64_t time) {
  queues_->timers().wake_at_uptime(queue, time);
}

void Shard::end_turn_later(QueueId queue) {
  queues_->end_turn_later(queue);
}

void Shard::scan_later(QueueId queue) {
  queues_->scan_later(queue);
}

void Shard::queue_serves(QueueId queue) {
  queues_->waiting_mail().release(queue);
}

void Shard::tell_of_changes(QueueId queue) {
  queues_->tell_of_changes(queue);
  if (inbox_.await_version()) wake();
}

void Shard::deliver(DeliverMail&& mail, const ConsumerOptions& consumer) {
  const ConnectionId to = mail.consumer.connection;
  const ShardId way = connections_->way_to(to);
  if (way == id_) {
    if (ShardClient* client = connections_->find(to)) return client->deliver(mail);
    if (!consumer.no_ack) post(id_, unseen(mail));
    return;
  }
  consumer.gate->window->mailed(static_cast<std::int64_t>(mail.messages.bytes()));
  outbox_->post_in_place(way, std::move(mail));
}

void Shard::answer(QueueCaller caller, QueueId queue, QueueAnswer answer) {
  if (caller.connection.valid()) {
    post(connections_->way_to(caller.connection),
         QueueAnswerMail{caller.connection, queue, std::move(answer), caller.channel});
  } else if (caller.then) {
    caller.then(std::move(answer));
  } else if (answer.delete_now) {
    delete_queue(queue, {});
  }
}

void Shard::cancel_consumer(const ConsumerKey& consumer) {
  post(connections_->way_to(consumer.connection), ConsumerCancelledMail{consumer});
}

void Shard::notify(const ConsumerKey& consumer, const LinkNotice& notice) {
  post(connections_->way_to(consumer.connection), LinkNoticeMail{consumer, notice});
}

// Uses mail even within this shard, because the target may be the queue that sends the dead letter.
void Shard::send_dead_letter(DeadLetterMail mail) {
  const ShardId to = mail.queue.shard;
  post(to, std::move(mail));
}

void Shard::publish_to(QueueId queue, std::vector<MessageRef>&& messages,
                       const ThenPublished& then) {
  if (!queue.valid() || !exists(queue.shard)) return back_here(then)({});
  post(queue.shard, PublishRequestMail{queue, std::move(messages), back_here(then)});
}

void Shard::tell_of_room(QueueId source) {
  post(source.shard, DeadLetterRoomMail{source});
}

void Shard::answer_dead_letter(QueueId source, QueuePosition position, QueueId by, bool accepted) {
  post(source.shard, DeadLetterArrivedMail{source, position, by, accepted});
}

// Without a statistics collector, the queue stays marked as changed and causes no further calls.
void Shard::queue_changed(QueueId queue) {
  if (stats_) stats_->queue_changed(queue);
}

// Asks the topology to delete a queue, because of an answer that nobody waits for (any more).
void Shard::delete_queue(QueueId id, std::string_view reason) {
  Queue* queue = queues_->find(id);
  if (!queue) return;
  const QueueRecord& record = queue->record();
  const StoredQueueId stored = catalog().stored_id(record.vhost, record.name, id);
  if (reason.empty())
    reason = record.auto_delete ? deletion_reason::kAutoDelete : deletion_reason::kUnfinished;
  topology().submit({}, DeleteQueue{record.vhost, record.name, stored, reason});
}

void Shard::confirm(const ConfirmMail& confirm) {
  const ConnectionId publisher = confirm.first.connection;
  if (!publisher.valid()) {
    requests_->confirm(confirm);
  } else if (connections_->way_to(publisher) != id_) {
    post(connections_->way_to(publisher), confirm);
  } else if (ShardClient* client = connections_->find(publisher)) {
    client->on_confirm(confirm);
  }
}

std::shared_ptr<VhostMeter> Shard::meter_of(const std::string& vhost) {
  return server().meters->of(vhost);
}

}  // namespace coney
