// What a shard does with each kind of mail.

#include <cassert>

#include "broker/shard/peer.h"
#include "broker/shard/shard.h"
#include "broker/shard/shard_groups.h"
#include "broker/shard/shard_stats.h"
#include "broker/storage/shard_storage.h"
#include "broker/transport/file_descriptor.h"
#include "broker/transport/socket_address.h"

namespace coney {
namespace {

// The connection that mail is for.
ConnectionId addressee(const UnackedMail& mail) {
  return mail.connection;
}
ConnectionId addressee(const DeliverMail& mail) {
  return mail.consumer.connection;
}
ConnectionId addressee(const QueueAnswerMail& mail) {
  return mail.caller;
}
ConnectionId addressee(const ConfirmMail& mail) {
  return mail.first.connection;
}
ConnectionId addressee(const PublishCreditMail& mail) {
  return mail.publisher;
}
ConnectionId addressee(const ConsumerCancelledMail& mail) {
  return mail.consumer.connection;
}
ConnectionId addressee(const DirectReplyMail& mail) {
  return mail.requester;
}
ConnectionId addressee(const DirectReplyQueryMail& mail) {
  return mail.address.connection;
}
ConnectionId addressee(const TopologyAnswerMail& mail) {
  return mail.to;
}
ConnectionId addressee(const CloseConnectionMail& mail) {
  return mail.connection;
}

}  // namespace

struct Shard::MailHandler {
  Shard& shard;

  // ---- for a queue ----

  void operator()(PublishMail& mail) { shard.handle_publish(mail); }

  void operator()(DeadLetterMail& mail) { shard.handle_letter(mail); }
  void operator()(DeadLetterArrivedMail& mail) {
    if (Queue* queue = shard.find(mail.source)) {
      queue->dead_letter_arrived(mail.position, mail.by, mail.accepted);
    }
  }
  void operator()(DeadLetterRoomMail& mail) {
    if (Queue* queue = shard.find(mail.source)) queue->retry_dead_letters();
  }

  void operator()(TransactionMail& mail) {
    if (mail.begin) return shard.storage_->begin_part(mail.id);
    shard.post(mail.sender, TransactionPartMail{mail.id, shard.storage_->end_part()});
  }
  void operator()(TransactionEndedMail& mail) { shard.storage_->transaction_ended(mail.id); }
  void operator()(TransactionPartMail& mail) {
    shard.storage_->part_logged(mail.id, mail.logged, mail.lost);
  }

  void operator()(SettleMail& mail) { shard.settle(mail); }
  void operator()(StreamCreditMail& mail) { shard.give_credit(mail); }
  void operator()(ResumeMail& mail) { shard.resume(std::move(mail.turns)); }
  void operator()(QueueCallMail& mail) { shard.handle_call(mail); }
  void operator()(PublishRequestMail& mail) { shard.handle_request(mail); }

  void operator()(BrowseMail& mail) {
    Queue* queue = shard.find(mail.queue);
    if (shard.waiting_mail_.must_wait(queue, mail.queue))
      return shard.waiting_mail_.hold(mail.queue, std::move(mail));
    if (!queue) return mail.then({.gone = true});
    queue->browse(mail.call, std::move(mail.then));
  }

  // ---- for a connection ----

  void operator()(UnackedMail& mail) {
    ShardClient* client = shard.find(mail.connection);
    mail.then(client ? client->unacked(mail.channel, mail.call) : UnackedList{});
  }

  void operator()(TellStatsMail& mail) {
    if (!shard.stats_) return mail.then();
    shard.stats_->tell_now(std::move(mail.then));
  }

  void operator()(DeliverMail& mail) {
    if (ShardClient* client = shard.find(mail.consumer.connection)) {
      client->on_deliver(mail);
    } else {
      shard.post(mail.queue.shard, unseen(mail));
    }
  }

  void operator()(QueueAnswerMail& mail) {
    if (ShardClient* client = shard.find(mail.caller)) {
      client->on_queue_answer(mail);
      return;
    }
    if (mail.answer.delivery) return_delivery(mail.queue, mail.answer.delivery->position);
    if (mail.answer.delete_now) {  // its shard knows the name
      shard.tell(mail.queue, DeleteCall{});
    }
  }

