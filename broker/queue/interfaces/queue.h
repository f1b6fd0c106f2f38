#pragma once
// A queue of any kind, as its shard and its clients use it. The kinds are MessageQueue (classic and
// quorum), StreamQueue, and QueueProxy for a replicated queue of either. Used on its shard only,
// which it knows as its host and its journal.

#include <functional>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "broker/model/stats/stats_event.h"
#include "broker/queue/interfaces/backlog.h"
#include "broker/queue/interfaces/browsing.h"
#include "broker/queue/interfaces/queue_host.h"
#include "broker/queue/interfaces/queue_journal.h"
#include "broker/queue/interfaces/queue_pulse.h"
#include "broker/queue/interfaces/stored_queue.h"
#include "persistence/definitions/records.h"
#include "persistence/groups/group_recovery.h"

namespace coney {

// What became of a message that was published to a queue.
enum class PublishOutcome : std::uint8_t {
  kTaken,
  kRefused,  // basic.nack, because of a length limit
  kLater,    // the publisher is sent a ConfirmMail
};

// So many of a batch, which have all had the same outcome.
struct Published {
  std::uint32_t count = 0;
  PublishOutcome outcome{};
};

// Publishes, calls and browses wait at the shard while a queue does not serve.
enum class QueueState : std::uint8_t {
  kServing,
  kRecovering,     // The queue waits for the messages that a restart finds on disk.
  kLeaderless,     // This node knows no leader of the replicated queue.
  kBackPressured,  // The leader has left too many of this node's publishes unanswered.
  kConverting,     // A stream lets its writes finish before it gets replicas.
};

class Queue {
 public:
  virtual ~Queue() = default;
  Queue(const Queue&) = delete;
  Queue& operator=(const Queue&) = delete;

  QueueId id() const { return id_; }
  StoredQueueId stored_id() const { return stored_id_; }
  const QueueRecord& record() const { return *record_; }
  const std::shared_ptr<const QueueRecord>& shared_record() const { return record_; }
  virtual void change_settings(QueueSettingsPtr settings) = 0;
  // The queue has a Raft group, if only of this node.
  bool is_replicated() const { return replicated_; }
  QueueState state() const { return state_; }
  bool serves() const { return state_ == QueueState::kServing; }

  // `id` without a sequence:
  // nobody waits, and the outcome is there at once. `body`: the log has the message already.
  // `facts`: of a message that comes from another queue.
  virtual PublishOutcome publish(MessageRef message, const PublishId& id, BodyId body = {},
                                 const MessageFacts& facts = {}) = 0;
  // The same with the first of `messages`, and as many more as it can take at once. `id` and `body`
  // are the first one's.
  virtual Published publish_some(std::span<MessageRef> messages, const PublishId& id, BodyId body) {
    return {1, publish(std::move(messages.front()), id, body)};
  }
  // It has consumers and they have fallen behind: publishers should let them have their turn.
  virtual bool behind() const = 0;
  // Then. None: this node does not know it exactly.
  virtual std::optional<Backlog> backlog() const { return std::nullopt; }
  // `more`: the same settles others of its messages, in calls that follow at once.
  virtual void settle(QueuePosition first, std::uint64_t count, Settlement settlement,
                      bool more) = 0;
  // Like settle() of one message; see Settlements::settle_annotated().
  virtual void settle_annotated(QueuePosition position, Settlement settlement,
                                std::string_view /*annotations*/) {
    settle(position, 1, settlement, false);
  }
  // Instead of settle(), for deliveries of a stream: so many, in whatever way.
  virtual void credit(const ConsumerKey& /*consumer*/, std::uint64_t /*count*/) {}
  virtual void resume(const ConsumerKey& consumer) = 0;
  // For a consumer with link credit. A lower limit holds at once. Deliveries and answers follow at
  // the end of the turn, so this may be called from within a delivery.
  virtual void grant(const ConsumerKey& consumer, const LinkGrant& grant) = 0;
  // nullopt: the queue has taken the caller, and answers through QueueHost::answer().
  virtual std::optional<QueueAnswer> call(const QueueCall& call, QueueCaller&& caller = {}) = 0;
  // A slice of its messages; `then` is called at once or when the disk has answered.
  // REQUIRES: serves()
  virtual void browse(const BrowseCall& call, BrowseThen then) = 0;
  // Is null unless the queue is replicated.
  virtual std::shared_ptr<const QueuePulse> pulse() { return nullptr; }
  // Clients of another node are gone with it: what they have comes back.
  virtual void node_lost(NodeNumber /*node*/) {}
  // True: it answers by QueueHost::answer_dead_letter() when the letter has arrived for certain.
  virtual bool take_dead_letter(const DeadLetterMail& /*letter*/) { return false; }
  // A dead letter has reached `by`, one of the queues that it was sent to, or was refused there.
  virtual void dead_letter_arrived(QueuePosition /*position*/, QueueId /*by*/, bool /*accepted*/) {}
  // Dead letters that did not arrive may do so now.
  virtual void retry_dead_letters() {}
  // It has refused a dead letter of `source`, which is to be told when there is room.
  virtual void turned_away(QueueId /*source*/) {}
  // A time that was asked for by QueueHost::wake_queue_at or its like has come.
  virtual void on_time() = 0;
  // The answer to QueueHost::end_turn_later().
  virtual void end_turn() {}
  // The answer to QueueHost::scan_later().
  virtual void scan() {}
  // It has expired or lost its last consumer, and answers no calls any more. It still stores what
  // is published, because the deletion may take long or never happen.
  bool is_being_deleted() const { return is_being_deleted_; }
  // The queue has left the catalog: its consumers are told.
  virtual void retire() = 0;
  // Gives back memory that an idle queue does not need.
  virtual void compact() = 0;

