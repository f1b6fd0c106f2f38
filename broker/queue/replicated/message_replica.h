#pragma once
// The state machine of a replicated classic or quorum queue. A message is in the queue, and is
// delivered, once its Raft group has committed it. Used on the queue's shard.

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/queue/local/message_queue.h"
#include "broker/queue/replicated/horizon_keeper.h"
#include "broker/queue/replicated/message_copier.h"
#include "broker/queue/replicated/message_leader.h"
#include "broker/queue/replicated/replica_queue.h"
#include "broker/queue/replicated/uncommitted_messages.h"

namespace coney {

class MessageReplica final : public QueueReplication, public GroupedQueue {
 public:
  // Gives a new queue a replica, which the queue then owns. Clients need a proxy to use it.
  static MessageReplica& attach(MessageQueue& queue, ReplicaPlacement place);
  // Like attach(), for a queue that is in use. The queue begins as its group's only replica.
  // REQUIRES: queue->may_be_replicated()
  static ReplicaQueue take_over(std::unique_ptr<MessageQueue> queue, ReplicaPlacement place);

  MessageReplica(MessageQueue& queue, ReplicaPlacement place);

  Replica& replica() { return replica_; }
  // Appends a committed message to its lane. If the message cannot be decoded, stops the replica
  // and returns false. REQUIRES: its position is the lane's next position.
  bool keep(const PublishOperation& publish);

  // ---- GroupedQueue ----
  void apply(const QueueOperation& operation) override;
  void enter_term(RaftTerm term) override { horizon_.enter_term(term); }
  std::string snapshot() const override;
  void restore(std::string_view snapshot) override;
  QueuePosition end(QueueLevel level) override;
  void lead() override;
  void serve(bool may) override;
  void follow() override;

  // ---- QueueReplication ----
  QueueGroup& group() override { return replica_; }
  LogEpoch epoch() const override { return replica_.epoch(); }
  bool all_keep_dead_letters() const override { return replica_.all_keep_dead_letters(); }
  bool all_keep_annotations() const override { return replica_.all_keep_annotations(); }
  void changed() override { replica_.note_decisions(); }
  void repair(QueueLevel level, PositionRange positions, const StorageError& error,
              QueueJournal::ChunkThen then) override {
    replica_.repair(level, positions, error, std::move(then));
  }
  void stop_at(QueuePosition position, std::string_view stored) override {
    replica_.stop_at(position, stored);
  }
  void append(MessageRef message, MessageFacts facts) override;
  Progress progress() const override {
    return {placed_, uncommitted_.size(), uncommitted_.bytes()};
  }
  void deliver(const ConsumerKey& key, const ConsumerOptions& consumer, QueuePosition position,
               const MessageFacts& facts, const MessageRef& message) override {
    leader_.deliver(key, consumer, position, facts, message);
  }
  void notify(const ConsumerKey& key, const LinkNotice& notice) override {
    replica_.notify(LeaderConsumers::node_of(key), {key.number, notice});
  }
  ConsumerKey client_of(const ConsumerKey& key) const override { return consumers_.client_of(key); }
  bool was_seen(QueuePosition position) const override { return horizon_.was_seen(position); }
  bool get_awaits_horizon() override { return horizon_.get_must_wait(); }
  void answer_when_committed(QueueCaller caller, QueueAnswer answer) override;
  void close() override;
  GroupStatus status() const override { return replica_.status(); }
  bool hand_over(NodeNumber to) override { return replica_.hand_over(to); }
  void bootstrap() override { replica_.start(); }
  void restart(std::optional<GroupStart> found) override { replica_.restart(std::move(found)); }
  bool is_quiescent() const override { return replica_.is_quiescent(); }
  void on_time() override { replica_.on_time(); }
  void end_turn() override;
  void logged(bool durable) override;
  void retry_disk() override { replica_.retry(); }
  DiskTenant& tenant() override { return replica_; }
  void retire() override;

 private:
  struct DueAnswer {
    QueueCaller caller;
    QueueAnswer answer;
  };

  void start_with_messages();
  void place(const PublishOperation& publish);
  void tell_of_commits();
  void send_answers();

  MessageQueue& queue_;
  UncommittedMessages uncommitted_;
  LeaderConsumers consumers_;
  HorizonKeeper horizon_{queue_.core(), replica_, consumers_};
  MessageLeader leader_{queue_, replica_, horizon_, uncommitted_, consumers_};
  MessageCopier copier_{queue_, *this};
  Replica replica_;
  std::uint64_t placed_ = 0;  // The number of messages that were committed and appended.
  bool has_news_ = false;     // An entry was committed, and the waiting clients have not been told.
  bool is_closed_ = false;    // The log has a committed CloseOperation.
  bool has_committed_close_ =
      false;  // That is this leader's close(), and the queue is not told yet.
  std::vector<DueAnswer> due_answers_;
};

}  // namespace coney
