#include "mgmt-ui/features/findings/queue_roles.h"

#include "mgmt-ui/features/findings/queue_names.h"
#include "mgmt-ui/features/findings/routes.h"
#include "mgmt-ui/views/stats/statistics.h"

namespace coney::management::findings {
namespace {

// Spring's RepublishMessageRecoverer puts "error." before the routing key by default.
bool is_bound_for_errors(const CatalogQueue& queue) {
  return std::ranges::any_of(queue.incoming, [](const BindingPtr& binding) {
    return binding->routing_key.starts_with("error.") || is_named_for_errors(binding->source);
  });
}

bool may_delay(const CatalogQueue& queue) {
  return queue.settings->message_ttl || is_named_for_waiting(queue.record->name);
}

}  // namespace

QueueRoles::QueueRoles(Services& services, const Catalog& catalog, const Vhost& vhost)
    : services_(services), catalog_(catalog), vhost_(vhost) {
  std::set<const Queues*> routes;
  for (const auto& [name, queue] : vhost.queues) {
    if (!passes_on(*queue)) continue;
    const Queues& targets = targets_of(*queue);
    if (may_delay(*queue)) {
      delaying_[&targets].insert(&*queue);
    } else if (routes.insert(&targets).second) {
      after_failure_.insert(targets.begin(), targets.end());
    }
  }
  for (const auto& [targets, sources] : delaying_) {
    for (const CatalogQueue* target : *targets) after_delay_[target].push_back(targets);
  }
}

// A queue with a time to live is taken for a delay, unless something shows that it is a work queue.
// Only a policy for all queues gives a target the dead letter exchange that feeds it.
bool QueueRoles::fails_into(const CatalogQueue& source, const CatalogQueue& target) const {
  if (is_named_for_waiting(source.record->name)) return false;
  const auto& exchange = source.settings->dead_letter_exchange;
  const QueueStats* stats = services_.statistics().tables().find(source.id);
  return target.settings->dead_letter_exchange == exchange ||
         is_named_for_failures(exchange.value_or("")) ||
         is_named_for_failures(target.record->name) ||
         (stats && (stats->gauges.consumers != 0 ||
                    stats->dead_letters[static_cast<std::size_t>(DeathReason::kRejected)] != 0));
}

bool QueueRoles::may_hold_failures(const CatalogQueue& queue) const {
  const auto routes = after_delay_.find(&queue);
  if (routes == after_delay_.end()) return is_named_for_failures(queue.record->name);
  const auto fails = [&](const CatalogQueue* source) { return fails_into(*source, queue); };
  return std::ranges::any_of(routes->second, [&](const Queues* targets) {
    return std::ranges::any_of(delaying_.at(targets), fails);
  });
}

QueueRole QueueRoles::role_of(const CatalogQueue& queue) {
  const bool is_last = !passes_on(queue);
  if (!is_last && may_delay(queue)) return QueueRole::kRetry;
  if (is_last && after_failure_.contains(&queue)) return QueueRole::kDeadLetters;
  if (is_named_for_errors(queue.record->name)) return QueueRole::kDeadLetters;
  if (is_last && (may_hold_failures(queue) || is_bound_for_errors(queue)))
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
    const auto queues = queues_for_key(catalog_, vhost_, *exchange, *key);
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
