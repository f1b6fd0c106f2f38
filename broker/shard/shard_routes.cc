// Routes operations: they run at once if their target is on this shard, and go by mail otherwise.

#include <cassert>

#include "broker/queue/interfaces/consumer_gate.h"
#include "broker/queue/interfaces/queue.h"
#include "broker/shard/peer.h"
#include "broker/shard/shard.h"
#include "broker/shard/shard_stats.h"
#include "broker/storage/shard_storage.h"
#include "broker/topology/change_events.h"
#include "broker/topology/exchange_queues.h"

namespace coney {

template <typename Kind>
void Shard::post_in_place(ShardId to, Kind&& mail) {
  check_thread();
  const auto node = static_cast<std::size_t>(node_of(to));
  if (node == 0 && index_of(to) < outgoing_.size()) {
    outgoing_[index_of(to)].emplace_back(std::forward<Kind>(mail));
  } else if (node != 0 && node < peers_.size()) {
    peers_[node]->post(to, std::forward<Kind>(mail));
  } else {
    post(to, std::forward<Kind>(mail));
  }
}

// ---- for queues ----

void Shard::deliver(DeliverMail&& mail, const ConsumerOptions& consumer) {
  const ConnectionId to = mail.consumer.connection;
  const ShardId way = way_to(to);
  if (way == id_) {
    if (ShardClient* client = find(to)) return client->deliver(mail);
    if (!consumer.no_ack) post(id_, unseen(mail));
    return;
  }
  consumer.gate->window->mailed(static_cast<std::int64_t>(mail.messages.bytes()));
  post_in_place(way, std::move(mail));
}

void Shard::answer(QueueCaller caller, QueueId queue, QueueAnswer answer) {
  if (caller.connection.valid()) {
    post(way_to(caller.connection),
         QueueAnswerMail{caller.connection, queue, std::move(answer), caller.channel});
  } else if (caller.then) {
    caller.then(std::move(answer));
  } else if (answer.delete_now) {
    delete_queue(queue, {});
  }
}

void Shard::cancel_consumer(const ConsumerKey& consumer) {
  post(way_to(consumer.connection), ConsumerCancelledMail{consumer});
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
  Queue* queue = find(id);
  if (!queue) return;
  const QueueRecord& record = queue->record();
  const StoredQueueId stored = catalog().stored_id(record.vhost, record.name, id);
  if (reason.empty())
    reason = record.auto_delete ? deletion_reason::kAutoDelete : deletion_reason::kUnfinished;
  topology().submit({}, DeleteQueue{record.vhost, record.name, stored, reason});
}

// ---- the event exchange ----

bool Shard::has_event_listeners() {
  return bound_event_exchange(catalog_, config().event_vhost()) != nullptr;
}

void Shard::announce(const BrokerEvent& event) {
  const Exchange* exchange = bound_event_exchange(catalog_, config().event_vhost());
  if (!exchange) return;
  const MessageRef message = event.message(wall_time());
  for (const CatalogQueue* queue : queues_for(catalog_, *exchange, *message)) {
    if (queue->id.valid())
      post(queue->id.shard, PublishMail{.queue = queue->id, .messages = message});
  }
}

// ---- for the disk ----

void Shard::mail(StorageMail mail) {
  std::vector<Mail> batch;
  std::visit([&batch](auto& each) { batch.push_back(std::move(each)); }, mail);
  deliver_mail(batch);
}

StoredQueue* Shard::find_stored(QueueId id) {
  Queue* const queue = find(id);
  return queue ? &queue->disk() : nullptr;
}

void Shard::visit_queues(const std::function<void(StoredQueue&)>& visit) {
  queues_.for_each([&visit](Queue& queue) { visit(queue.disk()); });
}

void Shard::confirm(const ConfirmMail& confirm) {
  const ConnectionId publisher = confirm.first.connection;
  if (!publisher.valid()) {
    confirm_requests(confirm);
  } else if (way_to(publisher) != id_) {
    post(way_to(publisher), confirm);
  } else if (ShardClient* client = find(publisher)) {
    client->on_confirm(confirm);
  }
}

void Shard::end_transaction(ShardId shard, TxId id) {
  post(shard, TransactionEndedMail{id});
}

void Shard::storage_news() {
  if ((waiting_for_storage_.empty() && answers_for_storage_.empty()) || storage_->congested())
    return;
  for (const DeadLetterArrivedMail& answer : std::exchange(answers_for_storage_, {}))
    post(answer.source.shard, answer);
  for (ConnectionId id : std::exchange(waiting_for_storage_, {})) {
    if (ShardClient* client = find(id)) client->on_storage_ready();
  }
}

// ---- for clients ----

// A queue on this shard is also reached by mail while it does not serve.
bool Shard::goes_by_mail(QueueId id) {
  if (id.shard != id_) return true;
  const Queue* queue = find(id);
  return queue && !queue->serves();
}

// REQUIRES: queue.behind()
Pace Shard::pace_of(Queue& queue, ConnectionId publisher, std::uint32_t published) {
  // Only one publish in this many is checked. The number is prime, so that every publisher is hit.
  constexpr std::uint64_t kLooksAt = 17;
  if (queue.counters().publish % kLooksAt >= published) return Pace::kYields;
  const std::optional<Backlog> backlog = queue.backlog();
  return backlog && publisher.valid() && flow_.holds(queue.id(), *backlog, publisher, now_)
             ? Pace::kHeld
             : Pace::kYields;
}

void Shard::release_publishers() {
  const auto backlog_of = [this](QueueId id) {
    const Queue* queue = find(id);
    return queue ? queue->backlog() : std::nullopt;
  };
  for (const ConnectionId publisher : flow_.release(backlog_of, now_)) {
    post(way_to(publisher), PublishCreditMail{publisher, 0, Pace::kReleased});
  }
  if (std::exchange(looks_at_flow_, true)) return;
  run_after(PublisherFlow::kInterval, [this] { looks_at_flow_ = false; });
}

// A message for several queues is logged once, before the queues' records that refer to it. Returns
// 0 if each queue logs its own copy.
BodyId Shard::log_once(const MessageBatch& messages, std::span<const QueueId> queues) {
  if (!messages.front()->persistent() || !storage_->attached()) return {};
  std::size_t logging = 0;
  for (QueueId id : queues) {
    const Queue* queue = find(id);
    logging += id.shard != id_ || (queue && queue->takes_bodies()) ? 1 : 0;
  }
  return logging < 2 ? BodyId{} : storage_->log_bodies(messages);
}

// Calls answer(ConfirmMail) for the messages that the queue will not confirm later.
template <typename Answer>
Pace Shard::publish_here(Queue& queue, MessageBatch& messages, const PublishId& id, BodyId body,
                         Answer answer) {
  const std::uint32_t count = messages.size();
  queue.count_publish(count);
  ConfirmMail known{id, 0};
  for (std::uint32_t at = 0; at != count;) {
    const auto [taken, outcome] =
        queue.publish_some(messages.all().subspan(at), id.after(at), body_after(body, at));
    const ConfirmMail next{id.after(at), taken, outcome == PublishOutcome::kTaken};
    at += taken;
    if (id.sequence == 0 || outcome == PublishOutcome::kLater || known.join(next)) continue;
    if (known.count != 0) answer(known);
    known = next;
  }
  if (known.count != 0) answer(known);
  return queue.behind() ? pace_of(queue, id.connection, count) : Pace::kFree;
}

void Shard::handle_publish(PublishMail& mail) {
  const QueueId id = mail.queue;
  Queue* queue = find(id);
  if (waiting_mail_.must_wait(queue, id)) return waiting_mail_.hold(id, std::move(mail));
  Pace pace = Pace::kFree;
  if (queue) {
    pace = publish_here(*queue, mail.messages, mail.id, mail.body,
                        [this](const ConfirmMail& confirm) { post_confirm(confirm); });
  } else if (mail.id.sequence != 0) {
    // A deleted queue confirms the messages, as if it had been deleted just after taking them.
    post_confirm({mail.id, mail.messages.size(), was_deleted(id)});
  }
  if (mail.id.connection.valid()) add_credit(mail.id.connection, mail.messages.bytes(), pace);
}

PublishProgress Shard::publish(std::span<const QueueId> queues, MessageBatch&& messages,
                               const PublishId& id, const std::string& vhost) {
  assert(!queues.empty() && !messages.empty());
  const std::uint32_t count = messages.size();
  const BodyId body = queues.size() == 1 ? BodyId{} : log_once(messages, queues);
  PublishProgress progress;
  if (body != BodyId{} && id.sequence != 0) {  // The queues' records are useless without the body.
    const Durability durability = config().durability_of(vhost);
    if (durability != Durability::kNone) {
      storage_->confirm_when(durability, {id, count});
      ++progress.answers;
    }
  }
  const auto answer = [&progress, count](const ConfirmMail& confirm) {
    if (confirm.accepted && confirm.count == count) return void(--progress.answers);
    progress.at_once.push_back(confirm);
  };
  const auto send = [&](const QueueId& to, MessageBatch&& batch) {
    if (!to.valid()) [[unlikely]] {
      ++progress.answers;
      if (id.sequence != 0) answer({id, count, false});
    } else if (goes_by_mail(to)) {
      ++progress.answers;
      progress.mailed += batch.bytes();
      post_in_place(to.shard, PublishMail{to, std::move(batch), id, body});
    } else if (Queue* queue = find(to)) {
      ++progress.answers;
      progress.pace = std::max(progress.pace, publish_here(*queue, batch, id, body, answer));
    }
  };
  for (QueueId to : queues.first(queues.size() - 1)) send(to, MessageBatch(messages));
  send(queues.back(), std::move(messages));
  return progress;
}

void Shard::settle(const SettleMail& settled) {
  if (settled.queue.shard != id_) {
    post(settled.queue.shard, settled);
  } else if (Queue* queue = find(settled.queue)) {
    queue->settle(settled.first, settled.count, settled.settlement, settled.more);
  }
}

void Shard::give_credit(const StreamCreditMail& credit) {
  if (credit.queue.shard != id_) {
    post(credit.queue.shard, credit);
  } else if (Queue* queue = find(credit.queue)) {
    queue->credit(credit.consumer, credit.count);
  }
}

void Shard::resume(const ConsumerTurn& consumer) {
  if (consumer.queue.shard != id_) {
    post(consumer.queue.shard, ResumeMail{{consumer}});
  } else if (Queue* queue = find(consumer.queue)) {
    queue->resume(consumer.consumer);
  }
}

void Shard::resume(std::vector<ConsumerTurn> turns) {
  while (!turns.empty() && turns.back().queue.shard == id_) {
    const ConsumerTurn turn = turns.back();
    turns.pop_back();
    resume(turn);
  }
  if (turns.empty()) return;
  const ShardId next = turns.back().queue.shard;
  post(next, ResumeMail{std::move(turns)});
}

std::optional<QueueAnswer> Shard::ask(QueueId id, QueueCall call, QueueCaller caller) {
  if (waits_for_leader(call) ? !goes_by_mail(id) : id.shard == id_) {
    Queue* queue = find(id);
    if (!queue) return QueueAnswer{.status = QueueStatus::kGone};
    return queue->call(call, std::move(caller));
  }
  post(id.shard, QueueCallMail{id, std::move(caller), std::move(call)});
  return std::nullopt;
}

std::optional<bool> Shard::ask(const DirectReplyAddress& requester, ConnectionId caller) {
  const ConnectionId id = requester.connection;
  if (way_to(id) == id_) {
    ShardClient* client = find(id);
    return client && client->takes_direct_replies(requester);
  }
  if (!exists(id.shard)) return false;
  post(id.shard, DirectReplyQueryMail{requester, caller});
  return std::nullopt;
}

void Shard::tell(QueueId id, QueueCall call, QueueCaller caller) {
  QueueCallMail mail{id, std::move(caller), std::move(call)};
  if (goes_by_mail(id)) return post(id.shard, std::move(mail));
  handle_call(mail);
}

}  // namespace coney
