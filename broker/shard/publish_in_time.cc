#include "broker/shard/publish_in_time.h"

#include <memory>
#include <utility>

#include "broker/shard/shard.h"

namespace coney {

QueueHost::ThenPublished in_time(Shard& shard, QueueHost::ThenPublished then) {
  // This is shorter than a mover's hold on its source queue.
  constexpr std::chrono::seconds kPatience{25};
  const auto pending = std::make_shared<QueueHost::ThenPublished>(std::move(then));
  const auto answer_once = [pending](const PublishAnswer& answer) {
    if (*pending) std::exchange(*pending, nullptr)(answer);
  };
  shard.run_after(kPatience, [answer_once] { answer_once({}); });
  return answer_once;
}

}  // namespace coney
