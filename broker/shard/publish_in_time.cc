#include "broker/shard/publish_in_time.h"

#include <memory>
#include <utility>

#include "broker/shard/shard.h"

namespace coney {

void publish_in_time(Shard& shard, QueueId queue, std::vector<MessageRef> messages,
                     QueueHost::ThenPublished then) {
  // This is shorter than a mover's hold on its source queue.
  constexpr std::chrono::seconds kPatience{25};
  const auto pending = std::make_shared<QueueHost::ThenPublished>(std::move(then));
  const auto answer_once = [pending](PublishAnswer answer) {
    if (*pending) std::exchange(*pending, nullptr)(answer);
  };
  shard.run_after(kPatience, [answer_once] { answer_once({}); });
  shard.publish_to(queue, std::move(messages), answer_once);
}

}  // namespace coney
