#include "mgmt-ui/api/replay/targets.h"

namespace coney::management {

std::string_view obstacle_of(const Call& call, const std::string& origin) {
  if (origin.empty()) return "no_origin";
  if (origin == call.name("name")) return "same_queue";
  const CatalogQueue* queue = call.vhost() ? call.vhost()->find_queue(origin) : nullptr;
  if (!queue || queue->is_of_exchange()) return "missing";
  if (queue->record->exclusive) return "exclusive";
  return queue->id.valid() ? "" : "unavailable";
}

void find_obstacles(Call& call, Obstacles origins,
                    const std::function<void(const Obstacles&)>& then) {
  call.unanswered.clear();
  for (auto& each : origins) {
    const std::string& origin = each.first;
    std::string_view& obstacle = each.second;
    obstacle = obstacle_of(call, origin);
    if (obstacle.empty() && !call.may_use_queue(call.name("vhost"), Access::kWrite, origin))
      obstacle = "access_refused";
  }
  if (call.unanswered.empty()) return then(origins);
  call.ask_backend([&call, origins, then] { find_obstacles(call, origins, then); });
}

}  // namespace coney::management
