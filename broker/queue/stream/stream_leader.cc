#include "broker/queue/stream/stream_leader.h"

#include <cassert>
#include <utility>
#include <variant>

#include "broker/queue/stream/stream_queue.h"
#include "broker/queue/wire/call_coding.h"

namespace coney {

StreamLeader::Judgement StreamLeader::judge(const PublishRequest& publish) {
  stream_.count_publish();
  if (stream_.core().end() == 0) [[unlikely]]
    stream_.importer().begin_at(stream_.initial_offset());
  const std::uint64_t now =
      StreamCore::time_after(stream_.core().last_time(), stream_.host().wall_time());
  last_time_ = StreamCore::time_after(last_time_, now);
  const Judgement judgement{.facts = {.time = last_time_}};
  const auto run = StreamRun::of(*publish.message);
  return run ? stream_.publisher().judge(publish.message, *run, judgement) : judgement;
}

void StreamLeader::taken(QueuePosition /*position*/) {
  stream_.publisher().taken();
}

bool StreamLeader::is_idle() {
  return !stream_.groups().has_changes() && !stream_.importer().is_busy() &&
         !stream_.core().has_questions();
}

// The proxies subscribe their consumers again at the next leader.
void StreamLeader::resign() {
  for (const ConsumerKey& key : stream_.core().consumers()) stream_.end_subscription(key);
  consumers_.clear();
  stream_.groups() = ConsumerGroups(stream_.core().tracking());
  stream_.publisher().forget_uncommitted_ids();
  stream_.importer().resign();
}

void StreamLeader::attach(const ProxyId& proxy, const AttachRequest& request) {
  detach(proxy);
  for (const Payload& consumer : request.consumers) {
    auto decoded = decode_call(*consumer);
    auto* call = decoded ? std::get_if<QueueCall>(&*decoded) : nullptr;
    auto* wanted = call ? std::get_if<SubscribeCall>(call) : nullptr;
    if (!wanted) continue;
    consumers_.add(proxy.node, *wanted);
    if (stream_.answer(*wanted).status != QueueStatus::kOk)
      stream_.replica()->send(proxy, CancelNotice{wanted->key.number});
    stream_.core().resume(wanted->key);
  }
}

void StreamLeader::detach(const ProxyId& proxy) {
  for (const ConsumerKey& key : stream_.core().consumers()) {
    if (LeaderConsumers::node_of(key) == proxy.node) stream_.end_subscription(key);
  }
  consumers_.remove_all(proxy.node);
  stream_.touched();
}

// A deposed leader would move a consumer's start back to the end of its own messages.
bool StreamLeader::needs_lease(const CallRequest& request) {
  const auto decoded = decode_call(*request.call);
  const auto* call = decoded ? std::get_if<QueueCall>(&*decoded) : nullptr;
  return call && (std::holds_alternative<SubscribeCall>(*call) || stream_call_in<FindStart>(*call));
}

void StreamLeader::call(const ProxyId& proxy, const CallRequest& request) {
  auto decoded = decode_call(*request.call);
  if (!decoded) return;
  const auto then = [this, proxy, number = request.number](Payload answer) {
    stream_.replica()->send(proxy, CallAnswer{number, std::move(answer)});
    stream_.host().end_turn_later(stream_.id());
  };
  if (const auto* wanted = std::get_if<BrowseCall>(&*decoded)) {
    return stream_.browse(*wanted, stream_.lifetime().guard([then](BrowseSlice slice) {
      then(encode_slice(std::move(slice)));
    }));
  }
  QueueCall& call = std::get<QueueCall>(*decoded);
  if (auto* asked = request.is_repeated ? std::get_if<StreamCall>(&call) : nullptr) {
    if (auto* store = std::get_if<StoreOffset>(&asked->what)) store->note_delay();
  }
  auto* subscribe = std::get_if<SubscribeCall>(&call);
  if (subscribe) consumers_.add(proxy.node, *subscribe);
  if (auto* cancel = std::get_if<CancelCall>(&call)) {
    cancel->key = LeaderConsumers::key_of(proxy.node, cancel->key.number);
    consumers_.remove(cancel->key);
  }
  const auto answer_later = [then](const QueueAnswer& given) { then(encode_answer(given)); };
  if (const auto given = stream_.call(call, {.then = answer_later})) answer_later(*given);
  if (subscribe) stream_.core().resume(subscribe->key);
}

void StreamLeader::credit(const ProxyId& proxy, const CreditRequest& request) {
  const ConsumerKey key = LeaderConsumers::key_of(proxy.node, request.consumer);
  if (request.grant) stream_.grant(key, *request.grant);
  stream_.credit(key, request.settled);
  if (consumers_.credit(key, request.bytes)) stream_.core().resume(key);
}

void StreamLeader::deliver(const ConsumerKey& key, const ConsumerOptions& consumer,
                           QueuePosition offset, const MessageRef& message) {
  assert(stream_.replica());
  consumer.gate->window->mailed(static_cast<std::int64_t>(message->size()));
  stream_.counters().deliveries.delivered(consumer.no_ack, false);
  stream_.replica()->deliver(LeaderConsumers::node_of(key), DeliveryNotice{.position = offset,
                                                                           .redelivered = false,
                                                                           .message = message,
                                                                           .consumer = key.number,
                                                                           .kept = false,
                                                                           .counts = {}});
  stream_.host().end_turn_later(stream_.id());
}

}  // namespace coney
