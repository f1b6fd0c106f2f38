#pragma once
// A classic or quorum queue on its shard: the core, and the way from its effects to the consumers'
// connections, to the disk and to the dead letter exchange. Used on the queue's shard only.

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "broker/queue/core/duplicate_filter.h"
#include "broker/queue/core/queue_core.h"
#include "broker/queue/local/dead_letter_publisher.h"
#include "broker/queue/local/queue_storage.h"
#include "broker/queue/replicated/replica_queue.h"

namespace coney {

class MessageQueue final : public ReplicaQueue, private QueueSink {
 public:
  // `stored_id` 0: nothing of the queue outlives the broker. With links in its place it is one of
  // several members, and serves fronts (queue_proxy.h) alone.
  MessageQueue(QueueHost& host, QueueJournal& journal, QueueId id,
               std::shared_ptr<const QueueRecord> record, QueueSettingsPtr settings,
               StoredQueueId stored_id = {}, QueuePlace place = {});
  ~MessageQueue() override;

  void change_settings(QueueSettingsPtr settings) override;
  PublishOutcome publish(MessageRef message, const PublishId& id, BodyId body,
                         const MessageFacts& facts) override;
  Published publish_some(std::span<MessageRef> messages, const PublishId& id, BodyId body) override;
  bool behind() const override {
    return backlog()->work() > Backlog::kBehindFrom && core_.consumer_count() != 0;
  }
  std::optional<Backlog> backlog() const override {
    return Backlog{core_.ready_count(), core_.ready_bytes(), counters_.deliveries.deliver_get()};
  }
  void settle(QueuePosition first, std::uint64_t count, Settlement settlement, bool more) override;
  void resume(const ConsumerKey& consumer) override;
  std::optional<QueueAnswer> call(const QueueCall& call, QueueCaller&& caller) override;
  void browse(const BrowseCall& call, BrowseThen then) override;
  void node_lost(NodeNumber node) override;
  void dead_letter_arrived(QueuePosition position, QueueId by, bool accepted) override;
  void retry_dead_letters() override;
  void turned_away(QueueId source) override { dead_letters().turn_away(source); }
  void on_time() override;
  void retire() override;
  void compact() override;

  void visit_tenants(const std::function<void(DiskTenant&)>& visit) override;
  void transaction_ended(TxId id) override;
  void restore(std::vector<RecoveredLane>& lanes, std::optional<GroupStart> group) override;
  void found() override;
  bool may_be_replicated() override;
  Clients replicate(QueuePlace place) override;
  bool prepare_for_replicas() override;
  void end_turn() override;
  void logged(bool durable) override;

  // ---- GroupedQueue: message_queue_group.cc ----
  void apply(const QueueOperation& operation) override;
  std::string snapshot() const override;
  void restore(std::string_view image) override;
  QueuePosition end(QueueLevel level) override;
  void lead() override;
  void serve(bool may) override;
  void follow() override;

  // ---- for fronts: message_queue_fronts.cc ----
  Replica& group() override;
  bool is_idle() override;
  Judgement judge(const PublishRequest& publish) override;
  void taken(QueuePosition position) override;
  bool prepare_to_attach(const AttachRequest& request) override;
  void attach(const ProxyId& front, const AttachRequest& request) override;
  void detach(const ProxyId& front) override;
  void settle(const ProxyId& front, const SettleRequest& request) override;
  void call(const ProxyId& front, const CallRequest& request) override;
  using Queue::credit;
  void credit(const ProxyId& front, const CreditRequest& request) override;

  // ---- the delivery horizon: message_queue_horizon.cc ----
  void enter_term(RaftTerm term) override;
  void prepare_handover() override;

  // ---- CopiedQueue: message_queue_copy.cc ----
  const QueueRecord& queue_record() const override { return *record_; }
  void begin_copy(std::string_view image) override;
  QueuePosition lacks_from(std::optional<QueuePosition> next) override;
  void copy(const Payload& messages) override;
  void end_copy() override;
  void read_copy(const CopyRequest& request, CopyThen then) override;

  void chunk_written(QueueLevel level, ChunkNumber number, StorageResult<ChunkRef> place) override;
  void chunk_read(QueueLevel level, ChunkNumber number,
                  StorageResult<std::shared_ptr<const Chunk>> chunk) override;
  void retry_disk() override;

