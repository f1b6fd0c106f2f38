#include "broker/shard/waiting_mail.h"

#include <cassert>

#include "broker/shard/shard.h"
#include "broker/topology/definitions/secret_parameters.h"

namespace coney {
namespace {

constexpr std::chrono::seconds kLongestToCome{15};

// Milliseconds for which the mail's sender waits for a replicated queue; nullopt: without a limit.
std::optional<std::uint64_t> patience_of(const Mail& mail, Shard::Clock::time_point now) {
  if (std::holds_alternative<BrowseMail>(mail)) return kBrowsePatience;
  const auto* call = std::get_if<QueueCallMail>(&mail);
  if (!call || call->caller.is_nobody()) return std::nullopt;
  return call->caller.rest_of(coney::patience_of(call->call), now);
}

}  // namespace

void WaitingMail::hold(QueueId queue, Mail mail) {
  const Queue* known = queues_.find(queue);
  assert(must_wait(known, queue));
  if (!known) return hold_for_new_queue(queue, std::move(mail));
  const auto patience = known->is_replicated() ? patience_of(mail, shard_.now()) : std::nullopt;
  const bool is_first = for_known_.hold(
      queue, {std::move(mail), patience ? shard_.uptime() + *patience : UINT64_MAX});
  if (is_first && known->is_replicated()) watch_memory(queue);
  if (!patience) return;
  shard_.run_after(std::chrono::milliseconds(*patience), [this, queue] { time_out(queue); });
}

bool WaitingMail::is_being_copied(const Queue& queue) const {
  const QueueRecord& record = queue.record();
  return record.type == "stream" && shard_.catalog().global_parameters().contains(
                                        copied_stream_parameter(record.vhost, record.name));
}

void WaitingMail::hold_message(QueueId queue, Mail mail) {
  const Queue* known = queues_.find(queue);
  if (!known || !has_copied_streams_ || !is_being_copied(*known))
    return hold(queue, std::move(mail));
  // The log does not keep a shared body for so long.
  if (auto* publish = std::get_if<PublishMail>(&mail)) publish->body = {};
  if (for_copied_.hold(queue, {std::move(mail)})) watch_memory(queue);
}

void WaitingMail::follow_copies() {
  const auto& parameters = shard_.catalog().global_parameters();
  const auto first = parameters.lower_bound(std::string(kCopiedStreamPrefix));
  has_copied_streams_ = first != parameters.end() && first->first.starts_with(kCopiedStreamPrefix);
  for (const QueueId id : for_copied_.addressees()) {
    if (const Queue* queue = queues_.find(id); queue && is_being_copied(*queue)) continue;
    for (Held& each : for_copied_.take(id)) shard_.handle(each.mail);
  }
}

// The queue never appears if its node has abandoned the declaration although the other nodes have
// committed it.
void WaitingMail::hold_for_new_queue(QueueId queue, Mail mail) {
  if (!for_new_.hold(queue, std::move(mail))) return;
  shard_.run_after(kLongestToCome, [this, queue] {
    given_up_ = queue;
    release_for_new_queues();
    given_up_ = {};
  });
}

// Publishers that give up and connect again leave ever more messages here. The memory alarm would
// then block the node's other queues until this queue has a leader.
void WaitingMail::watch_memory(QueueId queue) {
  if (!watched_.insert(queue).second) return;
  shard_.run_after(std::chrono::seconds(10), [this, queue] {
    watched_.erase(queue);
    const Queue* known = queues_.find(queue);
    if (!known || !must_message_wait(known, queue)) return;
    watch_memory(queue);
    if (!shard_.has_memory_alarm()) return;
    refuse_publishes(for_copied_, queue);
    if (known->state() == QueueState::kLeaderless) refuse_publishes(for_known_, queue);
  });
}

void WaitingMail::refuse_publishes(EarlyMail<QueueId, Held>& from, QueueId queue) {
  const auto wants_answer = [](const Held& each) {
    const auto* publish = std::get_if<PublishMail>(&each.mail);
    return publish && publish->id.sequence != 0;
  };
  for (const Held& each : from.take_if(queue, wants_answer)) {
    const auto& [to, messages, id, body] = std::get<PublishMail>(each.mail);
    shard_.post(id.connection.shard,
                ConfirmMail{id, messages.size(), false, QueueRefusal::kUnavailable, queue});
    shard_.post(id.connection.shard, PublishCreditMail{id.connection, messages.bytes()});
  }
}

void WaitingMail::release(QueueId queue) {
  for (Held& each : for_known_.take(queue)) shard_.handle(each.mail);
}

void WaitingMail::release_for_new_queues() {
  for (const QueueId queue : for_new_.addressees()) {
    if (must_wait(nullptr, queue)) continue;
    for (Mail& mail : for_new_.take(queue)) shard_.handle(mail);
  }
}

void WaitingMail::bounce(QueueId queue) {
  for (Held& each : for_copied_.take(queue)) shard_.post(shard_.id(), std::move(each.mail));
  for (Held& each : for_known_.take(queue)) shard_.post(shard_.id(), std::move(each.mail));
}

void WaitingMail::time_out(QueueId queue) {
  const auto is_overdue = [now = shard_.uptime()](const Held& each) {
    return each.deadline <= now;
  };
  for (Held& each : for_known_.take_if(queue, is_overdue)) {
    if (const auto* browse = std::get_if<BrowseMail>(&each.mail)) {
      browse->then({.failed = true});
      continue;
    }
    auto& call = std::get<QueueCallMail>(each.mail);
    // The consumer must be removed whether or not a leader hears of it.
    if (std::holds_alternative<CancelCall>(call.call)) queues_.find(queue)->call(call.call);
    shard_.answer(std::move(call.caller), queue, {.status = QueueStatus::kNoLeader});
  }
}

}  // namespace coney
