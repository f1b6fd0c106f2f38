#pragma once
// A classic or quorum queue on its shard: the core, and the way from its effects to the consumers'
// connections, to the disk and to the dead letter exchange. Used on the queue's shard only.

#include <cassert>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/queue/core/duplicate_filter.h"
#include "broker/queue/core/queue_core.h"
#include "broker/queue/interfaces/lifetime.h"
#include "broker/queue/interfaces/queue.h"
#include "broker/queue/local/delivery_holds.h"
#include "broker/queue/local/link_consumers.h"
#include "broker/queue/local/message_relay.h"
#include "broker/queue/local/queue_annotations.h"
#include "broker/queue/local/queue_cache.h"
#include "broker/queue/local/queue_calls.h"
#include "broker/queue/local/queue_closing.h"
#include "broker/queue/local/queue_lanes.h"
#include "broker/queue/local/queue_replication.h"
#include "broker/queue/local/wait_sampler.h"

namespace coney {

class MessageQueue final : public Queue, public StoredQueue, private QueueSink {
 public:
  // `stored_id` 0: nothing of the queue outlives the broker.
  MessageQueue(QueueHost& host, QueueJournal& journal, QueueId id,
               std::shared_ptr<const QueueRecord> record, QueueSettingsPtr settings,
               StoredQueueId stored_id = {});

  // ---- Queue ----
  void change_settings(QueueSettingsPtr settings) override;
  PublishOutcome publish(MessageRef message, const PublishId& id, BodyId body,
                         const MessageFacts& facts) override;
  Published publish_some(std::span<MessageRef> messages, const PublishId& id, BodyId body) override;
  bool behind() const override {
    return backlog()->work() > Backlog::kBehindFrom && core_.consumers().count() != 0 &&
           !core_.choice().has_rules();
  }
  std::optional<Backlog> backlog() const override {
    return Backlog{core_.ready_count(), core_.ready_bytes(), counters_.deliveries.deliver_get()};
  }
  void settle(QueuePosition first, std::uint64_t count, Settlement settlement, bool more) override;
  void settle_annotated(QueuePosition position, Settlement settlement,
                        std::string_view added) override;
  void resume(const ConsumerKey& consumer) override;
  void grant(const ConsumerKey& consumer, const LinkGrant& grant) override;
  std::optional<QueueAnswer> call(const QueueCall& call, QueueCaller&& caller) override;
  void browse(const BrowseCall& call, BrowseThen then) override;
  void node_lost(NodeNumber node) override;
  void dead_letter_arrived(QueuePosition position, QueueId by, bool accepted) override;
  void retry_dead_letters() override;
  void turned_away(QueueId source) override { lanes_.dead_letters().turn_away(source); }
  void on_time() override;
  void end_turn() override;
  void retire() override;
  void compact() override;
  StoredQueue& disk() override { return *this; }
  void bootstrap() override;
  void restore(std::vector<RecoveredLane>& lanes, std::optional<GroupStart> group) override;

  // ---- StoredQueue ----
  void visit_tenants(const std::function<void(DiskTenant&)>& visit) override;
  void transaction_ended(TxId id) override;
  void logged(bool durable) override { replication_->logged(durable); }
  void chunk_written(QueueLevel level, ChunkNumber number, StorageResult<ChunkRef> place) override;
  void chunk_read(QueueLevel level, ChunkNumber number,
                  StorageResult<std::shared_ptr<const Chunk>> chunk) override;
  void retry_disk() override;

  // ---- for its relay, its browser and its replica ----
  QueueCore& core() { return core_; }
  QueueCalls& calls() { return calls_; }
  QueueLanes& lanes() { return lanes_; }
  QueueCache& cache() { return cache_; }
  // Has to follow every call that may have changed the core.
  void changed();
  void set_time();
  // A time in the past counts as now.
  std::uint64_t uptime_at(std::uint64_t wall_time) const;
  // x-expires begins anew.
  void used();
  // So that the ages of messages are known.
  void note_arrival(QueuePosition position);
  PublishOutcome confirm_behind_log(const PublishId& id);
  bool relays() const { return relay_ != nullptr; }
  bool deduplicates() const { return duplicates_ != nullptr; }
  // REQUIRES: if it is none, the message is the next one that enters this level.
  bool is_duplicate(const Message& message, QueueLevel level);
  // The exchange whose messages this queue holds; null: there is none now.
  const Exchange* own_exchange();
  ConsumerKey client_of(const ConsumerKey& consumer) const;

  // ---- annotations ----
  // Null until a consumer has annotated a message.
  QueueAnnotations* find_annotations() { return annotations_.get(); }
  QueueAnnotations& annotations();
  // No message is delivered until the records of this turn are committed, or on disk.
  void hold_until_stored();
  // See QueueCore::schedule().
  void schedule(QueuePosition position, Return how, std::uint64_t delay);