 private:
  struct LaneStorage {
    QueueLevel level;
    std::unique_ptr<QueueStorage> storage;
  };

  // What is asked about messages waits until those are there that were published before.
  using MessageCall = std::variant<CountCall, GetCall, PurgeCall, DeleteCall>;
  struct WaitingCall {
    MessageCall call;
    QueueCaller caller;
    std::uint64_t behind = 0;  // so many publishes to the group
    NodeNumber proxy{};        // The node that has forwarded the call, in a replicated queue.
  };
  std::optional<QueueAnswer> call_from(NodeNumber proxy, const QueueCall& call,
                                       QueueCaller&& caller);

  bool admit(const ConsumerOptions& consumer) override;
  void deliver(const ConsumerKey& key, const ConsumerOptions& consumer, QueuePosition position,
               const MessageFacts& facts, MessageRef message) override;
  std::uint64_t room_for_run(const ConsumerOptions& consumer) override;
  void deliver_run(const ConsumerKey& key, const ConsumerOptions& consumer, QueuePosition first,
                   MessageRun&& messages) override;
  void dead_letter(DeadLetter letter) override;
  void measure(QueueGauges& gauges) override;
  void measure_lanes(QueueGauges& gauges);
  void measure_quorum(QueueGauges& gauges);
  void measure_age(MessageLane& lane, QueueGauges& gauges) const;

  DeadLetterPublisher& dead_letters();
  PendingLetters* pending_letters() { return dead_letters_ ? dead_letters_->pending() : nullptr; }
  void send_dead_letters();
  QueueStorage* letter_storage();
  void store_letters();
  bool keeps_letters(QueueLevel level) const;
  MessageLane& lane_of(QueueLevel level);
  QueueStorage* find_storage(QueueLevel level);
  QueueStorage& storage_of(QueueLevel level);
  void changed();
  void tell_of_changes();
  void store_changes();
  void requeue(QueuePosition first, std::uint64_t count, Return how, bool more);
  bool keeps(const Message& message) const;
  std::uint32_t run_among(std::span<const MessageRef> messages);
  PublishOutcome confirm_behind_log(const PublishId& id);
  void set_time();
  void arm_timer();
  std::uint64_t next_uptime_event() const;
  void arm_uptime_timer();
  void used();
  bool is_unused() const;
  std::uint64_t expiry() const;
  QueueAnswer counts() const;
  QueueAnswer answer(const CountCall&);
  QueueAnswer answer(const GetCall& call);
  QueueAnswer answer(const SubscribeCall& call);
  QueueAnswer answer(const CancelCall& call);
  QueueAnswer answer(const PurgeCall&);
  QueueAnswer answer(const DeleteCall& call);
  QueueAnswer answer(const PauseCall& call);
  QueueAnswer answer(const RemoveCall& call);
  QueueAnswer answer(const HoldCall&);
  QueueAnswer answer(const LetGoCall& call);
  QueueAnswer answer(const StatusCall&);
  QueueAnswer answer(const TransferCall& call);
  QueueAnswer answer(const FlushCall&) { return counts(); }
  void let_go();
  static std::optional<MessageCall> message_call(const QueueCall& call);
  bool must_wait(const WaitingCall& call);
  void serve_calls();

  // message_queue_group.cc
  struct Group;
  bool is_to_be_replicated() const;
  void join_group();
  Clients clients();
  PublishOutcome publish_to_group(MessageRef message, const PublishId& id, MessageFacts facts);
  Replica* member();  // null: it is not replicated
  // Publishes so far, and those of them that are there.
  std::uint64_t published_to_group() const;
  std::uint64_t taken_by_group() const;
  void group_decides();
  void tell_of_group();
  bool answers_later(const MessageCall& call, QueueCaller& caller, QueueAnswer& answer);
  bool answers_removal_later(QueueCaller& caller, QueueAnswer& answer);
  void answer_removals();
  void place(const PublishOperation& publish);
  bool keep(const PublishOperation& publish);
  void forget_messages();
  MessageRef take_content(const PublishOperation& publish);
  void leave_group();
  ConsumerKey client_of(const ConsumerKey& consumer) const;

