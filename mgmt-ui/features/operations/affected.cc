#include "mgmt-ui/features/operations/affected.h"

#include <algorithm>
#include <tuple>

#include "broker/topology/definitions/argument_json.h"

namespace coney::management {

AffectedView AffectedQueues::take() {
  constexpr std::size_t kShown = 20;
  const auto shown = static_cast<std::ptrdiff_t>(std::min(queues_.size(), kShown));
  std::ranges::partial_sort(queues_, queues_.begin() + shown, {}, [](const QueueRecord* queue) {
    return std::tie(queue->vhost, queue->name);
  });
  AffectedView view{.count = queues_.size()};
  for (auto queue = queues_.begin(); queue != queues_.begin() + shown; ++queue) {
    view.first.push_back({json_text((*queue)->vhost), json_text((*queue)->name), (*queue)->type});
  }
  return view;
}

}  // namespace coney::management
