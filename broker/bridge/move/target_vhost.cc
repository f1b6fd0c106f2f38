#include "broker/bridge/move/target_vhost.h"

#include "broker/bridge/move/fetched_message.h"
#include "broker/model/dead_letter/death.h"
#include "broker/model/message/message_copy.h"
#include "broker/shard/transfer.h"

namespace coney::moving {
namespace {

constexpr std::string_view kMissing = "the queue does not exist on Coney",
                           kUnavailable = "the queue is unavailable on Coney";

const CatalogQueue* find_target(Shard& shard, const std::string& vhost, const std::string& name) {
  const Vhost* found = shard.catalog().find_vhost(vhost);
  const CatalogQueue* queue = found ? found->find_queue(name) : nullptr;
  return queue && !queue->record->exclusive && !queue->is_of_exchange() ? queue : nullptr;
}

std::string_view obstacle_at(const Shard& shard, const CatalogQueue* queue) {
  if (!queue) return kMissing;
  if (!queue->id.valid() || !shard.exists(queue->id.shard)) return kUnavailable;
  return shard.alarm().empty() ? "" : "Coney has a resource alarm";
}

// A delivery does not say whether the broker or a publisher has written its x-death. It counts as
// the broker's if the message has come the way that the queue of its last death prescribes.
MessageRef with_known_deaths(MessageRef message, const Vhost& vhost) {
  if (!message->header().contains("x-death")) return message;
  const auto death = last_death(*message);
  const CatalogQueue* origin = death ? vhost.find_queue(death->queue) : nullptr;
  if (!origin || origin->settings->dead_letter_exchange != message->exchange()) return message;
  const auto& key = origin->settings->dead_letter_routing_key;
  if (key.value_or(death->routing_key) != message->routing_key()) return message;
  MessageCopy copy(*message);
  copy.has_died = true;
  copy.has_one_key = key.has_value();
  return copy.finish();
}

}  // namespace

template <typename Answer>
std::function<void(Answer)> TargetVhost::way_back(const std::function<void(const Answer&)>& then) {
  const auto take = lifetime_.guard([this, then](const Answer& answer) {
    context_.wake();
    then(answer);
  });
  return [loop = context_.loop, take](Answer answer) {
    loop->post([take, answer = std::move(answer)] { take(answer); });
  };
}

// The requests for one queue stay in order.
Shard* TargetVhost::shard_for(const std::string& queue) const {
  const auto& shards = context_.server.shards;
  return shards[std::hash<std::string>()(queue) % shards.size()];
}

void TargetVhost::store(const std::string& queue, std::vector<MessageRef> messages, Transfer marks,
                        const std::function<void(const Stored&)>& then) {
  const auto back = way_back(then);
  for (MessageRef& message : messages) {
    message = in_stored_form(std::move(message));
    if (!message) return back({.obstacle = "a message has malformed properties"});
  }
  Shard* const shard = shard_for(queue);
  shard->deliver_task([=, vhost = name_, messages = std::move(messages)]() mutable {
    const CatalogQueue* target = find_target(*shard, vhost, queue);
    const std::string_view obstacle = obstacle_at(*shard, target);
    if (!obstacle.empty()) return back({{.gone = !target}, obstacle});
    for (MessageRef& message : messages)
      message = with_known_deaths(std::move(message), *shard->catalog().find_vhost(vhost));
    const bool may_be_full = target->settings->max_length || target->settings->max_length_bytes;
    const auto answered = [back, may_be_full,
                           count = messages.size()](const PublishAnswer& answer) {
      if (answer.taken == count) return back({answer});
      back({answer, may_be_full ? Stored::kFull : kUnavailable, !may_be_full});
    };
    transfer(*shard, target->id, std::move(messages), answered, marks);
  });
}

void TargetVhost::count(const std::string& queue, const std::function<void(const Asked&)>& then) {
  ask(queue, std::make_shared<QueueCall>(StatusCall{}), then);
}

void TargetVhost::inspect(const std::string& stream,
                          const std::function<void(const Asked&)>& then) {
  ask(stream, std::make_shared<QueueCall>(StreamCall{InspectStream{}}), then);
}

void TargetVhost::copy(const std::string& stream, CopyEntries part,
                       const std::function<void(const Asked&)>& then) {
  ask(stream, std::make_shared<QueueCall>(StreamCall{std::move(part)}), then);
}

void TargetVhost::renew(const std::shared_ptr<const MoveOrder>& order, std::int64_t second) {
  Shard* const shard = shard_for(name_);
  shard->deliver_task([shard, order, second, vhost = name_] {
    constexpr std::int64_t kRenewalsPerExpiry = 10;
    for (const auto& [name, moved] : order->vhosts.at(vhost)) {
      const CatalogQueue* target = find_target(*shard, vhost, name);
      if (!target || !target->settings->expires || !target->id.valid() ||
          !shard->exists(target->id.shard))
        continue;
      if (second % (*target->settings->expires / 1000 / kRenewalsPerExpiry + 1) != 0) continue;
      shard->post(target->id.shard,
                  QueueCallMail{target->id, {.then = [](const QueueAnswer&) {}}, CountCall{}});
    }
  });
}

void TargetVhost::ask(const std::string& name, const std::shared_ptr<QueueCall>& call,
                      const std::function<void(const Asked&)>& then) {
  Shard* const shard = shard_for(name);
  shard->deliver_task([shard, vhost = name_, name, call, back = way_back(then)] {
    const CatalogQueue* target = find_target(*shard, vhost, name);
    const std::string_view obstacle = obstacle_at(*shard, target);
    if (!obstacle.empty()) return back({.obstacle = obstacle});
    if (std::holds_alternative<StreamCall>(*call) && target->settings->type != QueueType::kStream)
      return back({.obstacle = "the queue is no stream on Coney"});
    const bool feeds_others = target->settings->dead_letter_exchange.has_value();
    const bool has_old_clients =
        shard->catalog().global_parameters().contains(std::string(kClientsParameter));
    const auto answered = [back, feeds_others, has_old_clients,
                           settings = target->settings](const QueueAnswer& answer) {
      back({answer, answer.status == QueueStatus::kOk ? "" : kUnavailable,
            feeds_others && answer.consumers == 0, settings->message_ttl.has_value(),
            settings->type == QueueType::kQuorum, has_old_clients});
    };
    shard->post(target->id.shard, QueueCallMail{target->id, {.then = answered}, std::move(*call)});
  });
}

}  // namespace coney::moving
