#include "broker/queue/local/queue_calls.h"

#include <cassert>
#include <type_traits>
#include <utility>

#include "broker/queue/local/message_queue.h"
#include "broker/queue/local/queue_tap.h"

namespace coney {

std::optional<QueueCalls::MessageCall> QueueCalls::message_call(const QueueCall& call) {
  return std::visit(
      [](const auto& each) -> std::optional<MessageCall> {
        if constexpr (std::is_constructible_v<MessageCall, decltype(each)>) return each;
        return std::nullopt;
      },
      call);
}

std::optional<QueueAnswer> QueueCalls::take(NodeNumber proxy, const QueueCall& call,
                                            QueueCaller&& caller) {
  queue_.host().check_thread();
  // A restart opens a queue without replicas again, so a purge has to be real.
  const bool purges = std::holds_alternative<PurgeCall>(call);
  const bool goes_on =
      std::holds_alternative<CancelCall>(call) || (purges && !queue_.replication());
  if (queue_.is_being_deleted() && !goes_on) {
    // A deletion or a purge has nothing left to do.
    const bool deletes = std::holds_alternative<DeleteCall>(call);
    QueueAnswer gone{.status = deletes || purges ? QueueStatus::kOk : QueueStatus::kGone,
                     .delete_now = deletes};
    if (is_closing() && defers_removal(caller, gone)) return std::nullopt;
    return gone;
  }
  if (queue_.core().is_timed()) queue_.set_time();
  const std::optional<MessageCall> about_messages = message_call(call);
  if (about_messages) {
    const QueueReplication::Progress progress = queue_.replication_progress();
    WaitingCall waiting{*about_messages, {}, progress.committed + progress.uncommitted, proxy};
    if (must_wait(waiting)) {
      waiting.patient_until = queue_.host().uptime() + kPatience;
      waiting.caller = std::move(caller);
      waiting_.push_back(std::move(waiting));
      queue_.changed();
      return std::nullopt;
    }
  }
  QueueAnswer answered = std::visit([this](const auto& each) { return answer(each); }, call);
  queue_.changed();
  if (std::holds_alternative<LetGoCall>(call)) serve();
  const auto* removal = std::get_if<RemoveCall>(&call);
  const bool removes = about_messages ? is_removal(*about_messages, answered) : removal != nullptr;
  if ((removes || is_closing()) &&
      defers_removal(caller, answered, removal && removal->messages.empty()))
    return std::nullopt;
  return answered;
}

void QueueCalls::drop_from(NodeNumber proxy) {
  std::erase_if(waiting_, [proxy](const WaitingCall& each) { return each.proxy == proxy; });
}

// A message that a client takes without acks counts only where another leader could deliver it.
bool QueueCalls::is_removal(const MessageCall& call, const QueueAnswer& answer) const {
  const auto* get = std::get_if<GetCall>(&call);
  return get ? queue_.replication() && get->no_ack && answer.delivery
             : std::holds_alternative<PurgeCall>(call);
}

// Nobody hears of the end of a replicated queue before that is committed.
bool QueueCalls::is_closing() const {
  return queue_.is_being_deleted() && queue_.replication();
}

// A removal is answered once it is committed, or on disk. Otherwise a restart or the next leader
// could bring its messages back.
bool QueueCalls::defers_removal(QueueCaller& caller, QueueAnswer& answer, bool tells_failure) {
  if (queue_.replication()) {
    if (!queue_.replication()->group().leads()) return false;
    queue_.replication()->answer_when_committed(std::move(caller), std::move(answer));
    return true;
  }
  const Durability durability = queue_.host().config().durability_of(queue_.record().vhost);
  if (!queue_.logs() || durability == Durability::kNone) return false;
  // A removal succeeds even if the write fails: a purge is what makes room on a full disk.
  QueueJournal& journal = queue_.journal();
  const auto then = [=, &journal, &host = queue_.host(), id = queue_.id()](bool durable) {
    const bool fails = tells_failure && (!durable || journal.has_gap());
    host.answer(caller, id, fails ? QueueAnswer{.status = QueueStatus::kNotStored} : answer);
  };
  journal.call_when(durability, then);
  return true;
}

// A basic.get also waits for messages that are held, or paged out. A deletion waits a while for
// dead letters.
bool QueueCalls::must_wait(const WaitingCall& call) {
  if (queue_.replication() && !queue_.core().leads()) return true;
  if (call.behind > queue_.replication_progress().committed) return true;
  if (const auto* deletion = std::get_if<DeleteCall>(&call.call);
      deletion && (deletion->if_empty ? queue_.core().has_dying() : queue_.has_unsent_letters()))
    return queue_.host().uptime() < call.patient_until;
  if (!std::holds_alternative<GetCall>(call.call)) return false;
  if (queue_.core().is_held()) return true;
  queue_.cache().wake();
  if (queue_.core().choice().sorter()) {
    const bool even_paused = std::get<GetCall>(call.call).even_paused;
    if (!queue_.core().prepare_get(even_paused)) queue_.lanes().store_changes();
    if (!queue_.core().prepare_get(even_paused)) return queue_.host().uptime() < call.patient_until;
    if (queue_.core().choice().sorter()) return false;
  }
  // The first message that has not expired may be paged out. If its chunk has been read already,
  // no answer of the disk would end the wait, so the chunk is put back now.
  for (queue_.core().expire(); queue_.core().lanes().is_stalled(); queue_.core().expire()) {
    queue_.lanes().store_changes();
    if (queue_.core().lanes().is_stalled()) return true;
  }
  if (queue_.core().has_expired_head()) return queue_.host().uptime() < call.patient_until;
  // Only now is the next message known, which may lie beyond the horizon.
  return queue_.replication() && queue_.replication()->get_awaits_horizon();
}

void QueueCalls::serve() {
  while (!waiting_.empty() && !queue_.is_being_deleted()) {
    if (must_wait(waiting_.front())) return queue_.changed();  // Messages may have expired.
    WaitingCall waiting = std::move(waiting_.front());
    waiting_.erase(waiting_.begin());
    QueueAnswer answered =
        std::visit([this](const auto& each) { return answer(each); }, waiting.call);
    const bool removes = is_removal(waiting.call, answered) || is_closing();
    if (!removes || !defers_removal(waiting.caller, answered)) {
      queue_.host().answer(std::move(waiting.caller), queue_.id(), std::move(answered));
    }
    queue_.changed();
  }
}

void QueueCalls::retire() {
  for (WaitingCall& waiting : std::exchange(waiting_, {})) {
    queue_.host().answer(std::move(waiting.caller), queue_.id(), {.status = QueueStatus::kGone});
  }
}

// ---- answers ----

QueueAnswer QueueCalls::counts() const {
  return {.messages = queue_.core().ready_count(), .consumers = queue_.core().consumers().count()};
}

QueueAnswer QueueCalls::answer(const CountCall&) {
  queue_.used();
  return counts();
}

QueueAnswer QueueCalls::answer(const GetCall& call) {
  return queue_.get(call);
}

QueueAnswer QueueCalls::answer(const SubscribeCall& call) {
  if (queue_.is_being_deleted()) return {.status = QueueStatus::kGone};
  ConsumerOptions options = call.options;
  // Quorum queues know no exclusive consumers, and a single active consumer rules them out.
  if (queue_.core().settings().type == QueueType::kQuorum) options.exclusive = false;
  if (queue_.core().consumers().has_exclusive() || queue_.core().settings().is_of_exchange() ||
      (options.exclusive && (queue_.core().consumers().count() != 0 ||
                             queue_.core().settings().single_active_consumer))) {
    return {.status = QueueStatus::kExclusiveUse};
  }
  queue_.core().subscribe(call.key, options, call.link);
  if (options.has_link_credit) queue_.add_link_consumer(call.key);
  return counts();
}

QueueAnswer QueueCalls::answer(const CancelCall& call) {
  QueueAnswer answer = counts();
  if (!queue_.core().cancel(call.key, call.held)) return answer;
  queue_.used();
  answer.consumers = queue_.core().consumers().count();
  // A leader that does not serve may not know all consumers, so the proxy has to ask again.
  const bool decides = !queue_.replication() || queue_.core().leads();
  if (queue_.record().auto_delete && answer.consumers == 0 && !queue_.is_being_deleted() &&
      decides) {
    queue_.begin_deletion();
    answer.delete_now = true;
  }
  return answer;
}

QueueAnswer QueueCalls::answer(const PurgeCall&) {
  if (queue_.host().tap()) tap_purged(queue_);
  return {.messages = queue_.core().purge()};
}

QueueAnswer QueueCalls::answer(const DeleteCall& call) {
  QueueAnswer answer = counts();
  answer.messages += queue_.core().choice().waiting_count();
  if (call.if_empty && (queue_.core().length() != 0 || queue_.has_unsent_letters())) {
    answer.status = QueueStatus::kNotEmpty;
  } else if (call.if_unused && answer.consumers != 0) {
    answer.status = QueueStatus::kInUse;
  } else {
    answer.delete_now = true;
    if (call.has_condition()) queue_.close();
  }
  return answer;
}

QueueAnswer QueueCalls::answer(const PauseCall& call) {
  queue_.core().pause(call.paused);
  return counts();
}

// A removed message leaves this replica at once. If the replica loses the lead before it has logged
// that, it gets the call again and must still tell the other replicas.
void QueueCalls::log_earlier_removals(const RemoveCall& call) {
  assert(queue_.replication() && queue_.replication()->group().leads());
  QueueStorage* const storage = queue_.lanes().find_storage(call.level);
  if (!storage) return;
  MessageLane& lane = queue_.core().lanes().at(call.level);
  for (const ReadyMessage& message : call.messages) {
    const QueuePosition place = message.position;
    if (place < lane.end() && !lane.find(place) && !storage->is_paged_out(place))
      queue_.replication()->group().log(SettleOperation{at_level(call.level, place), 1});
  }
}

QueueAnswer QueueCalls::answer(const RemoveCall& call) {
  if (queue_.replication() && queue_.replication()->group().leads()) log_earlier_removals(call);
  if (queue_.host().tap()) tap_removed(queue_, call);
  std::uint64_t removed = queue_.core().remove(call.level, call.messages);
  if (QueueStorage* storage = queue_.lanes().find_storage(call.level))
    removed += storage->remove(call.messages);
  return {.messages = removed};
}

QueueAnswer QueueCalls::answer(const HoldCall&) {
  if (queue_.holds().has_call()) return {.status = QueueStatus::kInUse};
  return {.messages = queue_.holds().begin_call(queue_.core(), queue_.host())};
}

// A caller whose hold has expired must not end another caller's hold.
QueueAnswer QueueCalls::answer(const LetGoCall& call) {
  if (queue_.holds().is_current(call.hold)) queue_.holds().end_call(queue_.core());
  return counts();
}

QueueAnswer QueueCalls::answer(const StatusCall&) {
  QueueAnswer answer = counts();
  answer.wants_more = queue_.core().wants_more();
  if (queue_.replication()) answer.group = queue_.replication()->status();
  return answer;
}

QueueAnswer QueueCalls::answer(const TransferCall& call) {
  const bool begins = queue_.replication() && queue_.replication()->hand_over(call.to);
  return {.status = begins ? QueueStatus::kOk : QueueStatus::kInUse};
}

}  // namespace coney
