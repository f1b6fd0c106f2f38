#include "mgmt-ui/rabbitmq/resources/queue_use.h"

#include "broker/model/arguments/equivalence.h"
#include "mgmt-ui/rabbitmq/resources/declaring.h"

namespace coney::management {

const CatalogQueue* queue_of_path(const Call& call) {
  const Vhost* vhost = call.vhost();
  return vhost ? vhost->find_queue(call.name("name")) : nullptr;
}

Answer locked(const CatalogQueue& queue) {
  return error_answer(from_fault(exclusive_queue_locked(*queue.record)));
}

Answer queue_unavailable() {
  return error_answer(503, "service_unavailable",
                      "The queue has no leader, or its node cannot be reached");
}

}  // namespace coney::management
