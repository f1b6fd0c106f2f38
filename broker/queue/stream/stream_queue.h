#pragma once
// A stream on its shard: the core, and the way from its effects to the consumers' connections and
// to the disk. Used on the stream's shard only.
//
// All replicas of a stream have the same committed messages at the same offsets. The leader assigns
// the offsets, and serves the consumers of all nodes, but any replica answers reads. Each replica
// applies retention by itself, as in RabbitMQ. But a follower deletes by age only what the leader
// has deleted, because its own clock may be wrong.

#include <deque>
#include <functional>
#include <map>
#include <memory>

#include "broker/queue/interfaces/lifetime.h"
#include "broker/queue/replicated/leader_consumers.h"
#include "broker/queue/replicated/replica_queue.h"
#include "broker/queue/stream/consumer_groups.h"
#include "broker/queue/stream/publishing_ids.h"
#include "broker/queue/stream/run_pages.h"
#include "broker/queue/stream/stream_core.h"
#include "broker/queue/stream/stream_storage.h"

namespace coney {

class StreamQueue final : public Queue,
                          public StoredQueue,
                          private GroupedQueue,
                          private LeaderQueue,
                          private CopiedQueue,
                          private StreamSink {
 public:
  // `stored_id` 0: there is no disk, everything stays in memory.
  // `pages`: of all streams of the shard.
  // If `place` has links, the stream is one of several replicas, and serves only proxies.
  StreamQueue(QueueHost& host, QueueJournal& journal, PageCache& pages, QueueId id,
              std::shared_ptr<const QueueRecord> record, QueueSettingsPtr settings,
              StoredQueueId stored_id, ReplicaPlacement place = {});

  void change_settings(QueueSettingsPtr settings) override;
  PublishOutcome publish(MessageRef message, const PublishId& id, BodyId body,
                         const MessageFacts& facts) override;
  bool behind() const override { return false; }
  // Deliveries of a stream are settled by credit().
  void settle(QueuePosition, std::uint64_t, Settlement, bool) override {}
  void credit(const ConsumerKey& consumer, std::uint64_t count) override;
  void resume(const ConsumerKey& consumer) override;
  void grant(const ConsumerKey& consumer, const LinkGrant& grant) override;
  void scan() override { core_.scan(); }
  std::optional<QueueAnswer> call(const QueueCall& call, QueueCaller&& caller) override;
  void browse(const BrowseCall& call, BrowseThen then) override;
  void on_time() override;
  void retire() override;
  void compact() override {}

  void visit_tenants(const std::function<void(DiskTenant&)>& visit) override;
  void transaction_ended(TxId id) override;
  void logged(bool durable) override;
  void restore(std::vector<RecoveredLane>& lanes, std::optional<GroupStart> group) override;
  void chunk_written(QueueLevel level, ChunkNumber number, StorageResult<ChunkRef> place) override;
  void chunk_read(QueueLevel level, ChunkNumber number,
                  StorageResult<std::shared_ptr<const Chunk>> chunk) override;
  void retry_disk() override;
  void bootstrap() override;
  StoredQueue& disk() override { return *this; }
  void end_turn() override;

  // ---- in a group: stream_queue_group.cc ----
  Replica* replica() { return replica_.get(); }  // Null: it is not replicated.
  // False: writes are under way, and publishers wait until it is asked again.
  bool may_be_replicated();
  // Makes a stream that is in use the only replica of a new group. REQUIRES: may_be_replicated()
  static ReplicaQueue take_over(std::unique_ptr<StreamQueue> stream, ReplicaPlacement place);

 private:
  void apply(const QueueOperation& operation) override;
  std::string snapshot() const override;
  void restore(std::string_view snapshot) override;
  QueuePosition end(QueueLevel) override { return core_.end(); }
  void lead() override;
  // What is committed may be read at any time, but only a leader with its lease knows all of it.
  void serve(bool may) override {
    if (may) core_.answer_questions();
  }
  void follow() override;
  Judgement judge(const PublishRequest& publish) override;
  void taken(QueuePosition position) override;
  void attach(const ProxyId& proxy, const AttachRequest& request) override;
  void detach(const ProxyId& proxy) override;
  void settle(const ProxyId&, const SettleRequest&) override {}
  void call(const ProxyId& proxy, const CallRequest& request) override;
  void credit(const ProxyId& proxy, const CreditRequest& request) override;
  MessageRemoval removal() const override { return MessageRemoval::kByRetention; }
  void begin_copy(std::string_view snapshot) override;
  QueuePosition lacks_from(std::optional<QueuePosition> next) override {
    return std::max(next.value_or(0), core_.end());
  }
  void copy(const Payload& messages) override;
  void end_copy() override;
  void read_copy(const CopyRequest& request, CopyThen then) override;
  void read_slice(const BrowseCall& call, BrowseThen then) override;

  bool admit(const ConsumerOptions& consumer) override;
  void deliver(const ConsumerKey& key, const ConsumerOptions& consumer, QueuePosition offset,
               const MessageRef& message) override;
  StreamPagePtr page(ChunkNumber number) override;
  void measure(QueueGauges& gauges) override;
  void read_ahead(ChunkNumber number) override;
  void notify(const ConsumerKey& key, const LinkNotice& notice) override;
  bool may_answer() override { return !replica_ || replica_->serves(); }
  bool may_scan() override { return host_.may_scan(); }
  void count_scan(std::uint64_t work) override { host_.count_scan(work); }
  void scan_later() override { host_.scan_later(id_); }
  std::uint64_t wall_time() override { return host_.wall_time(); }
  StreamPagePtr unpack(const StreamMessage& run) override { return runs_.unpack(run); }
  void read_is_due() override { request_end_turn(); }
  // A replica has only messages that its group has committed.
  QueuePosition confirmed_end() const {
    return replica_ || !storage_ ? core_.end() : storage_->confirmed_end();
  }

  void set_limits(const QueueSettings& settings);
  void commit();
  bool has_retention() const { return limits_.most_bytes || limits_.max_age; }
  void trim();
  void log_retention();
  void note_age();
  void forget_ages();
  void arm_timer();
  QueueAnswer counts() const;
  QueueAnswer answer(const CountCall&) { return counts(); }
  QueueAnswer answer(const GetCall&) { return counts(); }  // refused by the channel
  QueueAnswer answer(const SubscribeCall& call);
  QueueAnswer answer(const CancelCall& call);
  QueueAnswer answer(const PurgeCall&) { return counts(); }  // refused by the channel
  QueueAnswer answer(const DeleteCall& call);
  QueueAnswer answer(const PauseCall&) { return counts(); }  // refused by the management
  // Refused by the management.
  QueueAnswer answer(const RemoveCall&) { return counts(); }
  QueueAnswer answer(const HoldCall&) { return counts(); }
  QueueAnswer answer(const LetGoCall&) { return counts(); }
  QueueAnswer answer(const StatusCall&);
  QueueAnswer answer(const TransferCall& call);
  QueueAnswer answer(const FlushCall&) { return counts(); }

  // ---- for the stream protocol: stream_queue_calls.cc ----
  PublishOutcome publish_run(const MessageRef& message, const StreamRun& run, const PublishId& id);
  void confirm_runs(QueuePosition end);
  Judgement judge_run(const MessageRef& message, const StreamRun& run, Judgement judgement);
  void track(const TrackOperation& operation);
  void begin_read(const StreamReading& reading, std::uint32_t most_bytes, QueueCaller caller);
  void end_read(ReadNumber number);
  void wake_for_reads();
  void end_reads_until(std::uint64_t uptime);
  void serve_readers();
  std::optional<QueueAnswer> answer(const ReadEntries& call, QueueCaller&& caller);
  std::optional<QueueAnswer> answer(const FindStart& call, QueueCaller&& caller);
  std::optional<QueueAnswer> answer(const QueryTracked& call, QueueCaller&& caller);
  std::optional<QueueAnswer> answer(const StoreOffset& call, QueueCaller&& caller);
  std::optional<QueueAnswer> answer(const InspectStream& call, QueueCaller&& caller);
  std::optional<QueueAnswer> answer(const ActivateGroup& call, QueueCaller&& caller);
  static std::optional<QueueAnswer> answer(const LocateStream& call, QueueCaller&& caller);

  void end_subscription(const ConsumerKey& key);
  void join_group(ReplicaPlacement place);
  void browse_stored(const BrowseCall& call, const BrowseThen& then);
  void browse_tail(const BrowseCall& call, QueuePosition from, BrowseSlice& slice) const;
  void deliver_to_proxy(const ConsumerKey& key, const ConsumerOptions& consumer,
                        QueuePosition offset, const MessageRef& message);

  StreamCore core_;
  std::unique_ptr<Replica> replica_;  // null: it is not replicated
  LeaderConsumers consumers_;         // while it leads
  std::uint64_t last_time_ = 0;       // of what was published while it leads
  std::unique_ptr<StreamStorage> storage_;
  StreamLimits limits_;
  // The stream had the messages in front of `end` at this uptime.
  struct AgeMark {
    std::uint64_t uptime = 0;
    QueuePosition end = 0;
  };
  std::vector<AgeMark> age_marks_;       // The oldest first.
  QueuePosition aged_end_ = 0;           // The messages in front of it have been here for max_age.
  std::uint64_t wakes_at_ = UINT64_MAX;  // an uptime

  const RunPages runs_;
  PublishingIds publishing_ids_{core_.tracking()};
  MessageRef judged_;  // A run with a name, from judge() until taken().
  // Without replicas: a run, a duplicate or a question that waits until `end` is committed.
  struct UnconfirmedRun {
    QueuePosition end = 0;
    PublishId id{};
    MessageRef tracked{};  // Its publishing id counts from then on. May be null.
    std::function<void()> then{};
  };
  std::deque<UnconfirmedRun> unconfirmed_runs_;
  struct WaitingRead {
    QueueCaller caller;
    std::uint64_t deadline = 0;  // an uptime
  };
  std::map<ReadNumber, WaitingRead> reads_;
  ReadNumber last_read_ = 0;
  std::uint64_t reads_wake_at_ = UINT64_MAX;
  ConsumerGroups groups_;
  std::size_t readers_ = 0;  // The subscriptions of StreamReaders.
  Lifetime lifetime_;
};

}  // namespace coney
