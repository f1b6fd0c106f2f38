#include "broker/queue/local/message_queue.h"

#include <algorithm>

#include "broker/model/arguments/queue_traits.h"
#include "broker/queue/core/message_sorter.h"
#include "broker/queue/local/queue_browser.h"
#include "broker/queue/local/queue_measurement.h"
#include "broker/queue/local/queue_tap.h"
#include "broker/topology/exchange_queues.h"

namespace coney {

constexpr std::uint64_t kBetweenTries = 20;  // Milliseconds.

MessageQueue::MessageQueue(QueueHost& host, QueueJournal& journal, QueueId id,
                           std::shared_ptr<const QueueRecord> record, QueueSettingsPtr settings,
                           StoredQueueId stored_id)
    : Queue(host, journal, id, std::move(record), stored_id), core_(*this, std::move(settings)) {
  if (core_.settings().relays()) relay_ = std::make_unique<MessageRelay>(*this);
  duplicates_ = make_duplicate_filter();
  if (const amqp::Value* ttl = record_->arguments.find("x-message-ttl"))
    core_.set_declared_ttl(ttl->as_integer());
  last_used_ = host_.uptime();
  arm_timer();
}

void MessageQueue::change_settings(QueueSettingsPtr settings) {
  if (is_being_deleted_ && !replication_) return;
  set_time();
  for (auto& lane : lanes_.storages()) lane.storage->take_settings(*settings);
  core_.change_settings(std::move(settings));
  if (core_.is_timed()) cache_.wake();
  used();
  changed();
}

PublishOutcome MessageQueue::publish(MessageRef message, const PublishId& id, BodyId body,
                                     const MessageFacts& facts) {
  host_.check_thread();
  assert(!replication_);
  if (closing_ && id.sequence != 0) [[unlikely]]
    return closing_->hold(id);
  if (relay_) [[unlikely]]
    return relay_->publish(*message, id, facts.is_transferred);
  if (core_.is_timed() || core_.has_ttl(*message)) [[unlikely]]
    set_time();
  if (core_.refuses(message->body().size()) ||
      (facts.is_transferred && core_.would_drop_for(message->body().size()))) [[unlikely]] {
    if (host_.tap()) tap_refused(*this, message);
    if (!facts.is_transferred) core_.refuse(std::move(message));
    changed();
    return PublishOutcome::kRefused;
  }
  if (duplicates_ && is_duplicate(*message, core_.level_for(*message)) && !facts.is_transferred)
      [[unlikely]] {
    if (host_.tap()) tap_duplicate(*this, message);
    return confirm_behind_log(id);
  }
  if (!logs() || !keeps(*message)) {
    note_arrival(core_.publish(std::move(message), false, facts));
    changed();
    return PublishOutcome::kTaken;
  }
  QueueStorage& storage = lanes_.storage_of(core_.level_for(*message));
  const QueuePosition position = core_.publish(message, true, facts);
  note_arrival(position);
  // What has left at once, to a no-ack consumer or because it may not stay, needs no log.
  const bool stays = storage.published(place_of(position), message, body);
  changed();
  if (!stays || id.sequence == 0 || storage.durability() == Durability::kNone)
    return PublishOutcome::kTaken;
  journal_.confirm_when(storage.durability(), {id});
  return PublishOutcome::kLater;
}

// Also of a duplicate: the first of them may not be on disk yet.
PublishOutcome MessageQueue::confirm_behind_log(const PublishId& id) {
  touched();  // The publish is counted, even if nothing else has changed.
  const Durability durability = host_.config().durability_of(record_->vhost);
  if (!logs() || id.sequence == 0 || durability == Durability::kNone) return PublishOutcome::kTaken;
  journal_.confirm_when(durability, {id});
  return PublishOutcome::kLater;
}

// A quorum queue keeps everything, whatever delivery mode it was published with.
bool MessageQueue::keeps(const Message& message) const {
  return message.persistent() || core_.settings().type == QueueType::kQuorum;
}

void MessageQueue::settle(QueuePosition first, std::uint64_t count, Settlement settlement,
                          bool more) {
  host_.check_thread();
  if (core_.is_timed()) set_time();
  if (core_.delays_retries()) core_.set_steady_time(host_.uptime());
  if (host_.tap()) [[unlikely]]
    tap_settled(*this, first, count, settlement);
  switch (settlement) {
    case Settlement::kAcknowledge:
      counters_.deliveries.ack += count;
      core_.acknowledge(first, count);
      break;
    case Settlement::kReject:
      core_.reject(first, count, Return::kFailed);
      break;
    case Settlement::kDiscard:
      core_.reject(first, count, Return::kUnseen);
      break;
    case Settlement::kRequeue:
      requeue(first, count, Return::kFailed, more);
      break;
    case Settlement::kGiveBack:
      requeue(first, count, Return::kGivenBack, more);
      break;
    case Settlement::kReturnUnseen:
      core_.return_unseen(first, count, more);
      break;
  }
  changed();
}

void MessageQueue::requeue(QueuePosition first, std::uint64_t count, Return how, bool more) {
  // As in RabbitMQ, what the last consumer of an auto-delete queue held never becomes a dead
  // letter.
  if (is_being_deleted_ && core_.consumers().count() == 0) return;
  core_.requeue(first, count, how, more);
  if (QueueStorage* storage = lanes_.find_storage(level_of(first))) {
    storage->returned(place_of(first), count);
  }
}

void MessageQueue::node_lost(NodeNumber node) {
  std::vector<QueuePosition> lost;
  core_.lanes().for_each([&](QueueLevel level, MessageLane& lane) {
    for (auto at = lane.next_resident(0); at < lane.end(); at = lane.next_resident(at + 1)) {
      const MessageLane::Entry& entry = *lane.find(at);
      if (entry.state() != MessageLane::State::kUnacked) continue;
      const ConsumerKey* holder = core_.holder(entry);
      if (holder && node_of(holder->connection.shard) == node) lost.push_back(at_level(level, at));
    }
  });
  for (std::size_t n = 0; n != lost.size(); ++n) {
    settle(lost[n], 1, Settlement::kRequeue, n + 1 != lost.size());
  }
}

void MessageQueue::resume(const ConsumerKey& consumer) {
  host_.check_thread();
  if (core_.is_timed()) set_time();
  core_.resume(consumer);
  changed();
}

// ---- time ----

void MessageQueue::set_time() {
  core_.set_time(host_.wall_time());
}

std::uint64_t MessageQueue::least_age(std::optional<ArrivalTimes::Span> arrival) {
  return age_of(arrival, host_.uptime()).least;
}

std::uint64_t MessageQueue::uptime_at(std::uint64_t wall_time) const {
  return host_.uptime() + wall_time - std::min(wall_time, host_.wall_time());
}

void MessageQueue::on_time() {
  if (replication_) replication_->on_time();
  const std::uint64_t uptime = host_.uptime();
  if (replication_) {
    // The heartbeats of an idle group must not keep its queue warm, or cause statistics.
    constexpr std::uint64_t kTolerance = 1000;  // Milliseconds.
    const bool is_set_back =
        wakes_at_ != UINT64_MAX &&
        uptime_at(wakes_at_) > std::exchange(wakes_about_, uptime_at(wakes_at_)) + kTolerance;
    const bool is_due = is_set_back || host_.wall_time() >= wakes_at_ || uptime >= wakes_at_uptime_;
    if (!is_due && !core_.leads() && replication_->is_quiescent()) return;
    is_due_ |= is_due;
    if (is_due) host_.end_turn_later(id_);
  }
  if (host_.wall_time() >= wakes_at_) wakes_at_ = UINT64_MAX;
  if (uptime >= wakes_at_uptime_) wakes_at_uptime_ = UINT64_MAX;
  if (closing_) closing_->on_time();
  if (is_being_deleted_ || !serves()) return;
  set_time();
  core_.set_steady_time(uptime);
  if (holds_.has_call() && uptime >= holds_.call_ends_at()) let_go();
  const bool had_deferred = core_.defers_deaths();
  core_.resume_deaths();
  core_.expire();
  core_.follow_rules();
  if (!core_.leads()) return changed();
  // Deleting the queue would lose the dead letters that wait for their target.
  if (had_deferred || core_.defers_deaths() || has_unsent_letters()) used();
  calls_.serve();
  if (relay_) relay_->pass_on_due();
  if (!has_expired()) return changed();
  begin_deletion();
  if (!closing_) host_.delete_queue(id_, reason_for_end());
}

void MessageQueue::used() {
  if (core_.settings().expires) last_used_ = host_.uptime();
}

bool MessageQueue::is_unused() const {
  return core_.settings().expires && core_.consumers().count() == 0;
}

bool MessageQueue::has_expired() const {
  return is_unused() && host_.uptime() >= last_used_ + expiry();
}

std::uint64_t MessageQueue::expiry() const {
  using namespace std::chrono_literals;
  const std::int64_t expires = *core_.settings().expires;
  const amqp::Value* own =
      traits_of(*record_).is_of_session ? record_->arguments.find("x-expires") : nullptr;
  const bool awaits_nodes =
      own && own->as_integer() == expires && host_.catalog().nodes().size() > 1;
  return static_cast<std::uint64_t>(
      expires + (awaits_nodes ? (host_.config().cluster.net_ticktime + 15s) / 1ms : 0));
}

void MessageQueue::arm_timer() {
  if (!core_.is_timed() && !core_.settings().expires && !lanes_.find_dead_letters() &&
      !core_.is_held() && !core_.defers_deaths() && !core_.has_dying()) [[likely]]
    return;
  if (is_being_deleted_) return;
  std::uint64_t next = (relay_ ? relay_->next_due() : core_.next_expiry()).value_or(UINT64_MAX);
  if (core_.leads()) next = std::min({next, cache_.due_at(), core_.choice().next_delivery_time()});
  if (next < wakes_at_) {
    wakes_at_ = next;
    wakes_about_ = uptime_at(next);
    host_.wake_queue_at(id_, next);
  }
  arm_uptime_timer();
}

// Only the leader expires the queue and sends dead letters. Another replica must not ask to be
// woken for these, because it would let the time pass and ask again at once.
std::uint64_t MessageQueue::next_uptime_event() {
  std::uint64_t next = core_.next_retry().value_or(UINT64_MAX);
  if (holds_.has_call()) next = std::min(next, holds_.call_ends_at());
  if (!core_.leads()) return next;
  next = std::min({next, cache_.due_at_uptime(), core_.choice().wakes_at()});
  if (core_.defers_deaths()) next = std::min(next, next_try_of_deaths());
  if (calls_.has_waiting() && (has_unsent_letters() || core_.choice().sorter()))
    next = std::min(next, host_.uptime() + kBetweenTries);
  if (is_unused()) next = std::min(next, last_used_ + expiry());
  const DeadLetterPublisher* letters = lanes_.find_dead_letters();
  if (letters) next = std::min(next, letters->next_retry().value_or(UINT64_MAX));
  return next;
}

void MessageQueue::arm_uptime_timer() {
  const std::uint64_t next = next_uptime_event();
  if (next >= wakes_at_uptime_) return;
  wakes_at_uptime_ = next;
  host_.wake_queue_at_uptime(id_, next);
}

// ---- dead letters ----

void MessageQueue::dies(QueuePosition position, const MessageRef& message, DeathReason reason) {
  if (host_.tap()) [[unlikely]]
    tap_death(*this, position, message, reason);
}

void MessageQueue::dead_letter(DeadLetter letter) {
  const std::size_t type = core_.settings().type == QueueType::kQuorum ? 1 : 0;
  const auto reason = static_cast<std::size_t>(letter.reason);
  ++host_.counters().dead_lettered[type][reason];
  ++counters_.dead_letters[reason];
  if (annotations_)
    letter.message = annotations_->applied_to(letter.position, std::move(letter.message));
  lanes_.dead_letters().take(std::move(letter));
}

// Dead letters that cannot be sent yet are written to disk again only if they are in the way: of
// clients that want the messages behind them, or of a length limit.
bool MessageQueue::sets_letters_aside() const {
  const QueueSettings& settings = core_.settings();
  if (core_.has_dying()) return settings.dead_letters_must_arrive();  // They are on disk already.
  const bool are_in_way = core_.consumers().count() != 0 || calls_.has_waiting() ||
                          settings.max_length || settings.max_length_bytes;
  return settings.dead_letters_must_arrive() || (are_in_way && lanes_.may_keep_letters());
}

bool MessageQueue::has_room_for_dead_letter() {
  const DeadLetterPublisher& letters = lanes_.dead_letters();
  if (!core_.settings().dead_letters_must_arrive() && letters.has_room_to_send(journal_))
    return true;
  return sets_letters_aside() && letters.has_room_to_keep(journal_);
}

// At-least-once dead letters do not count, because they may wait for ever.
bool MessageQueue::has_unsent_letters() {
  if (core_.has_dying()) return true;
  const PendingLetters* letters = lanes_.pending_letters();
  return letters && letters->has_unsent() && !core_.settings().dead_letters_must_arrive();
}

// Answers and commits lead to changed(), but the end of the disk's congestion does not.
std::uint64_t MessageQueue::next_try_of_deaths() {
  if (core_.has_room_for_deaths()) return host_.uptime();
  return sets_letters_aside() || calls_.has_waiting() ? host_.uptime() + kBetweenTries : UINT64_MAX;
}

void MessageQueue::dead_letter_arrived(QueuePosition position, QueueId by, bool accepted) {
  if (!lanes_.find_dead_letters()) return;
  lanes_.dead_letters().arrived(core_, position, by, accepted, host_.uptime());
  changed();
}

void MessageQueue::retry_dead_letters() {
  if (!lanes_.find_dead_letters() || is_being_deleted_ || !serves()) return;
  lanes_.dead_letters().try_again();
  changed();
}

void MessageQueue::compact() {
  // Whoever was to have the queue deleted may have failed, or have died before that.
  if (is_being_deleted_ && !closing_) host_.delete_queue(id_, reason_for_end());
  core_.lanes().compact();
  for (auto& lane : lanes_.storages()) lane.storage->compact();
  cache_.offer_rest();
  if (core_.settings().is_of_exchange()) delete_if_forgotten();
  if (annotations_) {
    annotations_->table().sweep(4096);
    annotations_->follow_clock();
  }
  if (PendingLetters* letters = lanes_.pending_letters()) letters->lane().compact();
}

// ---- the queue of an exchange ----

const Exchange* MessageQueue::own_exchange() {
  const Vhost* vhost = host_.catalog().find_vhost(record_->vhost);
  return vhost ? vhost->find_exchange(exchange_of_queue(core_.settings().purpose, record_->name))
               : nullptr;
}

// The queue outlives its exchange for a while, because a deleted exchange is often declared again.
void MessageQueue::delete_if_forgotten() {
  constexpr std::uint64_t kUntilForgotten = 60'000;  // Milliseconds.
  const Exchange* exchange = own_exchange();
  const bool has_messages = relay_ && core_.ready_count() + core_.unacked_count() != 0;
  const bool decides =
      replication_ ? replication_->group().leads() && replication_progress().uncommitted == 0
                   : serves();
  const QueuePurpose purpose = core_.settings().purpose;
  if (!decides || has_messages || purpose == QueuePurpose::kState ||
      (exchange && exchange->has_queue_for(purpose)))
    last_used_ = host_.uptime();
  if (is_being_deleted_ || host_.uptime() <= last_used_ + kUntilForgotten) return;
  close();
}

// ---- deletion ----

void MessageQueue::begin_deletion() {
  assert(!is_being_deleted_);
  if (replication_) return close();
  is_being_deleted_ = true;
}

// A message for a relay shows that its exchange has returned, so it must not count as unroutable.
void MessageQueue::close() {
  assert(!is_being_deleted_);
  is_being_deleted_ = true;
  closing_ = std::make_unique<QueueClosing>(*this, reason_for_end(), !relay_);
  replication_ ? replication_->close() : closing_->committed();
}

std::string_view MessageQueue::reason_for_end() const {
  if (core_.settings().is_of_exchange()) return deletion_reason::kUnneeded;
  return has_expired() ? deletion_reason::kExpired : std::string_view();
}

void MessageQueue::end_closing() {
  if (const auto closing = std::move(closing_)) closing->deleted();
}

// ---- replication ----

bool MessageQueue::may_be_replicated() {
  if (is_being_deleted_ || (relay_ && core_.unacked_count() != 0)) return false;
  const PendingLetters* letters = lanes_.pending_letters();
  if (letters && letters->count() != 0 && core_.settings().type != QueueType::kQuorum) return false;
  const auto is_open = [](const QueueLanes::LaneStorage& lane) {
    return lane.storage->has_open_transactions();
  };
  return serves() && !core_.is_held() && !core_.keeps_dead() && !calls_.has_waiting() &&
         std::ranges::none_of(lanes_.storages(), is_open);
}

void MessageQueue::join(std::unique_ptr<QueueReplication> replication) {
  assert(!replication_);
  replicated_ = true;
  replication_ = std::move(replication);
  lanes_.join(*replication_);
  links_.reset();
}

QueueReplication::Progress MessageQueue::replication_progress() const {
  return replication_ ? replication_->progress() : QueueReplication::Progress{};
}

ConsumerKey MessageQueue::client_of(const ConsumerKey& consumer) const {
  return replication_ ? replication_->client_of(consumer) : consumer;
}

bool MessageQueue::is_idle() {
  constexpr std::uint64_t kNear = 5000;  // Milliseconds.
  is_due_ = is_due_ && !core_.leads();
  const bool waits_for_time = is_due_ ||
                              (wakes_at_ != UINT64_MAX && wakes_at_ < host_.wall_time() + kNear) ||
                              wakes_at_uptime_ < host_.uptime() + kNear;
  const PendingLetters* letters = lanes_.pending_letters();
  if (is_being_deleted_ || (links_ && links_->has_questions())) return false;
  if (core_.choice().displaced_count() != 0) return false;
  if (core_.choice().sorter() && core_.wants_next() && core_.choice().has_more()) return false;
  return !waits_for_time && !calls_.has_waiting() && !core_.has_dying() &&
         (cache_.rests() || !core_.lanes().is_stalled()) && !core_.defers_deaths() &&
         !(relay_ && core_.ready_count() + core_.unacked_count() != 0) &&
         (!letters || letters->count() == 0);
}

void MessageQueue::stop_leading() {
  core_.lead(false);
  for (auto& lane : lanes_.storages()) lane.storage->stop_leading();
  core_.start_over();
  cache_.wake();
  cache_.warm();
  holds_.forget_unstored(core_);
  core_.pause(false);  // This replica would not hear that the next leader was told to resume.
  if (lanes_.find_dead_letters()) lanes_.dead_letters().start_over();
  is_being_deleted_ = false;  // The next leader learns of the decision from the log, if at all.
  closing_.reset();
  calls_.drop_all();
  links_.reset();
  if (relay_) relay_->start_over();
}

// ---- the disk ----

void MessageQueue::changed() {
  touched();
  cache_.changed();
  lanes_.store_changes();
  if (lanes_.find_dead_letters() || replication_ || links_) [[unlikely]]
    tell_of_changes();
  arm_timer();
}

void MessageQueue::tell_of_changes() {
  if (lanes_.find_dead_letters())
    core_.leads() ? lanes_.send_dead_letters() : lanes_.store_letters();
  if (replication_) replication_->changed();
  if (links_) links_->changed();
}

void MessageQueue::visit_tenants(const std::function<void(DiskTenant&)>& visit) {
  for (auto& lane : lanes_.storages()) visit(*lane.storage);
  if (replication_) visit(replication_->tenant());
  if (annotations_) visit(*annotations_);
}

void MessageQueue::transaction_ended(TxId id) {
  for (auto& lane : lanes_.storages()) lane.storage->transaction_ended(id);
}

void MessageQueue::bootstrap() {
  if (replication_) replication_->bootstrap();
}

void MessageQueue::restore(std::vector<RecoveredLane>& lanes, std::optional<GroupStart> group) {
  set_time();
  core_.choice().start_without_credit();
  lanes_.restore(lanes);
  restore_annotations(lanes);
  if (core_.choice().sorter()) {  // It has begun before all lanes were there.
    core_.choice().start_over();
    core_.follow_rules();
  }
  core_.expire();
  used();
  changed();
  replication_ ? replication_->restart(std::move(group)) : begin_to_serve();
}

void MessageQueue::chunk_written(QueueLevel level, ChunkNumber number,
                                 StorageResult<ChunkRef> place) {
  lanes_.find_storage(level)->written(number, std::move(place));
}

void MessageQueue::chunk_read(QueueLevel level, ChunkNumber number,
                              StorageResult<std::shared_ptr<const Chunk>> chunk) {
  const auto take = [this, level, number](auto read) {
    set_time();  // The chunk may bring the first messages that expire.
    lanes_.find_storage(level)->read(number, std::move(read));
    changed();
    calls_.serve();
  };
  if (chunk) return take(std::move(chunk));
  lanes_.find_storage(level)->repair(number, chunk.error(), take);
}

void MessageQueue::retry_disk() {
  for (auto& lane : lanes_.storages()) lane.storage->retry();
  if (replication_) replication_->retry_disk();
  changed();
}

bool MessageQueue::admit(const ConsumerOptions& consumer) {
  return admits(consumer);
}

void MessageQueue::deliver(const ConsumerKey& key, const ConsumerOptions& consumer,
                           QueuePosition position, const MessageFacts& facts, MessageRef message) {
  sampler_.delivered(position, 1, host_);
  if (annotations_) [[unlikely]]
    message = annotations_->applied_to(position, std::move(message));
  if (replication_) return replication_->deliver(key, consumer, position, facts, message);
  DeliverMail mail;
  mail.consumer = key;
  mail.position = position;
  mail.redelivered = facts.redelivered;
  mail.counts = core_.counts_for(consumer, facts.counts);
  mail.messages.add(std::move(message));
  send(std::move(mail), consumer);
}

std::optional<QueueAnswer> MessageQueue::call(const QueueCall& call, QueueCaller&& caller) {
  return calls_.take(NodeNumber{}, call, std::move(caller));
}

void MessageQueue::browse(const BrowseCall& call, BrowseThen then) {
  if (is_being_deleted_) return then({.gone = true});
  if (annotations_) then = annotations_->applied_before(std::move(then));
  QueueBrowser(*this, call, QueueBrowser::Purpose::kOperator).browse(then);
}

void MessageQueue::measure(QueueGauges& gauges) {
  measure_queue(*this, gauges);
}

QueueAnswer MessageQueue::get(const GetCall& call) {
  used();
  QueueAnswer answer;
  answer.delivery = core_.get(call.no_ack, call.even_paused);
  if (!answer.delivery) {
    ++counters_.deliveries.get_empty;
    return answer;
  }
  sampler_.delivered(answer.delivery->position, 1, host_);
  if (annotations_) {
    MessageRef& message = answer.delivery->message;
    message = annotations_->applied_to(answer.delivery->position, std::move(message));
  }
  if (replication_ && replication_->was_seen(answer.delivery->position)) {
    answer.delivery->facts.redelivered = true;
  }
  counters_.deliveries.got(call.no_ack, answer.delivery->facts.redelivered);
  if (!core_.shows_counts()) answer.delivery->facts.counts = {};
  return answer;
}

void MessageQueue::let_go() {
  holds_.end_call(core_);
  changed();
  calls_.serve();
}

void MessageQueue::dismiss_clients() {
  assert(!replication_);
  is_being_deleted_ = true;
  const std::vector<ConsumerKey> consumers = core_.consumers().keys();
  core_.pause(true);
  for (const ConsumerKey& consumer : consumers) core_.cancel(consumer);
  cancel(consumers);
  calls_.retire();
  end_closing();
}

void MessageQueue::retire() {
  core_.choice().withdraw_announcements();
  if (!replication_) cancel(core_.consumers().keys());
  calls_.retire();
  end_closing();
  if (replication_) replication_->retire();
  for (auto& lane : lanes_.storages()) lane.storage->deleted();
}

}  // namespace coney
