#pragma once
// A queue of any kind on a node that has a part in it, as the front there sees it.

#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "broker/queue/core/queue_core.h"
#include "broker/queue/interfaces/queue.h"
#include "broker/queue/replicated/replica.h"

namespace coney {

class ReplicaQueue : public Queue, public CopiedQueue {
 public:
  using Queue::restore;
  virtual Replica& group() = 0;  // REQUIRES: it is replicated

  // What clients have of a queue, and their consumers.
  struct Clients {
    struct Held {
      QueuePosition position = 0;
      std::optional<ConsumerKey> consumer;  // none: by basic.get, or it was cancelled
    };
    std::vector<QueueCore::Subscription> consumers;
    std::vector<Held> held;  // ascending
  };
  // It has a group from here on, whose fronts its clients go to. REQUIRES: may_be_replicated().
  virtual Clients replicate(QueuePlace place) = 0;

 protected:
  using Queue::Queue;

  // Not called any more once the queue is gone: the disk may take longer.
  template <typename Then>
  auto while_here(Then then) {
    if (!life_) life_ = std::make_shared<char>();
    return [life = std::weak_ptr<const void>(life_), then = std::move(then)](auto answer) {
      if (!life.expired()) then(std::move(answer));
    };
  }

 private:
  std::shared_ptr<const void> life_;
};

}  // namespace coney
