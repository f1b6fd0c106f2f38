// What a shard does with each kind of mail.

#include "broker/model/message/cache_hints.h"
#include "broker/queue/storage/shard_storage.h"
#include "broker/shard/outbox.h"
#include "broker/shard/peer.h"
#include "broker/shard/shard.h"
#include "broker/shard/shard_connections.h"
#include "broker/shard/shard_groups.h"
#include "broker/shard/shard_queues.h"
#include "broker/shard/shard_requests.h"
#include "broker/shard/shard_routes.h"
#include "broker/shard/shard_stats.h"

namespace coney {
namespace {

constexpr std::size_t kPreloadedMails = 2;

// Returns null for mail that carries no batch.
const MessageBatch* messages_in(const Mail& mail) {
  if (const auto* publish = std::get_if<PublishMail>(&mail)) return &publish->messages;
  const auto* delivery = std::get_if<DeliverMail>(&mail);
  return delivery ? &delivery->messages : nullptr;
}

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
ConnectionId addressee(const LinkNoticeMail& mail) {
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

  void operator()(PublishMail& mail) { shard.routes().handle_publish(mail); }

  void operator()(DeadLetterMail& mail) { shard.requests().handle_letter(mail); }
  void operator()(DeadLetterArrivedMail& mail) {
    if (Queue* queue = shard.queues().find_even_ended(mail.source)) {
      queue->dead_letter_arrived(mail.position, mail.by, mail.accepted);
    }
  }
  void operator()(DeadLetterRoomMail& mail) {
    if (Queue* queue = shard.queues().find(mail.source)) queue->retry_dead_letters();
  }

  void operator()(TransactionMail& mail) {
    if (mail.begin) return shard.storage_->begin_part(mail.id);
    shard.post(mail.sender, TransactionPartMail{mail.id, shard.storage_->end_part()});
  }
  void operator()(TransactionEndedMail& mail) { shard.storage_->transaction_ended(mail.id); }
  void operator()(TransactionPartMail& mail) {
    shard.storage_->part_logged(mail.id, mail.logged, mail.lost);
  }

  void operator()(SettleMail& mail) { shard.routes().settle(mail); }
  void operator()(AnnotatedSettleMail& mail) { shard.routes().settle(std::move(mail)); }
  void operator()(LinkGrantMail& mail) { shard.routes().grant(mail); }
  void operator()(StreamCreditMail& mail) { shard.routes().give_credit(mail); }
  void operator()(ResumeMail& mail) { shard.routes().resume(std::move(mail.turns)); }
  void operator()(QueueCallMail& mail) { shard.routes().handle_call(mail); }
  void operator()(PublishRequestMail& mail) { shard.requests().handle_request(mail); }

  void operator()(BrowseMail& mail) {
    Queue* queue = shard.queues().find(mail.queue);
    if (shard.queues().waiting_mail().must_wait(queue, mail.queue))
      return shard.queues().waiting_mail().hold(mail.queue, std::move(mail));
    if (!queue) return mail.then({.gone = true});
    queue->browse(mail.call, std::move(mail.then));
  }

  // ---- for a connection ----

  void operator()(UnackedMail& mail) {
    ShardClient* client = shard.connections().find(mail.connection);
    mail.then(client ? client->unacked(mail.channel, mail.call) : UnackedList{});
  }

  void operator()(TellStatsMail& mail) {
    if (!shard.stats_) return mail.then();
    shard.stats_->tell_now(std::move(mail.then));
  }

  void operator()(DeliverMail& mail) {
    if (ShardClient* client = shard.connections().find(mail.consumer.connection)) {
      client->on_deliver(mail);
    } else {
      shard.post(mail.queue.shard, unseen(mail));
    }
  }

  void operator()(QueueAnswerMail& mail) {
    if (ShardClient* client = shard.connections().find(mail.caller)) {
      client->on_queue_answer(mail);
      return;
    }
    if (mail.answer.delivery) return_delivery(mail.queue, mail.answer.delivery->position);
    if (mail.answer.delete_now) {  // its shard knows the name
      shard.routes().tell(mail.queue, DeleteCall{.if_unused = mail.answer.consumers == 0});
    }
  }

  void operator()(ConfirmMail& mail) {
    if (ShardClient* client = shard.connections().find(mail.first.connection))
      client->on_confirm(mail);
  }
  void operator()(PublishCreditMail& mail) {
    if (ShardClient* client = shard.connections().find(mail.publisher)) {
      client->on_publish_credit(mail);
    }
  }
  void operator()(ConsumerCancelledMail& mail) {
    if (ShardClient* client = shard.connections().find(mail.consumer.connection)) {
      client->on_consumer_cancelled(mail.consumer);
    }
  }
  void operator()(LinkNoticeMail& mail) {
    if (ShardClient* client = shard.connections().find(mail.consumer.connection))
      client->on_link_notice(mail);
  }
  void operator()(DirectReplyMail& mail) {
    if (ShardClient* client = shard.connections().find(mail.requester))
      client->on_direct_reply(mail);
  }
  void operator()(DirectReplyQueryMail& mail) {
    ShardClient* client = shard.connections().find(mail.address.connection);
    const bool alive = client && client->takes_direct_replies(mail.address);
    shard.post(mail.caller.shard,
               QueueAnswerMail{mail.caller,
                               QueueId{mail.address.connection.shard, 0, 0},
                               {.status = alive ? QueueStatus::kOk : QueueStatus::kGone}});
  }
  void operator()(TopologyAnswerMail& mail) {
    if (ShardClient* client = shard.connections().find(mail.to))
      client->on_topology_answer(mail.answer);
  }

  // ---- for the shard ----

  void operator()(ChangesMail& mail) { shard.queues().apply(*mail.update); }
  void operator()(QueueRetiredMail& mail) { shard.queues().retire(mail.queue); }
  void operator()(LogNewsMail& mail) { shard.storage_->handle(mail); }
  void operator()(ChunkWrittenMail& mail) { shard.storage_->handle(mail); }
  void operator()(ChunkReadMail& mail) { shard.storage_->handle(mail); }
  void operator()(SegmentsSyncedMail& mail) { shard.storage_->handle(mail); }
  void operator()(CompactMail& mail) { shard.storage_->handle(mail); }
  void operator()(RestoreQueueMail& mail) { shard.queues().take_recovered(std::move(mail)); }
  void operator()(AcceptedMail& mail) { shard.connections().accept(mail); }
  void operator()(CloseConnectionMail& mail) {
    if (ShardClient* client = shard.connections().find(mail.connection)) {
      client->force_close(std::move(mail.reason), mail.kind);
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
    shard.connections().for_each([&mail](ShardClient& client) { client.on_node_lost(mail.node); });
  }
  void operator()(AlarmMail& mail) {
    if (shard.groups_) shard.groups_->set_alarm(mail.node, mail.reason);
    if (mail.node != NodeNumber{}) return shard.peer(mail.node).set_alarm(std::move(mail.reason));
    shard.alarm_ = std::move(mail.reason);
    if (shard.alarm_.empty()) {
      for (const auto& task : std::exchange(shard.after_alarm_, {})) task();
    }
    shard.connections().for_each([this](ShardClient& client) { client.on_alarm(shard.alarm_); });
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
      if (to.shard == id_ && connections_->way_to(to) != id_)
        return post(connections_->way_to(to), std::move(each));
    }
    MailHandler{*this}(each);
  };
  std::visit(take, mail);
}

void Shard::drain_inbox() {
  if (draining_ || !inbox_.has_mail()) return;
  draining_ = true;
  inbox_.take(received_);
  for (std::size_t n = 0; n != received_.size(); ++n) {
    if (n + kPreloadedMails < received_.size()) {
      const MessageBatch* const soon = messages_in(received_[n + kPreloadedMails]);
      if (soon && soon->size() == 1) preload(*soon->front(), soon->bytes());
    }
    handle(received_[n]);
  }
  received_.clear();
  if (received_.capacity() > Outbox::kKeptCapacity) std::vector<Mail>().swap(received_);
  outbox_->return_credit();
  draining_ = false;
}

}  // namespace coney
