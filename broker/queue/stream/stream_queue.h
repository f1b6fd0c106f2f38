#pragma once
// A stream on its shard: the core, and the way from its effects to the consumers' connections and
// to the disk. Used on the stream's shard only.
//
// All replicas of a stream have the same committed messages at the same offsets. The leader assigns
// the offsets, and serves the consumers of all nodes, but any replica answers reads. Each replica
// applies retention by itself, as in RabbitMQ. But a follower deletes by age only what the leader
// has deleted, because its own clock may be wrong.

#include <functional>
#include <memory>

#include "broker/model/stats/vhost_meter.h"
#include "broker/queue/interfaces/lifetime.h"
#include "broker/queue/replicated/replica_queue.h"
#include "broker/queue/stream/consumer_groups.h"
#include "broker/queue/stream/late_offsets.h"
#include "broker/queue/stream/run_pages.h"
#include "broker/queue/stream/run_publisher.h"
#include "broker/queue/stream/stream_core.h"
#include "broker/queue/stream/stream_importer.h"
#include "broker/queue/stream/stream_leader.h"
#include "broker/queue/stream/stream_machine.h"
#include "broker/queue/stream/stream_storage.h"
#include "broker/queue/stream/stream_trimmer.h"
#include "broker/queue/stream/uncommitted_offsets.h"
#include "broker/queue/stream/waiting_reads.h"

namespace coney {

class StreamQueue final : public Queue, public StoredQueue, public CacheUser, private StreamSink {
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
  void compact() override { offer_rest(); }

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

  // ---- for the classes that a stream is made of ----
  StreamCore& core() { return core_; }
  StreamStorage* storage() { return storage_.get(); }  // Null if there is no disk.
  StreamLeader& leader() { return leader_; }
  StreamTrimmer& trimmer() { return trimmer_; }
  RunPublisher& publisher() { return publisher_; }
  ConsumerGroups& groups() { return groups_; }
  StreamImporter& importer() { return importer_; }
  QueuePosition initial_offset() const override {
    return std::max(initial_offset_, importer_.copied_end());
  }
  Lifetime& lifetime() { return lifetime_; }
  // Makes the stored messages readable, confirms their runs, and applies retention.
  void commit();
  QueueAnswer answer(const SubscribeCall& call);
  void end_subscription(const ConsumerKey& key);

 private:
  bool admit(const ConsumerOptions& consumer) override;
  void deliver(const ConsumerKey& key, const ConsumerOptions& consumer, QueuePosition offset,
               const MessageRef& message) override;
  StreamPagePtr page(ChunkNumber number) override;
  void measure(QueueGauges& gauges) override;
  std::uint64_t weigh() override;
  void evict(Eviction how) override;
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

  QueueAnswer counts() const;
  QueueAnswer answer(const CountCall&) { return counts(); }
  QueueAnswer answer(const GetCall&) { return counts(); }  // refused by the channel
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
  void serve_readers();
  void tell_member(const LinkNoticeMail& mail);
  std::optional<QueueAnswer> answer(const ReadEntries& call, QueueCaller&& caller);
  std::optional<QueueAnswer> answer(const FindStart& call, QueueCaller&& caller);
  std::optional<QueueAnswer> answer(const QueryTracked& call, QueueCaller&& caller);
  std::optional<QueueAnswer> answer(const ClaimName& call, QueueCaller&& caller);
  std::optional<QueueAnswer> answer(const StoreOffset& call, QueueCaller&& caller);
  std::optional<QueueAnswer> answer(const InspectStream& call, QueueCaller&& caller);
  std::optional<QueueAnswer> answer(const ActivateGroup& call, QueueCaller&& caller);
  std::optional<QueueAnswer> answer(const CopyEntries& call, QueueCaller&& caller) {
    return importer_.take(call, std::move(caller));
  }
  std::optional<QueueAnswer> answer(const PauseGroups& call, QueueCaller&& caller);
  static std::optional<QueueAnswer> answer(const LocateStream& call, QueueCaller&& caller);

  void join_group(ReplicaPlacement place);

  StreamCore core_;
  // The replica refers to the next two members, so they have to outlive it.
  StreamMachine machine_{*this};
  StreamLeader leader_{*this};
  std::unique_ptr<Replica> replica_;  // null: it is not replicated
  std::unique_ptr<StreamStorage> storage_;
  StreamTrimmer trimmer_{*this};

  const RunPages runs_;
  RunPublisher publisher_{*this};
  StreamImporter importer_{*this};
  const QueuePosition initial_offset_;
  WaitingReads reads_{*this};
  ConsumerGroups groups_{core_.tracking()};
  LateOffsets late_offsets_;
  UncommittedOffsets uncommitted_offsets_;
  std::uint64_t groups_paused_until_ = 0;  // By QueueHost::uptime().
  std::size_t readers_ = 0;                // The subscriptions of StreamReaders.
  StoredShare stored_{host_.meter_of(record_->vhost)};
  Lifetime lifetime_;
};

}  // namespace coney
