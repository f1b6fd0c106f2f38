#include "broker/topology/exchange_queues.h"

#include "broker/base/log/log.h"
#include "broker/model/exchange/deduplication_exchange.h"
#include "broker/model/exchange/delayed_exchange.h"
#include "broker/model/exchange/recent_history_exchange.h"
#include "broker/model/message/message_draft.h"
#include "broker/model/message/trailer_fields.h"
#include "broker/model/message/waiting_message.h"
#include "broker/topology/topology_state.h"

namespace coney {
namespace {

QueueRecord record_for(const ExchangeRecord& exchange, QueuePurpose purpose) {
  QueueRecord queue{.vhost = exchange.vhost,
                    .name = queue_of_exchange(purpose, exchange.name),
                    .type = "quorum",
                    .durable = true};
  queue.arguments.set("x-queue-type", amqp::Value::text(queue.type));
  if (purpose == QueuePurpose::kHistory)
    queue.arguments.set("x-max-length", history_length_of(exchange.arguments));
  const amqp::Table arguments = deduplication_arguments_of(exchange);
  for (const char* key :
       {"x-message-deduplication", "x-deduplication-header", "x-cache-size", "x-cache-ttl"}) {
    const amqp::Value* value = arguments.find(key);
    if (value && purpose == QueuePurpose::kDeduplication) queue.arguments.set(key, *value);
  }
  queue.arguments.canonicalize();
  return queue;
}

struct ConcernedExchange {
  std::string vhost, name;
  bool is_another = false;  // The exchange that had this name was replaced or removed.
};

void provide(TopologyState& state, const ConcernedExchange& concerned) {
  const Vhost* vhost = state.catalog().find_vhost(concerned.vhost);
  if (!vhost) return;
  const Exchange* exchange = vhost->find_exchange(concerned.name);
  for (const QueuePurpose purpose : kPurposesOfExchanges) {
    const std::string name = queue_of_exchange(purpose, concerned.name);
    const CatalogQueue* old = vhost->find_queue(purpose, concerned.name);
    if (old && concerned.is_another && purpose != QueuePurpose::kDelay)
      state.apply(QueueRemoved{concerned.vhost, name, old->id});
    vhost = state.catalog().find_vhost(concerned.vhost);
    if (exchange && exchange->has_queue_for(purpose) && !vhost->find_queue(name)) {
      if (purpose == QueuePurpose::kDeduplication &&
          asks_for_cache_on_disk(exchange->record->arguments)) {
        log::warning(
            log::Category::kTopology,
            "exchange '{}' in vhost '{}' asks for x-cache-persistence = disk, but its cache "
            "is kept in memory: after a restart of all nodes a duplicate may pass",
            concerned.name, concerned.vhost);
      }
      state.apply(QueuePut{.record = share(record_for(*exchange->record, purpose))});
    }
  }
}

std::optional<ConcernedExchange> concerned_by(const Change& change) {
  if (const auto* put = std::get_if<ExchangePut>(&change))
    return {{put->record->vhost, put->record->name, true}};
  if (const auto* gone = std::get_if<ExchangeRemoved>(&change))
    return {{gone->vhost, gone->name, true}};
  const auto* queue = std::get_if<QueueRemoved>(&change);
  const QueuePurpose purpose = queue ? purpose_of(queue->name, true) : QueuePurpose::kClients;
  if (purpose == QueuePurpose::kClients) return std::nullopt;
  return {{queue->vhost, std::string(exchange_of_queue(purpose, queue->name))}};
}

}  // namespace

std::vector<QueuePurpose> purposes_of(const ExchangeRecord& exchange) {
  std::vector<QueuePurpose> purposes;
  if (deduplication_of(deduplication_arguments_of(exchange)))
    purposes.push_back(QueuePurpose::kDeduplication);
  if (exchange.type == kDelayedType) purposes.push_back(QueuePurpose::kDelay);
  if (exchange.type == kRecentHistoryType) purposes.push_back(QueuePurpose::kHistory);
  return purposes;
}

void provide_exchange_queues(TopologyState& state, bool for_all) {
  // provide() appends changes.
  for (std::size_t n = 0, end = state.changes().size(); n != end; ++n) {
    if (const auto concerned = concerned_by(state.changes()[n])) provide(state, *concerned);
  }
  if (!for_all) return;
  for (const auto& [vhost_name, vhost] : state.catalog().vhosts()) {
    for (const auto& [name, exchange] : vhost->exchanges) {
      if (!exchange->purposes.empty()) provide(state, {vhost_name, name});
    }
  }
}

std::vector<const CatalogQueue*> queues_for(RoutingCatalog& catalog, const Exchange& exchange,
                                            const Message& message, QueuePurpose passed) {
  const amqp::PropertyList properties = property_list_of(message);
  const std::vector<std::string_view> keys = routing_keys_of(message);
  std::vector<QueueId> ids;
  catalog.route(*catalog.find_vhost(exchange.record->vhost), exchange,
                {keys, properties.headers.value_or(""), &properties, passed, path_of(message)},
                ids);
  std::vector<const CatalogQueue*> queues(catalog.last_routed().begin(),
                                          catalog.last_routed().end());
  queues.insert(queues.end(), catalog.last_missed().begin(), catalog.last_missed().end());
  return queues;
}

RelayRoute route_after_wait(RoutingCatalog& catalog, const Exchange& exchange, QueuePurpose purpose,
                            const Message& waiting) {
  RelayRoute route{end_wait(waiting, purpose), {}};
  const Wait wait = wait_of(waiting);
  if (!wait.queue) {
    route.queues = queues_for(catalog, exchange, *route.message, purpose);
  } else if (const CatalogQueue* queue =
                 catalog.find_vhost(exchange.record->vhost)->find_queue(*wait.queue)) {
    route.queues = {queue};
  }
  return route;
}

}  // namespace coney
