#include "broker/shard/shard_routes.h"

#include <cassert>

#include "broker/queue/interfaces/queue.h"
#include "broker/queue/storage/shard_storage.h"
#include "broker/shard/outbox.h"
#include "broker/shard/peer_links.h"
#include "broker/shard/shard.h"
#include "broker/shard/shard_connections.h"
#include "broker/shard/shard_queues.h"
#include "broker/topology/change_events.h"
#include "broker/topology/exchange_queues.h"

namespace coney {

ShardRoutes::ShardRoutes(Shard& shard, const ShardConnections& connections, ShardQueues& queues,
                         Outbox& outbox)
    : shard_(shard), id_(shard.id()), connections_(connections), queues_(queues), outbox_(outbox) {}

// A queue on this shard is also reached by mail while its messages have to wait.
bool ShardRoutes::goes_by_mail(QueueId id) {
  if (id.shard != id_) return true;
  const Queue* queue = queues_.find(id);
  return queue && queues_.waiting_mail().must_message_wait(queue, id);
}

// REQUIRES: queue.behind()
Pace ShardRoutes::pace_of(Queue& queue, ConnectionId publisher, std::uint32_t published) {
  // Only one publish in this many is checked. The number is prime, so that every publisher is hit.
  constexpr std::uint64_t kLooksAt = 17;
  if (queue.counters().publish % kLooksAt >= published) return Pace::kYields;
  const std::optional<Backlog> backlog = queue.backlog();
  return backlog && publisher.valid() && flow_.holds(queue.id(), *backlog, publisher, shard_.now())
             ? Pace::kHeld
             : Pace::kYields;
}

void ShardRoutes::release_publishers() {
  const auto backlog_of = [this](QueueId id) {
    const Queue* queue = queues_.find(id);
    return queue ? queue->backlog() : std::nullopt;
  };
  for (const ConnectionId publisher : flow_.release(backlog_of, shard_.now())) {
    outbox_.post(connections_.way_to(publisher), PublishCreditMail{publisher, 0, Pace::kReleased});
  }
  if (std::exchange(looks_at_flow_, true)) return;
  shard_.run_after(PublisherFlow::kInterval, [this] { looks_at_flow_ = false; });
}

// A message for several queues is logged once, before the queues' records that refer to it. Returns
// 0 if each queue logs its own copy.
BodyId ShardRoutes::log_once(const MessageBatch& messages, std::span<const QueueId> queues) {
  if (!messages.front()->persistent() || !shard_.storage().attached()) return {};
  std::size_t logging = 0;
  for (QueueId id : queues) {
    const Queue* queue = queues_.find(id);
    logging += id.shard != id_ || (queue && queue->takes_bodies()) ? 1 : 0;
  }
  return logging < 2 ? BodyId{} : shard_.storage().log_bodies(messages);
}

// Calls answer(ConfirmMail) for the messages that the queue will not confirm later.
template <typename Answer>
Pace ShardRoutes::publish_here(Queue& queue, MessageBatch& messages, const PublishId& id,
                               BodyId body, Answer answer) {
  const std::uint32_t count = messages.size();
  queue.count_publish(count);
  ConfirmMail known{id, 0};
  for (std::uint32_t at = 0; at != count;) {
    const auto [taken, outcome] =
        queue.publish_some(messages.all().subspan(at), id.after(at), body_after(body, at));
    ConfirmMail next{id.after(at), taken};
    if (outcome == PublishOutcome::kRefused) [[unlikely]]
      next = {next.first, taken, false, QueueRefusal::kFull, queue.id()};
    at += taken;
    if (id.sequence == 0 || outcome == PublishOutcome::kLater || known.join(next)) continue;
    if (known.count != 0) answer(known);
    known = next;
  }
  if (known.count != 0) answer(known);
  return queue.behind() ? pace_of(queue, id.connection, count) : Pace::kFree;
}

void ShardRoutes::handle_publish(PublishMail& mail) {
  const QueueId id = mail.queue;
  Queue* queue = queues_.find(id);
  if (queues_.waiting_mail().must_message_wait(queue, id))
    return queues_.waiting_mail().hold_message(id, std::move(mail));
  Pace pace = Pace::kFree;
  if (queue) {
    pace = publish_here(*queue, mail.messages, mail.id, mail.body,
                        [this](const ConfirmMail& confirm) { outbox_.post_confirm(confirm); });
  } else if (mail.id.sequence != 0) {
    const auto why = queues_.was_deleted(id) ? QueueRefusal::kDeleted : QueueRefusal::kUnavailable;
    outbox_.post_confirm({mail.id, mail.messages.size(), false, why, id});
  }
  if (mail.id.connection.valid())
    outbox_.add_credit(mail.id.connection, mail.messages.bytes(), pace);
}

PublishProgress ShardRoutes::publish(std::span<const QueueId> queues, MessageBatch&& messages,
                                     const PublishId& id, const std::string& vhost,
                                     bool may_share_body) {
  assert(!queues.empty() && !messages.empty());
  const std::uint32_t count = messages.size();
  const BodyId body = may_share_body && queues.size() != 1 ? log_once(messages, queues) : BodyId{};
  PublishProgress progress;
  if (body != BodyId{} && id.sequence != 0) {  // The queues' records are useless without the body.
    const Durability durability = shard_.config().durability_of(vhost);
    if (durability != Durability::kNone) {
      shard_.storage().confirm_when(durability, {id, count});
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
      outbox_.post_in_place(to.shard, PublishMail{to, std::move(batch), id, body});
    } else if (Queue* queue = queues_.find(to)) {
      ++progress.answers;
      progress.pace = std::max(progress.pace, publish_here(*queue, batch, id, body, answer));
    }
  };
  for (QueueId to : queues.first(queues.size() - 1)) send(to, MessageBatch(messages));
  send(queues.back(), std::move(messages));
  return progress;
}

void ShardRoutes::settle(const SettleMail& settled) {
  if (settled.queue.shard != id_) {
    outbox_.post(settled.queue.shard, settled);
  } else if (Queue* queue = queues_.find(settled.queue)) {
    queue->settle(settled.first, settled.count, settled.settlement, settled.more);
  }
}

void ShardRoutes::settle(AnnotatedSettleMail settled) {
  if (const ShardId to = settled.queue.shard; to != id_) {
    outbox_.post(to, std::move(settled));
  } else if (Queue* queue = queues_.find(settled.queue)) {
    queue->settle_annotated(settled.position, settled.settlement, settled.annotations);
  }
}

void ShardRoutes::grant(const LinkGrantMail& mail) {
  if (mail.queue.shard != id_) {
    outbox_.post(mail.queue.shard, mail);
  } else if (Queue* queue = queues_.find(mail.queue)) {
    queue->grant(mail.consumer, mail.grant);
  }
}

void ShardRoutes::give_credit(const StreamCreditMail& credit) {
  if (credit.queue.shard != id_) {
    outbox_.post(credit.queue.shard, credit);
  } else if (Queue* queue = queues_.find(credit.queue)) {
    queue->credit(credit.consumer, credit.count);
  }
}

void ShardRoutes::resume(const ConsumerTurn& consumer) {
  if (consumer.queue.shard != id_) {
    outbox_.post(consumer.queue.shard, ResumeMail{{consumer}});
  } else if (Queue* queue = queues_.find(consumer.queue)) {
    queue->resume(consumer.consumer);
  }
}

void ShardRoutes::resume(std::vector<ConsumerTurn> turns) {
  while (!turns.empty() && turns.back().queue.shard == id_) {
    const ConsumerTurn turn = turns.back();
    turns.pop_back();
    resume(turn);
  }
  if (turns.empty()) return;
  const ShardId next = turns.back().queue.shard;
  outbox_.post(next, ResumeMail{std::move(turns)});
}

std::optional<QueueAnswer> ShardRoutes::ask(QueueId id, QueueCall call, QueueCaller caller) {
  if (waits_for_leader(call) ? !goes_by_mail(id) : id.shard == id_) {
    Queue* queue = queues_.find(id);
    if (!queue) return QueueAnswer{.status = QueueStatus::kGone};
    return queue->call(call, std::move(caller));
  }
  outbox_.post(id.shard, QueueCallMail{id, std::move(caller), std::move(call)});
  return std::nullopt;
}

std::optional<bool> ShardRoutes::ask(const DirectReplyAddress& requester, ConnectionId caller) {
  const ConnectionId id = requester.connection;
  if (connections_.way_to(id) == id_) {
    ShardClient* client = connections_.find(id);
    return client && client->takes_direct_replies(requester);
  }
  if (!outbox_.exists(id.shard)) return false;
  outbox_.post(id.shard, DirectReplyQueryMail{requester, caller});
  return std::nullopt;
}

void ShardRoutes::tell(QueueId id, QueueCall call, QueueCaller caller) {
  QueueCallMail mail{id, std::move(caller), std::move(call)};
  if (goes_by_mail(id)) return outbox_.post(id.shard, std::move(mail));
  handle_call(mail);
}

void ShardRoutes::handle_call(QueueCallMail& mail) {
  Queue* queue = queues_.find(mail.queue);
  if (const QueueId id = mail.queue;
      waits_for_leader(mail.call) && queues_.waiting_mail().must_wait(queue, id)) {
    auto* const asked = std::get_if<StreamCall>(&mail.call);
    if (auto* store = asked ? std::get_if<StoreOffset>(&asked->what) : nullptr) store->note_delay();
    return queues_.waiting_mail().hold(id, std::move(mail));
  }
  if (!queue)
    return shard_.answer(std::move(mail.caller), mail.queue, {.status = QueueStatus::kGone});
  const auto* deletion = std::get_if<DeleteCall>(&mail.call);
  const bool deletes = deletion && !deletion->has_condition() && mail.caller.is_nobody();
  std::optional<QueueAnswer> answered = queue->call(mail.call, std::move(mail.caller));
  if (!answered) return;
  if (deletes) answered->delete_now = true;
  shard_.answer(std::move(mail.caller), mail.queue, std::move(*answered));
}

// ---- the event exchange ----

bool ShardRoutes::has_event_listeners() {
  return bound_event_exchange(shard_.catalog(), shard_.config().event_vhost()) != nullptr;
}

void ShardRoutes::announce(const BrokerEvent& event) {
  const Exchange* exchange = bound_event_exchange(shard_.catalog(), shard_.config().event_vhost());
  if (!exchange) return;
  const std::uint64_t now = shard_.wall_time();
  const MessageRef message =
      shard_.config().has_amqp10_events
          ? event.amqp10_message(
                now, versions_of(shard_.server().cluster.links).all_have(link_version::kAmqp10))
          : event.message(now);
  for (const CatalogQueue* queue : queues_for(shard_.catalog(), *exchange, *message)) {
    if (queue->id.valid())
      outbox_.post(queue->id.shard, PublishMail{.queue = queue->id, .messages = message});
  }
}

}  // namespace coney
