#include "broker/queue/stream/stream_queue.h"

#include <algorithm>

#include "broker/queue/stream/stream_browser.h"
#include "persistence/segments/segment_directory.h"

namespace coney {

StreamQueue::StreamQueue(QueueHost& host, QueueJournal& journal, PageCache& pages, QueueId id,
                         std::shared_ptr<const QueueRecord> record, QueueSettingsPtr settings,
                         StoredQueueId stored_id, ReplicaPlacement place)
    : Queue(host, journal, id, std::move(record), stored_id),
      CacheUser(journal.cache(), CacheKind::kStreams),
      core_(*this),
      runs_(host, pages, id, record_),
      initial_offset_(static_cast<QueuePosition>(settings->initial_offset)) {
  if (place.links) join_group(std::move(place));
  if (logs()) {
    storage_ = std::make_unique<StreamStorage>(journal, pages, core_, id, stored_id,
                                               host.config().durability_of(this->record().vhost),
                                               replica_.get());
  }
  trimmer_.set_limits(*settings);
}

void StreamQueue::change_settings(QueueSettingsPtr settings) {
  trimmer_.set_limits(*settings);
  if (!serves()) return;
  trimmer_.trim();
}

// ---- messages ----

PublishOutcome StreamQueue::publish(MessageRef message, const PublishId& id, BodyId body,
                                    const MessageFacts&) {
  host_.check_thread();
  touched();
  if (core_.end() == 0) [[unlikely]]
    importer_.begin_at(initial_offset());
  if (const auto run = StreamRun::of(*message)) [[unlikely]]
    return publisher_.publish(message, *run, id);
  core_.append(std::move(message), host_.wall_time());
  if (!storage_) {
    core_.commit(core_.end());
    return PublishOutcome::kTaken;
  }
  storage_->published(body);
  if (storage_->durability() == Durability::kNone) commit();
  if (id.sequence == 0 || storage_->durability() == Durability::kNone)
    return PublishOutcome::kTaken;
  journal_.confirm_when(storage_->durability(), {id});
  return PublishOutcome::kLater;
}

void StreamQueue::logged(bool durable) {
  if (replica_) return replica_->logged(durable);
  storage_->logged(durable);
  commit();
}

void StreamQueue::transaction_ended(TxId id) {
  storage_->transaction_ended(id);
  commit();
}

void StreamQueue::commit() {
  touched();
  core_.commit(storage_ ? storage_->committed() : core_.end());
  publisher_.confirm_until(core_.committed());
  if (!storage_) return;
  if (core_.tail_is_full(trimmer_.chunk_bytes())) storage_->seal_full();
  trimmer_.trim();
}

void StreamQueue::on_time() {
  if (replica_) replica_->on_time();
  reads_.end_until(host_.uptime());
  trimmer_.on_time();
  if (host_.uptime() < groups_paused_until_) host_.wake_queue_at_uptime(id_, groups_paused_until_);
  if (groups_.has_changes()) request_end_turn();
}

// ---- consumers ----

void StreamQueue::credit(const ConsumerKey& consumer, std::uint64_t count) {
  (readers_ != 0 && core_.is_reader(consumer) ? counters_.deliveries.deliver_no_ack
                                              : counters_.deliveries.ack) += count;
  touched();
  core_.credit(consumer, count);
}

void StreamQueue::resume(const ConsumerKey& consumer) {
  core_.resume(consumer);
}

void StreamQueue::grant(const ConsumerKey& consumer, const LinkGrant& grant) {
  core_.grant(consumer, grant, confirmed_end());
  groups_.report(consumer, grant);
  request_end_turn();
}

void StreamQueue::notify(const ConsumerKey& key, const LinkNotice& notice) {
  if (!replica_) return host_.notify(key, notice);
  replica_->notify(LeaderConsumers::node_of(key), {key.number, notice});
  host_.end_turn_later(id_);
}

bool StreamQueue::admit(const ConsumerOptions& consumer) {
  return admits(consumer);
}

void StreamQueue::deliver(const ConsumerKey& key, const ConsumerOptions& consumer,
                          QueuePosition offset, const MessageRef& message) {
  if (replica_) return leader_.deliver(key, consumer, offset, message);
  DeliverMail mail;
  mail.consumer = key;
  mail.position = offset;
  mail.messages.add(message);
  send(std::move(mail), consumer);
}

StreamPagePtr StreamQueue::page(ChunkNumber number) {
  return storage_->page(number);
}

void StreamQueue::read_ahead(ChunkNumber number) {
  storage_->read_ahead(number);
}

// ---- calls ----

std::optional<QueueAnswer> StreamQueue::call(const QueueCall& call, QueueCaller&& caller) {
  host_.check_thread();
  const auto take = [this, &caller]<typename Call>(const Call& each) -> std::optional<QueueAnswer> {
    if constexpr (std::is_same_v<Call, StreamCall>) {
      return std::visit(
          [this, &caller](const auto& what) { return this->answer(what, std::move(caller)); },
          each.what);
    } else {
      touched();
      return answer(each);
    }
  };
  return std::visit(take, call);
}

void StreamQueue::browse(const BrowseCall& call, BrowseThen then) {
  browse_unpacked(*this, runs_, call, std::move(then));
}

QueueAnswer StreamQueue::counts() const {
  return {.messages = core_.count(), .consumers = core_.consumer_count()};
}

QueueAnswer StreamQueue::answer(const SubscribeCall& call) {
  if (call.reading && call.reading->reader &&
      groups_.may_be_replaced(*call.reading->reader, call.link.grant))
    return {.status = QueueStatus::kInUse};
  std::unique_ptr<MessageFilter> selector;
  if (call.reading && !call.reading->expression.empty()) {
    selector = MessageFilter::make(call.reading->expression);
    if (!selector) return {.status = QueueStatus::kGone};
  }
  const auto begin = core_.subscribe(
      call.key, call.options, call.reading ? *call.reading : StreamReading{}, host_.wall_time());
  if (call.options.has_link_credit)
    core_.begin_link(call.key, call.link, std::move(selector), confirmed_end());
  if (call.reading && call.reading->reader) {
    ++readers_;
    if (!call.reading->reader->group.empty())
      groups_.join(call.key, *call.reading->reader, call.link.grant);
    request_end_turn();
  }
  return {.messages = begin.value_or(SubscribeCall::kNotPlaced),
          .consumers = core_.consumer_count()};
}

QueueAnswer StreamQueue::answer(const CancelCall& call) {
  end_subscription(call.key);
  return counts();
}

void StreamQueue::end_subscription(const ConsumerKey& key) {
  if (core_.is_reader(key)) {
    --readers_;
    groups_.leave(key);
    request_end_turn();
  }
  core_.cancel(key);
}

QueueAnswer StreamQueue::answer(const DeleteCall& call) {
  if (call.if_empty && core_.count() != 0) return {.status = QueueStatus::kNotEmpty};
  if (call.if_unused && core_.consumer_count() != 0) return {.status = QueueStatus::kInUse};
  return {.messages = core_.count(), .delete_now = true};
}

void StreamQueue::measure(QueueGauges& gauges) {
  gauges.messages_ready = core_.readable();
  gauges.message_bytes_ready = core_.bytes();
  gauges.consumers = core_.consumer_count();
  gauges.segments = core_.chunk_count();
  gauges.first_timestamp = core_.first_time();
  gauges.first_offset = core_.begin();
  gauges.next_offset = core_.committed();
  gauges.memory = sizeof *this + core_.tail_bytes();
}

std::uint64_t StreamQueue::weigh() {
  stored_.set(replica_ && !replica_->leads() ? 0 : core_.bytes());
  return core_.tail_bytes() +
         core_.tail().messages.size() * (sizeof(StreamMessage) + sizeof(Message));
}

void StreamQueue::evict(Eviction /*how*/) {
  if (!storage_ || core_.tail_bytes() <= journal_.least_eviction()) return;
  storage_->seal_committed();
  touched();
}

void StreamQueue::retire() {
  if (!replica_) cancel(core_.consumers());
  reads_.end_until(UINT64_MAX);
  publisher_.confirm_until(UINT64_MAX);
  if (storage_) storage_->deleted();
}

// ---- the disk ----

void StreamQueue::visit_tenants(const std::function<void(DiskTenant&)>& visit) {
  if (storage_) visit(*storage_);
  if (replica_) visit(*replica_);
}

void StreamQueue::restore(std::vector<RecoveredLane>& lanes, std::optional<GroupStart> group) {
  for (RecoveredLane& lane : lanes) {
    // Under 0.2.0, retention may have deleted any chunk that is missing. The other nodes may still
    // run that version, and would not answer a repair.
    if (trimmer_.has_retention() && group && !group->has_retention_records) {
      std::erase_if(lane.queue.chunks,
                    [](const RecoveredChunk& chunk) { return is_placeholder(chunk.place); });
    }
    if (lane.level == 0) storage_->restore(lane.queue);
  }
  if (replica_) {
    replica_->restart(std::move(group));
  } else {
    begin_to_serve();
  }
  trimmer_.trim();
}

void StreamQueue::chunk_written(QueueLevel, ChunkNumber number, StorageResult<ChunkRef> place) {
  storage_->written(number, std::move(place));
}

void StreamQueue::chunk_read(QueueLevel, ChunkNumber number,
                             StorageResult<std::shared_ptr<const Chunk>> chunk) {
  const auto take = [this, number](auto read) {
    storage_->read(number, std::move(read));
    if (trimmer_.has_retention()) trimmer_.trim();
  };
  chunk ? take(std::move(chunk)) : storage_->repair(number, chunk.error(), take);
}

void StreamQueue::retry_disk() {
  if (!storage_) return;
  storage_->retry();
  if (replica_) replica_->retry();
  commit();
}

}  // namespace coney
