#include "mgmt-ui/features/findings/queue_roles.h"

#include "mgmt-ui/features/findings/queue_names.h"
#include "mgmt-ui/features/findings/routes.h"

namespace coney::management::findings {
namespace {

// Spring's RepublishMessageRecoverer puts "error." before the routing key by default.
bool is_bound_for_errors(const CatalogQueue& queue) {
  return std::ranges::any_of(queue.incoming, [](const BindingPtr& binding) {
    return binding->routing_key.starts_with("error.") || is_named_for_errors(binding->source);
  });
}

// Otherwise the queues behind a delay are taken for work queues.
bool expires_into_failure(const CatalogQueue& queue) {
  return !is_named_for_waiting(queue.record->name) &&
         is_named_for_failures(queue.settings->dead_letter_exchange.value_or(""));
}

bool may_delay(const CatalogQueue& queue) {
  return queue.settings->message_ttl || is_named_for_waiting(queue.record->name);
}

}  // namespace

QueueRoles::QueueRoles(Services& services, const Catalog& catalog, const Vhost& vhost)
    : services_(services), catalog_(catalog), vhost_(vhost) {
  std::set<std::pair<const Queues*, bool>> routes;
  for (const auto& [name, queue] : vhost.queues) {
    if (passes_on(*queue) && (!may_delay(*queue) || expires_into_failure(*queue)))
      routes.emplace(&targets_of(*queue), may_delay(*queue));
  }
  for (const auto& [targets, delays] : routes)
    (delays ? after_expiry_ : after_failure_).insert(targets->begin(), targets->end());
}

QueueRole QueueRoles::role_of(const CatalogQueue& queue) {
  const bool is_last = !passes_on(queue);
  if (!is_last && may_delay(queue)) return QueueRole::kRetry;
  if (is_last && after_failure_.contains(&queue)) return QueueRole::kDeadLetters;
  if (is_named_for_errors(queue.record->name)) return QueueRole::kDeadLetters;
  if (is_last && (after_expiry_.contains(&queue) || is_bound_for_errors(queue) ||
                  is_named_for_failures(queue.record->name)))
    return QueueRole::kDeadLettersUnlessConsumed;
  return QueueRole::kWork;
}

bool QueueRoles::retries(const CatalogQueue& queue) {
  const auto is_retry = [this](const CatalogQueue* to) {
    return role_of(*to) == QueueRole::kRetry;
  };
  return passes_on(queue) && std::ranges::all_of(targets_of(queue), is_retry);
}

// A policy for all queues also gives the dead letter queue a route, which leads back to itself.
bool QueueRoles::passes_on(const CatalogQueue& queue) {
  if (!queue.settings->dead_letter_exchange) return false;
  // The default exchange returns a message to the queue that its own routing key names.
  if (queue.settings->dead_letter_exchange->empty() && !queue.settings->dead_letter_routing_key)
    return may_delay(queue);
  const Queues& targets = targets_of(queue);
  return !targets.empty() && !targets.contains(&queue);
}

const QueueRoles::Queues& QueueRoles::targets_of(const CatalogQueue& source) {
  assert(source.settings->dead_letter_exchange);
  const auto& key = source.settings->dead_letter_routing_key;
  const auto [known, is_new] = targets_.try_emplace({*source.settings->dead_letter_exchange, key});
  const Exchange* exchange = is_new ? vhost_.find_exchange(known->first.first) : nullptr;
  if (!exchange) return known->second;
  if (key && (!exchange->index || exchange->index->decided_by_keys())) {
    const auto queues = queues_for_key(services_, catalog_, vhost_, *exchange, *key);
    known->second.insert(queues.begin(), queues.end());
  } else {
    add_bound_queues(*exchange, known->second);
  }
  return known->second;
}

void QueueRoles::add_bound_queues(const Exchange& first, Queues& queues) const {
  std::set<const Exchange*> seen;
  for (std::vector<const Exchange*> open{&first}; !open.empty();) {
    const Exchange* exchange = open.back();
    open.pop_back();
    if (!exchange || !seen.insert(exchange).second) continue;
    for (const auto& [identity, outgoing] : exchange->outgoing) {
      const BindingRecord& binding = *outgoing.binding;
      if (binding.destination_kind == DestinationKind::kExchange) {
        open.push_back(vhost_.find_exchange(binding.destination));
      } else if (const CatalogQueue* queue = vhost_.find_queue(binding.destination)) {
        queues.insert(queue);
      }
    }
  }
}

}  // namespace coney::management::findings
