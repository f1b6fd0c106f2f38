#include "broker/protocols/mqtt/state/session_queues.h"

#include <algorithm>
#include <utility>

#include "broker/client/submit.h"
#include "broker/protocols/mqtt/state/queue_names.h"
#include "broker/shard/shard_routes.h"
#include "broker/topology/exchange_queues.h"

namespace coney {
namespace {

DeleteQueue deletion_of(const CatalogQueue& queue) {
  return {queue.record->vhost, queue.record->name, queue.stored_id};
}

void submit_deletion(Shard& shard, DeleteQueue deletion, std::function<void()> then) {
  delete_queue_by_id(shard, std::move(deletion),
                     [then = std::move(then)](bool /*is_gone*/) { then(); });
}

}  // namespace

const CatalogQueue* find_queue_in(Shard& shard, std::string_view vhost, std::string_view name) {
  const Vhost* known = shard.catalog().find_vhost(vhost);
  return known ? known->find_queue(name) : nullptr;
}

std::vector<const CatalogQueue*> lasting_queues(Shard& shard, std::string_view vhost,
                                                std::string_view client_id) {
  std::vector<const CatalogQueue*> queues;
  for (std::uint8_t qos = 0; qos != 2; ++qos) {
    const CatalogQueue* queue =
        find_queue_in(shard, vhost, subscription_queue_name(client_id, qos));
    if (queue && !queue->record->exclusive) queues.push_back(queue);
  }
  return queues;
}

std::vector<const CatalogQueue*> queues_of_message(Shard& shard, std::string_view vhost,
                                                   const Message& message) {
  const Vhost* known = shard.catalog().find_vhost(vhost);
  const Exchange* exchange = known ? known->find_exchange(message.exchange()) : nullptr;
  if (!exchange) return {};
  return queues_for(shard.catalog(), *exchange, message);
}

amqp::Value expires_after(std::uint64_t seconds) {
  constexpr std::uint64_t kTenYears = 315'360'000;  // The most that x-expires may be.
  return amqp::Value::int64(static_cast<std::int64_t>(std::min(seconds, kTenYears) * 1000));
}

QueueDeletion plan_deletion(Shard& shard, const CatalogQueue& queue) {
  return std::bind_front(submit_deletion, std::ref(shard), deletion_of(queue));
}

void delete_session_queue(Shard& shard, const std::string& vhost, const std::string& name,
                          std::function<void()> then) {
  const CatalogQueue* queue = find_queue_in(shard, vhost, name);
  queue ? submit_deletion(shard, deletion_of(*queue), std::move(then)) : then();
}

void delete_queue_by_id(Shard& shard, DeleteQueue deletion, std::function<void(bool)> then) {
  deletion.reason = deletion_reason::kSessionEnded;
  submit(shard, PermittedCommand::end_of_life(std::move(deletion)),
         shard.back_here<TopologyAnswer>([then = std::move(then)](const TopologyAnswer& answer) {
           then(!answer.error && !answer.skipped);
         }));
}

void ask_if_unused(Shard& shard, QueueId queue, std::function<void(bool)> then) {
  const auto asked = [then = std::move(then)](const QueueAnswer& answer) {
    then(answer.status == QueueStatus::kOk && answer.consumers == 0);
  };
  shard.routes().tell(queue, CountCall{}, {.then = shard.back_here<QueueAnswer>(asked)});
}

}  // namespace coney