  // ---- statistics ----
  // A channel publishes to it: publish() follows.
  void count_publish(std::uint64_t count = 1) { counters_.publish += count; }
  const QueueCounters& counters() const { return counters_; }
  virtual QueueUpdate report();

  // ---- the disk ----
  // Its messages go to the log.
  bool logs() const { return stored_id_ != StoredQueueId{}; }
  // And may be there before: see publish().
  bool takes_bodies() const { return logs() && !replicated_; }
  virtual StoredQueue& disk() = 0;

  // ---- the beginning: either bootstrap(), or await_restore() and later restore() ----
  // The queue has just been declared.
  virtual void bootstrap() {}
  void await_restore() { state_ = QueueState::kRecovering; }
  // `group`: of a queue that was replicated.
  virtual void restore(std::vector<RecoveredLane>& lanes, std::optional<GroupStart> group) = 0;

  // ---- for the classes that a queue is made of ----
  QueueHost& host() const { return host_; }
  QueueJournal& journal() const { return journal_; }
  QueueCounters& counters() { return counters_; }
  // begin_to_serve() also has the host handle what has waited.
  void set_state(QueueState state) { state_ = state; }
  void begin_to_serve();
  // Asks the host for end_turn(), once until end_turn_begins() is called from there.
  void request_end_turn() {
    if (!std::exchange(awaits_end_turn_, true)) host_.end_turn_later(id_);
  }
  void end_turn_begins() { awaits_end_turn_ = false; }
  // Is there room for one more delivery on the consumer's connection and channel? REQUIRES: send()
  // follows when there is.
  bool admits(const ConsumerOptions& consumer);
  // Then, see QueueSink. A channel's prefetch is taken message by message.
  std::uint64_t room_of(const ConsumerOptions& consumer) const;
  // Something is different from what was told of it.
  void touched() {
    if (!listed_) [[unlikely]]
      list_change();
  }
  // Takes consumer, position and messages of the mail; the rest is filled in.
  void send(DeliverMail&& mail, const ConsumerOptions& consumer) {
    mail.queue = id_;
    mail.limited = std::exchange(limited_, false);
    counters_.deliveries.delivered(consumer.no_ack, mail.redelivered, mail.messages.size());
    host_.deliver(std::move(mail), consumer);
  }
  // Completes the slice with what the view has, from memory or from the disk.
  void add_chunk(BrowseSlice slice, BrowsedChunk chunk, const BrowseThen& then);

 protected:
  // `stored_id` 0: nothing of the queue outlives the broker.
  Queue(QueueHost& host, QueueJournal& journal, QueueId id,
        std::shared_ptr<const QueueRecord> record, StoredQueueId stored_id);

  virtual void measure(QueueGauges& gauges) = 0;
  void cancel(const std::vector<ConsumerKey>& consumers);

  QueueCounters counters_;
  QueueHost& host_;
  QueueJournal& journal_;
  const QueueId id_;
  const std::shared_ptr<const QueueRecord> record_;
  const StoredQueueId stored_id_;  // 0: not durable, or there is no disk
  bool is_being_deleted_ = false;  // to be deleted
  bool replicated_ = false;

 private:
  void list_change();

  bool listed_ = false;  // the host knows of a change
  bool awaits_end_turn_ = false;
  QueueState state_ = QueueState::kServing;
  bool limited_ = false;  // the admitted delivery took one of a channel's global prefetch
};

}  // namespace coney