  void operator()(ConfirmMail& mail) {
    if (ShardClient* client = shard.find(mail.first.connection)) client->on_confirm(mail);
  }
  void operator()(PublishCreditMail& mail) {
    if (ShardClient* client = shard.find(mail.publisher)) {
      client->on_publish_credit(mail);
    }
  }
  void operator()(ConsumerCancelledMail& mail) {
    if (ShardClient* client = shard.find(mail.consumer.connection)) {
      client->on_consumer_cancelled(mail.consumer);
    }
  }
  void operator()(DirectReplyMail& mail) {
    if (ShardClient* client = shard.find(mail.requester)) client->on_direct_reply(mail);
  }
  void operator()(DirectReplyQueryMail& mail) {
    ShardClient* client = shard.find(mail.address.connection);
    const bool alive = client && client->takes_direct_replies(mail.address);
    shard.post(mail.caller.shard,
               QueueAnswerMail{mail.caller,
                               QueueId{mail.address.connection.shard, 0, 0},
                               {.status = alive ? QueueStatus::kOk : QueueStatus::kGone}});
  }
  void operator()(TopologyAnswerMail& mail) {
    if (ShardClient* client = shard.find(mail.to)) client->on_topology_answer(mail.answer);
  }

  // ---- for the shard ----

  void operator()(ChangesMail& mail) { shard.apply(*mail.changes); }
  void operator()(QueueRetiredMail& mail) { shard.retire_queue(mail.queue); }
  void operator()(LogNewsMail& mail) { shard.storage_->handle(mail); }
  void operator()(ChunkWrittenMail& mail) { shard.storage_->handle(mail); }
  void operator()(ChunkReadMail& mail) { shard.storage_->handle(mail); }
  void operator()(SegmentsSyncedMail& mail) { shard.storage_->handle(mail); }
  void operator()(CompactMail& mail) { shard.storage_->handle(mail); }
  void operator()(RestoreQueueMail& mail) { shard.restores_.push_back(std::move(mail)); }
  void operator()(AcceptedMail& mail) { shard.accept(mail); }
  void operator()(CloseConnectionMail& mail) {
    if (ShardClient* client = shard.find(mail.connection)) {
      client->force_close(std::move(mail.reason));
    }
  }
  void operator()(TaskMail& mail) { mail.task(); }
  void operator()(ShutDownMail&) { shard.shut_down(); }
  void operator()(FarewellMail& mail) { shard.shutdown_.heard(mail.round); }
  void operator()(ForwardMail& mail) { shard.post(mail.to, std::move(mail.mail->mail)); }
  void operator()(PeerBatchMail& mail) { shard.peer(mail.node).receive(mail); }
  void operator()(GroupForwardMail& mail) {
    shard.groups().receive(mail.from, {mail.queue, *mail.message}, mail.message);
  }
  void operator()(PeerLinkMail& mail) {
    Peer& peer = shard.peer(mail.node);
    mail.connected ? peer.connected(mail) : peer.lost();
    shard.groups().link_changed(mail.node, mail.connected);
    if (mail.connected) return;
    shard.connections_.for_each([&mail](ShardClient& client) { client.on_node_lost(mail.node); });
  }
  void operator()(AlarmMail& mail) {
    if (shard.groups_) shard.groups_->set_alarm(mail.node, mail.reason);
    if (mail.node != NodeNumber{}) return shard.peer(mail.node).set_alarm(std::move(mail.reason));
    shard.alarm_ = std::move(mail.reason);
    shard.connections_.for_each([this](ShardClient& client) { client.on_alarm(shard.alarm_); });
  }

