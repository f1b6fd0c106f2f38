#pragma once
// The routes by which clients of any protocol reach queues. An operation runs at once if its queue
// is on this shard, and goes by mail otherwise. A queue that is gone hears nothing. Used on the
// shard's thread.

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "broker/base/ids.h"
#include "broker/shard/mail.h"
#include "broker/shard/publisher_flow.h"

namespace coney {

class Outbox;
class Queue;
class Shard;
class ShardConnections;
class ShardQueues;

// What became at once of messages that a client has published.
struct PublishProgress {
  std::uint32_t answers = 0;         // so many ConfirmMails are about each of them...
  std::vector<ConfirmMail> at_once;  // ...with these
  Pace pace = Pace::kFree;           // the slowest that one of the queues asks for
  std::uint64_t mailed = 0;          // bytes, which PublishCreditMails will give back
};

class ShardRoutes {
 public:
  ShardRoutes(Shard& shard, const ShardConnections& connections, ShardQueues& queues,
              Outbox& outbox);

  // ---- for clients ----
  // An id that is not valid stands for a queue that cannot be reached, and refuses the messages.
  // REQUIRES: there are queues; all messages are persistent, or none. `vhost`: theirs.
  // Without `may_share_body`, at most one of the queues outlives the broker.
  PublishProgress publish(std::span<const QueueId> queues, MessageBatch&& messages,
                          const PublishId& id, const std::string& vhost, bool may_share_body);
  void settle(const SettleMail& settled);
  void settle(AnnotatedSettleMail settled);
  void give_credit(const StreamCreditMail& credit);
  void grant(const LinkGrantMail& mail);
  void resume(const ConsumerTurn& consumer);
  // One after the other, the last one first.
  void resume(std::vector<ConsumerTurn> turns);
  // The answer, if it is there at once; else ShardClient::on_queue_answer() is called.
  std::optional<QueueAnswer> ask(QueueId queue, QueueCall call, QueueCaller caller);
  // The same: does a requester still take direct replies?
  std::optional<bool> ask(const DirectReplyAddress& requester, ConnectionId caller);
  // No connection waits for the answer. An auto-delete queue goes with its last consumer.
  void tell(QueueId queue, QueueCall call, QueueCaller caller = {});

  // ---- the event exchange ----
  bool has_event_listeners();
  void announce(const BrokerEvent& event);

  // ---- for the shard and its peers: the end of a route by mail ----
  // The queue must be of this shard. The mail waits if the queue cannot take it yet.
  void handle_publish(PublishMail& mail);
  void handle_call(QueueCallMail& mail);
  // Lets publishers go on whose queues have caught up.
  void end_turn() {
    if (!flow_.empty()) release_publishers();
  }

 private:
  bool goes_by_mail(QueueId id);
  template <typename Answer>
  Pace publish_here(Queue& queue, MessageBatch& messages, const PublishId& id, BodyId body,
                    Answer answer);
  Pace pace_of(Queue& queue, ConnectionId publisher, std::uint32_t published);
  void release_publishers();
  BodyId log_once(const MessageBatch& messages, std::span<const QueueId> queues);

  Shard& shard_;
  const ShardId id_;
  const ShardConnections& connections_;
  ShardQueues& queues_;
  Outbox& outbox_;
  PublisherFlow flow_;
  bool looks_at_flow_ = false;  // A timer will cause a turn, in which flow_ is checked.
};

}  // namespace coney
