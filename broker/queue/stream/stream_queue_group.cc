#include <algorithm>

#include "broker/base/log/log.h"
#include "broker/model/message/stored_message.h"
#include "broker/queue/replicated/slice_operations.h"
#include "broker/queue/stream/stream_queue.h"
#include "broker/queue/wire/call_coding.h"

// A replicated stream: it applies committed entries, and serves the proxies while it leads.

namespace coney {

void StreamQueue::bootstrap() {
  if (replica_) replica_->start();
}

void StreamQueue::join_group(ReplicaPlacement place) {
  replicated_ = true;
  GroupedQueue& grouped = *this;
  LeaderQueue& leader = *this;
  CopiedQueue& copied = *this;
  replica_ = std::make_unique<Replica>(*this, grouped, leader, copied, std::move(place));
}

// Writes in progress must finish first. Publishers are paused, or there would always be new writes.
bool StreamQueue::may_be_replicated() {
  if (state() == QueueState::kRecovering) return false;
  if (storage_->is_settled()) return true;
  set_state(QueueState::kConverting);
  return false;
}

// The mail that has waited for the stream waits on for its proxy.
ReplicaQueue StreamQueue::take_over(std::unique_ptr<StreamQueue> stream, ReplicaPlacement place) {
  QueueClients clients{stream->core_.subscriptions(), {}};
  stream->follow();
  stream->set_state(QueueState::kServing);
  stream->join_group(std::move(place));
  Replica& replica = *stream->replica_;
  stream->storage_->join(replica);
  replica.start();
  return {std::move(stream), &replica, std::move(clients)};
}

void StreamQueue::end_turn() {
  core_.use_grants();
  end_turn_begins();
  if (!replica_) return serve_readers();
  replica_->tell_commits_at_once(readers_ != 0);
  replica_->end_turn();
  if (core_.committed() != core_.end()) commit();
  core_.use_grants();  // The group may have postponed them until now.
  serve_readers();
}

QueueAnswer StreamQueue::answer(const StatusCall&) {
  QueueAnswer answer = counts();
  if (replica_) answer.group = replica_->status();
  return answer;
}

QueueAnswer StreamQueue::answer(const TransferCall& call) {
  const bool begins = replica_ && replica_->hand_over(call.to);
  return {.status = begins ? QueueStatus::kOk : QueueStatus::kInUse};
}

// ---- committed entries ----

// A publish that is applied again is ignored, because the stream already has its message.
void StreamQueue::apply(const QueueOperation& operation) {
  if (const auto* tracked = std::get_if<TrackOperation>(&operation)) return track(*tracked);
  const auto* publish = std::get_if<PublishOperation>(&operation);
  if (!publish || publish->position < core_.end()) return;
  MessageRef message = StoredMessage::decode(publish->stored(), true);
  if (!message) return replica_->stop_at(publish->position, publish->stored());
  if (StreamRun::of(*message)) replica_->deliver_in_full();
  core_.place({publish->position, publish->facts.time, std::move(message), publish->facts.further});
  storage_->placed();
}

std::string StreamQueue::snapshot() const {
  StateOperation state{core_.end(), {}};
  if (core_.begin() != core_.end()) state.live.push_back({core_.begin(), core_.end() - 1});
  OperationWriter operations;
  operations.add(state);
  core_.tracking().write(operations);
  operations.add(RetentionOperation{core_.begin()});
  return std::string(*operations.take());
}

// The stream has the messages already; see MessageReplica::restore(). At a start the snapshot has
// no state, and the tracking has come from the log.
void StreamQueue::restore(std::string_view snapshot) {
  OperationReader reader(snapshot);
  while (const QueueOperation* operation = reader.next()) {
    if (std::holds_alternative<StateOperation>(*operation)) core_.tracking() = {};
    if (const auto* tracked = std::get_if<TrackOperation>(operation)) track(*tracked);
  }
}

// Lets a restart tell the files that retention has deleted from files that were lost.
void StreamQueue::log_retention() {
  OperationWriter operations;
  operations.add(RetentionOperation{core_.begin()});
  replica_->keep(operations.take());
}

// ---- leadership ----

// As a follower, the replica may have kept messages that are too old.
void StreamQueue::lead() {
  if (!limits_.max_age) return;
  wakes_at_ = host_.uptime();
  host_.wake_queue_at_uptime(id(), wakes_at_);
}

StreamQueue::Judgement StreamQueue::judge(const PublishRequest& publish) {
  count_publish();
  const std::uint64_t now = StreamCore::time_after(core_.last_time(), host_.wall_time());
  last_time_ = StreamCore::time_after(last_time_, now);
  const Judgement judgement{.facts = {.time = last_time_}};
  const auto run = StreamRun::of(*publish.message);
  return run ? judge_run(publish.message, *run, judgement) : judgement;
}

// The proxies subscribe their consumers again at the next leader.
void StreamQueue::follow() {
  for (const ConsumerKey& key : core_.consumers()) end_subscription(key);
  consumers_.clear();
  publishing_ids_.forget();
}

void StreamQueue::attach(const ProxyId& proxy, const AttachRequest& request) {
  detach(proxy);
  for (const Payload& consumer : request.consumers) {
    auto decoded = decode_call(*consumer);
    auto* call = decoded ? std::get_if<QueueCall>(&*decoded) : nullptr;
    auto* wanted = call ? std::get_if<SubscribeCall>(call) : nullptr;
    if (!wanted) continue;
    consumers_.add(proxy.node, *wanted);
    if (answer(*wanted).status != QueueStatus::kOk)
      replica_->send(proxy, CancelNotice{wanted->key.number});
    core_.resume(wanted->key);
  }
}

void StreamQueue::detach(const ProxyId& proxy) {
  for (const ConsumerKey& key : core_.consumers()) {
    if (LeaderConsumers::node_of(key) == proxy.node) end_subscription(key);
  }
  consumers_.remove_all(proxy.node);
  touched();
}

void StreamQueue::call(const ProxyId& proxy, const CallRequest& request) {
  auto decoded = decode_call(*request.call);
  if (!decoded) return;
  const auto then = [this, proxy, number = request.number](Payload answer) {
    replica_->send(proxy, CallAnswer{number, std::move(answer)});
    host_.end_turn_later(id_);
  };
  if (const auto* wanted = std::get_if<BrowseCall>(&*decoded)) {
    return browse(*wanted, lifetime_.guard([then](BrowseSlice slice) {
      then(encode_slice(std::move(slice)));
    }));
  }
  QueueCall& call = std::get<QueueCall>(*decoded);
  auto* subscribe = std::get_if<SubscribeCall>(&call);
  if (subscribe) consumers_.add(proxy.node, *subscribe);
  if (auto* cancel = std::get_if<CancelCall>(&call)) {
    cancel->key = LeaderConsumers::key_of(proxy.node, cancel->key.number);
    consumers_.remove(cancel->key);
  }
  const auto answer_later = [then](const QueueAnswer& given) { then(encode_answer(given)); };
  if (const auto given = this->call(call, {.then = answer_later})) answer_later(*given);
  if (subscribe) core_.resume(subscribe->key);
}

void StreamQueue::credit(const ProxyId& proxy, const CreditRequest& request) {
  const ConsumerKey key = LeaderConsumers::key_of(proxy.node, request.consumer);
  if (request.grant) grant(key, *request.grant);
  credit(key, request.settled);
  if (consumers_.credit(key, request.bytes)) core_.resume(key);
}

void StreamQueue::deliver_to_proxy(const ConsumerKey& key, const ConsumerOptions& consumer,
                                   QueuePosition offset, const MessageRef& message) {
  consumer.gate->window->mailed(static_cast<std::int64_t>(message->size()));
  counters_.deliveries.delivered(consumer.no_ack, false);
  replica_->deliver(LeaderConsumers::node_of(key), DeliveryNotice{.position = offset,
                                                                  .redelivered = false,
                                                                  .message = message,
                                                                  .consumer = key.number,
                                                                  .kept = false,
                                                                  .counts = {}});
  host_.end_turn_later(id_);
}

// ---- copying to replicas that are far behind ----

// All replicas have the same messages at the same offsets, so the local messages stay, unless the
// leader's retention has deleted the messages that follow them. An empty snapshot discards all
// messages, because there may be gaps between them.
void StreamQueue::begin_copy(std::string_view snapshot) {
  QueuePosition begin = 0;
  OperationReader reader(snapshot);
  const QueueOperation* operation = reader.next();
  if (const auto* state = operation ? std::get_if<StateOperation>(operation) : nullptr) {
    begin = state->live.empty() ? state->next : state->live.front().first;
    if (begin <= core_.end()) return;
  }
  core_.tracking() = {};
  forget_ages();
  storage_->clear(begin);
}

void StreamQueue::copy(const Payload& messages) {
  OperationReader reader(*messages);
  while (const QueueOperation* operation = reader.next()) {
    apply(*operation);
    if (replica_->has_stopped()) break;
  }
  commit();
}

void StreamQueue::end_copy() {
  if (core_.count() == 0) return;
  log::info(log::Category::kQueue,
            "stream '{}' in vhost '{}': this replica has the messages up to offset {}",
            record_->name, record_->vhost, core_.end() - 1);
}

void StreamQueue::read_copy(const CopyRequest& request, CopyThen then) {
  const QueuePosition from = request.from;
  const auto chunk = core_.chunk_at_or_behind(from);
  const auto read = [this, chunk, copy = request.copy,
                     then = std::move(then)](const BrowseSlice& slice) {
    if (slice.gone) return;
    // When the replica asks again, the chunk has been repaired or given up.
    if (slice.failed && !chunk->lost) return storage_->rewrite(chunk->number);
    CopyPart part{.copy = copy, .messages = {}, .is_last = !slice.next};
    if (slice.next) part.next = slice.next->position;
    OperationWriter messages = operations_of(slice);
    if (!messages.empty()) part.messages = messages.take();
    then(part);
  };
  browse_stored({.from = MessagePlace{0, from}}, lifetime_.guard(read));
}

// Without the commit, the slice would lack the messages that were applied in this turn.
void StreamQueue::read_slice(const BrowseCall& call, BrowseThen then) {
  commit();
  browse_stored(call, then);
}

}  // namespace coney
