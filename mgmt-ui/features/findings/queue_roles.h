#pragma once
// What the definitions of a vhost say about the part of each queue in the handling of failures. No
// message is read. Where they leave a doubt, the statistics decide. Used by the management's
// thread.

#include <map>
#include <set>

#include "mgmt-ui/features/findings/queue_memory.h"
#include "mgmt-ui/views/services/services.h"

namespace coney::management::findings {

// An object is valid until the catalog changes.
class QueueRoles {
 public:
  QueueRoles(Services& services, const Catalog& catalog, const Vhost& vhost);

  QueueRole role_of(const CatalogQueue& queue);
  // All dead letters of the queue go to retry queues.
  bool retries(const CatalogQueue& queue);

 private:
  using Queues = std::set<const CatalogQueue*>;
  using Route = std::pair<std::string, std::optional<std::string>>;  // Exchange and routing key.

  const Queues& targets_of(const CatalogQueue& source);
  void add_bound_queues(const Exchange& first, Queues& queues) const;
  bool passes_on(const CatalogQueue& queue);
  bool fails_into(const CatalogQueue& source, const CatalogQueue& target) const;
  bool may_hold_failures(const CatalogQueue& queue) const;

  Services& services_;
  const Catalog& catalog_;
  const Vhost& vhost_;
  std::map<Route, Queues> targets_;
  Queues after_failure_;
  // The queues that may delay, by their targets, and these sets of targets for each queue in them.
  std::map<const Queues*, Queues> delaying_;
  std::map<const CatalogQueue*, std::vector<const Queues*>> after_delay_;
};

}  // namespace coney::management::findings