 private:
  // The connection has gone before the message reached it. A message that left its queue already
  // (no-ack) is lost, as with RabbitMQ.
  void return_delivery(QueueId queue, QueuePosition position) {
    shard.post(queue.shard, SettleMail{queue, position, 1, Settlement::kReturnUnseen});
  }
};

void Shard::handle(Mail& mail) {
  const auto take = [this](auto& each) {
    if constexpr (requires { addressee(each); }) {
      const ConnectionId to = addressee(each);
      if (to.shard == id_ && way_to(to) != id_) return post(way_to(to), std::move(each));
    }
    MailHandler{*this}(each);
  };
  std::visit(take, mail);
}

void Shard::handle_call(QueueCallMail& mail) {
  Queue* queue = find(mail.queue);
  if (waits_for_leader(mail.call) && waiting_mail_.must_wait(queue, mail.queue))
    return waiting_mail_.hold(mail.queue, std::move(mail));
  if (!queue) return answer(std::move(mail.caller), mail.queue, {.status = QueueStatus::kGone});
  const bool nobody_waits = mail.caller.is_nobody();
  std::optional<QueueAnswer> answered = queue->call(mail.call, std::move(mail.caller));
  if (!answered) return;
  if (std::holds_alternative<DeleteCall>(mail.call) && nobody_waits) answered->delete_now = true;
  answer(std::move(mail.caller), mail.queue, std::move(*answered));
}

void Shard::handle_request(PublishRequestMail& mail) {
  Queue* queue = find(mail.queue);
  if (waiting_mail_.must_wait(queue, mail.queue))
    return waiting_mail_.hold(mail.queue, std::move(mail));
  OpenRequest request{.answer = {.gone = !queue && was_deleted(mail.queue)},
                      .then = std::move(mail.then)};
  const PublishId id{.sequence = ++last_request_};
  for (MessageRef& message : mail.messages) {
    if (!queue) break;
    queue->count_publish();
    const PublishOutcome outcome = queue->publish(std::move(message), id);
    if (outcome == PublishOutcome::kRefused) break;
    ++request.answer.taken;
    request.open += outcome == PublishOutcome::kLater ? 1 : 0;
  }
  if (request.open == 0) return request.then(request.answer);
  requests_.emplace(id.sequence, std::move(request));
}

// On a single node the target's records reach the log before the answer leaves, so that what the
// source logs because of it comes behind them. In a cluster the source may have another log, and a
// letter that must arrive is answered only when it is stored.
void Shard::handle_letter(DeadLetterMail& mail) {
  Queue* queue = find(mail.queue);
  if (waiting_mail_.must_wait(queue, mail.queue))
    return waiting_mail_.hold(mail.queue, std::move(mail));
  if (queue && queue->take_dead_letter(mail)) return;
  const bool awaits_disk = mail.must_arrive && mail.source.valid() && groups_;
  const PublishId id{.sequence = awaits_disk ? ++last_request_ : 0};
  const PublishOutcome outcome = queue ? queue->publish(std::move(mail.message), id, {}, mail.facts)
                                       : PublishOutcome::kRefused;
  if (queue && outcome == PublishOutcome::kRefused && mail.must_arrive) {
    queue->turned_away(mail.source);
  }
  if (!mail.source.valid()) return;
  if (outcome == PublishOutcome::kTaken && storage_->congested())
    return answers_for_storage_.push_back({mail.source, mail.position, mail.queue, true});
  if (outcome != PublishOutcome::kLater) {
    return answer_dead_letter(mail.source, mail.position, mail.queue,
                              outcome == PublishOutcome::kTaken);
  }
  const auto then = [this, source = mail.source, position = mail.position,
                     target = mail.queue](PublishAnswer stored) {
    answer_dead_letter(source, position, target, stored.taken != 0);
  };
  requests_.emplace(id.sequence, OpenRequest{.answer = {.taken = 1}, .open = 1, .then = then});
}

// Of consecutive requests, one message each.
void Shard::confirm_requests(const ConfirmMail& confirm) {
  for (std::uint32_t n = 0; n != confirm.count; ++n) {
    const auto at = requests_.find(confirm.first.sequence + n);
    assert(at != requests_.end());
    OpenRequest& request = at->second;
    if (!confirm.accepted) request.answer.taken = 0;
    if (--request.open != 0) continue;
    request.then(request.answer);
    requests_.erase(at);
  }
}

// A publisher's mails lie next to each other: one credit covers them.
void Shard::add_credit(ConnectionId publisher, std::uint64_t bytes, Pace pace) {
  if (credits_.empty() || credits_.back().publisher != publisher) {
    credits_.push_back({publisher});
  }
  credits_.back().bytes += bytes;
  credits_.back().pace = std::max(credits_.back().pace, pace);
}

void Shard::post_confirm(const ConfirmMail& confirm) {
  if (confirms_ && confirms_->join(confirm)) return;
  end_confirms();
  confirms_ = confirm;
}

// Only messages may pass them: a client gets its confirms before the answers to what it sent later.
void Shard::end_confirms() {
  if (const auto run = std::exchange(confirms_, std::nullopt))
    post(way_to(run->first.connection), *run);
}

void Shard::return_credit() {
  end_confirms();
  for (const PublishCreditMail& credit : credits_) post(way_to(credit.publisher), credit);
  credits_.clear();
}

}  // namespace coney
