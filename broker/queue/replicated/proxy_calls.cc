#include "broker/queue/replicated/proxy_calls.h"

#include <utility>

#include "broker/queue/local/queue_calls.h"
#include "broker/queue/wire/call_coding.h"

namespace coney {
namespace {

constexpr DeleteCall kIfUnused{.if_unused = true};

Payload encode_cancel(ProxyConsumer number, Outstanding held) {
  return encode_call(QueueCall(CancelCall{{.number = number}, held}));
}

// A leader lets a deletion wait for its dead letters.
std::uint64_t patience_at(const Queue& proxy, const QueueCall& call, NodeNumber leader) {
  if (!std::holds_alternative<DeleteCall>(call) || leader == NodeNumber{}) return patience_of(call);
  const Vhost* vhost = proxy.host().catalog().find_vhost(proxy.record().vhost);
  const CatalogQueue* queue = vhost ? vhost->find_queue(proxy.record().name) : nullptr;
  return queue && queue->settings->dead_letter_exchange ? QueueCalls::kPatience + 1000
                                                        : patience_of(call);
}

}  // namespace

// ---- to the leader ----

std::optional<QueueAnswer> ProxyCalls::call(const QueueCall& call, QueueCaller caller) {
  Effects effects;
  const auto* flush = std::get_if<FlushCall>(&call);
  const std::optional<Sequence> number =
      flush ? session_.flush(flush->positions) : session_.call(encode(call, caller, effects));
  if (!number) return QueueAnswer{.status = QueueStatus::kTakenBack};
  await_answer(call, *number, std::move(caller), effects);
  return std::nullopt;
}

void ProxyCalls::await_answer(const QueueCall& call, Sequence number, QueueCaller caller,
                              const Effects& effects) {
  const std::uint64_t rest =
      caller.rest_of(patience_at(proxy_, call, session_.leader()), proxy_.host().now());
  const auto patience = caller.is_nobody() ? std::nullopt : std::optional(rest);
  add(number, std::move(caller), patience, effects);
}

void ProxyCalls::browse(const BrowseCall& call, BrowseThen then) {
  add(session_.call(encode_call(call)), std::move(then), kBrowsePatience, {});
}

// The leader knows a consumer by the proxy's number for it.
Payload ProxyCalls::encode(const QueueCall& call, const QueueCaller& caller, Effects& effects) {
  if (const auto* subscribe = std::get_if<SubscribeCall>(&call)) {
    effects.subscribes = consumers_.add(*subscribe);
    return consumers_.subscription(effects.subscribes);
  }
  if (const auto* cancel = std::get_if<CancelCall>(&call)) {
    effects.cancels = consumers_.begin_cancel(cancel->key, cancel->held);
    return encode_cancel(effects.cancels, cancel->held);
  }
  const auto* get = std::get_if<GetCall>(&call);
  effects.keeps = get && !get->no_ack;
  const auto* deletion = std::get_if<DeleteCall>(&call);
  effects.deletes = deletion && !deletion->has_condition() && caller.is_nobody();
  return encode_call(call);
}

void ProxyCalls::add(Sequence number, Requester requester, std::optional<std::uint64_t> patience,
                     const Effects& effects) {
  const std::uint64_t deadline = patience ? proxy_.host().uptime() + *patience : UINT64_MAX;
  pending_.add(number, {proxy_.id(), std::move(requester), deadline, effects});
  wake_for_deadline();
  proxy_.request_end_turn();
}

// ---- from the leader ----

void ProxyCalls::answered(Sequence number, const Payload& payload) {
  consumers_.send_gathered();
  std::optional<Call> call = pending_.take(number);
  if (!call) return;
  if (const auto* browse = std::get_if<BrowseThen>(&call->requester)) {
    return (*browse)(decode_slice(*payload).value_or(BrowseSlice{.gone = true}));
  }
  QueueAnswer answer = decode_answer(*payload).value_or(QueueAnswer{.status = QueueStatus::kGone});
  if (answer.stream) session_.note_end(answer.stream->extent.end);
  const Effects& effects = call->detail;
  const bool has_message = effects.keeps && answer.delivery;
  if (has_message) session_.take(answer.delivery->position);
  if (call->has_timed_out) {
    if (has_message) session_.settle(answer.delivery->position, 1, Settlement::kReturnUnseen);
    return;
  }
  if (effects.subscribes != 0) consumers_.subscribed(effects.subscribes, answer);
  if (effects.cancels != 0) consumers_.remove(effects.cancels);
  if (effects.deletes) answer.delete_now = true;
  // The last consumer of an auto-delete queue has left, but no leader that serves has decided yet.
  if (may_end_queue(effects) && answer.status == QueueStatus::kOk && answer.consumers == 0 &&
      !answer.delete_now) {
    return await_answer(kIfUnused, session_.call(encode_call(QueueCall(kIfUnused))),
                        std::get<QueueCaller>(std::move(call->requester)),
                        {.follows_cancel = true});
  }
  if (effects.follows_cancel) answer.status = QueueStatus::kOk;
  proxy_.host().answer(std::get<QueueCaller>(std::move(call->requester)), proxy_.id(),
                       std::move(answer));
}

bool ProxyCalls::may_end_queue(const Effects& effects) const {
  return effects.cancels != 0 && proxy_.record().auto_delete;
}

void ProxyCalls::flushed(Sequence number, bool is_whole) {
  std::optional<Call> call = pending_.take(number);
  if (!call) return;
  proxy_.host().answer(std::get<QueueCaller>(std::move(call->requester)), proxy_.id(),
                       {.status = is_whole ? QueueStatus::kOk : QueueStatus::kTakenBack});
}

// ---- deadlines ----

// One timer serves all calls.
void ProxyCalls::wake_for_deadline() {
  if (pending_.next_deadline() >= wakes_at_) return;
  wakes_at_ = pending_.next_deadline();
  proxy_.host().wake_queue_at_uptime(proxy_.id(), wakes_at_);
}

void ProxyCalls::on_time() {
  if (proxy_.host().uptime() < wakes_at_) return;
  wakes_at_ = UINT64_MAX;
  pending_.time_out([this](Sequence number, Call& call) { return give_up(number, call.detail); });
  wake_for_deadline();
}

// Returns whether the leader may still serve the call with a message, which then has to go back.
bool ProxyCalls::give_up(Sequence number, const Effects& effects) {
  proxy_.request_end_turn();
  if (effects.cancels != 0) {
    consumers_.remove(effects.cancels);  // The session keeps the call, so that a leader hears it.
    if (may_end_queue(effects)) session_.call(encode_call(QueueCall(kIfUnused)));
    return false;
  }
  if (effects.follows_cancel) return false;  // The session keeps this call, too.
  session_.forget_call(number);
  // The next leader may know the consumer all the same.
  if (const auto key = consumers_.key_of(effects.subscribes)) {
    session_.call(encode_cancel(consumers_.begin_cancel(*key, Outstanding::kReturned),
                                Outstanding::kReturned));
  }
  return effects.keeps && session_.leader() != NodeNumber{};
}

}  // namespace coney