  // message_queue_horizon.cc
  void inherit_horizon();
  bool was_seen(QueuePosition position) const;
  bool keeps_horizon() const;
  void plan_horizon();
  void plan_horizon(std::uint64_t window, bool may_retreat);
  void apply_horizon(const HorizonOperation& horizon);
  void limit_lanes();
  bool get_awaits_horizon();

  // message_queue_fronts.cc
  bool has_left(QueuePosition position);
  void deliver_to_proxy(const ConsumerKey& key, const ConsumerOptions& consumer,
                        QueuePosition position, const MessageFacts& facts,
                        const MessageRef& message);
  void subscribe(const ProxyId& front, SubscribeCall& call, QueueAnswer& answer);
  void answer_front(const ProxyId& front, Sequence number, bool keeps, const QueueAnswer& answer);
  void give_back(NodeNumber node, Settlement how);
  bool has(NodeNumber node, QueuePosition position);

  // message_queue_duplicates.cc
  std::unique_ptr<DuplicateFilter> make_duplicate_filter();
  // REQUIRES: if it is none, the message is the next one that enters this level.
  bool is_duplicate(const Message& message, QueueLevel level);
  bool is_queued(QueuePosition position);

  // message_queue_relay.cc
  struct Relay;
  const Exchange* own_exchange();
  PublishOutcome publish_to_relay(const Message& message, const PublishId& id);
  void let_wait(const MessageRef& waiting, std::uint64_t since);
  bool may_relay() const;
  std::optional<std::uint64_t> next_relay();
  void relay();
  void pass_on(const Exchange& exchange, const QueueDelivery& due);
  void passed_on(std::uint64_t number, const std::string& queue, bool is_taken);
  void go_if_forgotten();

  // message_queue_browse.cc
  struct LaneCursor;
  // A copy also has the dead letters, and the messages whose departure is not committed yet.
  enum class Look : std::uint8_t { kForOperator, kForCopy };
  void browse_lanes(const BrowseCall& call, Look look, const BrowseThen& then);
  bool look_forward(LaneCursor& at, const BrowseCall& call, BrowseSlice& slice);
  bool look_backward(LaneCursor& at, const BrowseCall& call, BrowseSlice& slice);
  bool look_at(const LaneCursor& at, QueuePosition position, const BrowseCall& call,
               BrowseSlice& slice);
  bool stop_at_paged(LaneCursor& at, const PagedRange& range, const BrowseCall& call,
                     BrowseSlice& slice);

  // One message in so many is watched until it is delivered.
  static constexpr QueuePosition kWatchedOf = 64;
  static constexpr QueuePosition kNone = UINT64_MAX;
  void watch(QueuePosition position);
  void watched_left();
  // So that the ages of messages are known.
  void note_arrival(QueuePosition position);

  QueueCore core_;
  std::vector<LaneStorage> storages_;                  // of lanes that have something on disk
  std::unique_ptr<DeadLetterPublisher> dead_letters_;  // once a message has died
  std::vector<WaitingCall> waiting_calls_;             // in their order
  QueuePlace place_;
  std::unique_ptr<Relay> relay_;                 // null: its messages are for consumers
  std::unique_ptr<DuplicateFilter> duplicates_;  // null: it takes them
  std::unique_ptr<Group> group_;                 // null: it is not replicated
  std::uint64_t wakes_at_ = UINT64_MAX;          // for its messages; milliseconds since 1970
  // Milliseconds of QueueHost::uptime().
  std::uint64_t wakes_at_uptime_ = UINT64_MAX;
  std::uint64_t last_used_ = 0;  // for its expiry
  std::uint64_t held_until_ = 0;
  std::uint64_t refuses_consumers_until_ = 0;
  std::uint64_t last_hold_ = 0;  // number
  QueuePosition watched_ = kNone;
  std::chrono::steady_clock::time_point watched_since_{};
};

inline void MessageQueue::note_arrival(QueuePosition position) {
  core_.lane_of(position).note_arrival(place_of(position), host_.ticks());
  if (position % kWatchedOf == 0) [[unlikely]]
    watch(position);
}

}  // namespace coney
