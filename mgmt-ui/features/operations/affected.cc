#include "mgmt-ui/features/operations/affected.h"

#include <algorithm>
#include <tuple>

#include "broker/topology/definitions/argument_json.h"

namespace coney::management {

boost::json::object AffectedQueues::take() {
  constexpr std::size_t kShown = 20;
  const auto shown = static_cast<std::ptrdiff_t>(std::min(queues_.size(), kShown));
  std::ranges::partial_sort(queues_, queues_.begin() + shown, {}, [](const QueueRecord* queue) {
    return std::tie(queue->vhost, queue->name);
  });
  boost::json::array first;
  for (auto queue = queues_.begin(); queue != queues_.begin() + shown; ++queue) {
    first.push_back(boost::json::object{{"vhost", json_text((*queue)->vhost)},
                                        {"name", json_text((*queue)->name)},
                                        {"type", (*queue)->type}});
  }
  return {{"count", queues_.size()}, {"first", std::move(first)}};
}

}  // namespace coney::management