  // ---- replication ----
  // Nothing is on its way to the disk or to a dead letter exchange that a group would do again.
  bool may_be_replicated();
  // From now on, clients reach the queue only through proxies.
  void join(std::unique_ptr<QueueReplication> replication);
  QueueReplication* replication() { return replication_.get(); }  // Null: it is not replicated.
  QueueReplication::Progress replication_progress() const;
  // Nothing waits for a time that is near, for the disk or for another queue.
  bool is_idle();
  // Forgets what only the leader knows: consumers, deliveries, waiting calls and timers' decisions.
  void stop_leading();

  // ---- for its calls ----
  DeliveryHolds& holds() { return holds_; }
  QueueAnswer get(const GetCall& call);
  // The core has got this consumer, which has link credit.
  void add_link_consumer(const ConsumerKey& key);
  bool has_unsent_letters();
  // No deletion of such a queue waits for its dead letters.
  bool ends_with_client() const { return record_->exclusive || record_->auto_delete; }
  // The first half of retire(), after which the queue only sends its dead letters.
  void dismiss_clients();
  // The queue has ended for lack of use, and refuses further clients. If it is replicated, it
  // closes. REQUIRES: !is_being_deleted()
  void begin_deletion();
  // Like begin_deletion(), but the queue also stores no more confirmed messages, and sees to its
  // deletion itself. A replicated queue first commits the decision, because the next leader could
  // otherwise have new clients. REQUIRES: !is_being_deleted()
  void close();
  // Is null unless the queue is closed.
  QueueClosing* closing() { return closing_.get(); }

 private:
  bool admit(const ConsumerOptions& consumer) override;
  void deliver(const ConsumerKey& key, const ConsumerOptions& consumer, QueuePosition position,
               const MessageFacts& facts, MessageRef message) override;
  std::uint64_t room_for_batch(const ConsumerOptions& consumer) override;
  void deliver_batch(const ConsumerKey& key, const ConsumerOptions& consumer, QueuePosition first,
                     MessageBatch&& messages) override;
  void dies(QueuePosition position, const MessageRef& message, DeathReason reason) override;
  void dead_letter(DeadLetter letter) override;
  bool has_room_for_dead_letter() override;
  std::uint64_t least_age(std::optional<ArrivalTimes::Span> arrival) override;
  std::uint64_t uptime() override { return host_.uptime(); }
  bool has_room_for_order(std::uint64_t bytes) override;
  void announces() override { request_end_turn(); }
  void log_announcements();
  bool sets_letters_aside() const;
  std::uint64_t next_try_of_deaths();
  void measure(QueueGauges& gauges) override;

  void tell_of_changes();
  void restore_annotations(std::vector<RecoveredLane>& lanes);
  void requeue(QueuePosition first, std::uint64_t count, Return how, bool more);
  bool keeps(const Message& message) const;
  std::uint32_t batchable_count(std::span<const MessageRef> messages);
  std::unique_ptr<DuplicateFilter> make_duplicate_filter();
  void arm_timer();
  std::uint64_t next_uptime_event();
  void arm_uptime_timer();
  bool is_unused() const;
  std::uint64_t expiry() const;
  bool has_expired() const;
  std::string_view reason_for_end() const;
  void end_closing();
  void delete_if_forgotten();
  void let_go();

  QueueCore core_;
  QueueLanes lanes_{*this, core_};
  QueueCalls calls_{*this};
  QueueCache cache_{*this};
  bool is_due_ = false;  // A timer has ended, and the queue has not been able to decide since.
  std::unique_ptr<MessageRelay> relay_;            // null: its messages are for consumers
  std::unique_ptr<DuplicateFilter> duplicates_;    // null: it takes them
  std::unique_ptr<QueueReplication> replication_;  // null: it is not replicated
  std::unique_ptr<LinkConsumers> links_;           // Null until a consumer has link credit.
  std::unique_ptr<QueueAnnotations> annotations_;
  std::unique_ptr<QueueClosing> closing_;
  std::uint64_t wakes_at_ = UINT64_MAX;  // for its messages; milliseconds since 1970
  // Milliseconds of QueueHost::uptime().
  std::uint64_t wakes_about_ = 0;  // The same as wakes_at_, unless the clock is set back.
  std::uint64_t wakes_at_uptime_ = UINT64_MAX;
  std::uint64_t last_used_ = 0;  // for its expiry
  DeliveryHolds holds_;
  Lifetime lifetime_;
  WaitSampler sampler_;
};

inline void MessageQueue::note_arrival(QueuePosition position) {
  core_.lanes().of(position).note_arrival(place_of(position), host_.ticks());
  sampler_.arrived(position, core_, host_);
}

}  // namespace coney
