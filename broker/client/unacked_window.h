#pragma once
// The deliveries of one channel that its client has not settled, by delivery tag. Tags count all
// deliveries from 1, also those that need no acknowledgement. Pure.

#include <algorithm>
#include <cassert>
#include <chrono>
#include <cstdint>
#include <vector>

#include "broker/base/ids.h"
#include "broker/client/acknowledgement_deadline.h"
#include "broker/model/stats/unacked_list.h"
#include "broker/queue/core/sparse_window.h"

namespace coney {

struct Unacked {
  QueueId queue;
  TickCount delivered = 0;
  QueuePosition position = 0;
  ConsumerNumber consumer = 0;  // 0: basic.get
  bool limited = false;         // counts against the channel's global prefetch
  bool in_transaction = false;  // settled, not committed yet
  bool stream = false;          // of a stream: settling gives its consumer credit
  // The link to the queue's node was lost, and the queue has taken the message back.
  void lose() { queue.slot = UINT32_MAX; }
  bool is_lost() const { return queue.slot == UINT32_MAX; }
  bool present() const { return queue.valid(); }
};

// Deliveries that are settled together. Those of one consumer at consecutive positions are one.
struct UnackedRuns {
  struct Run {
    Unacked first;
    std::uint64_t count = 0;
  };

  void add(const Unacked& next) {
    if (!runs.empty()) {
      auto& [first, count] = runs.back();
      if (next.position == first.position + count && next.consumer == first.consumer &&
          next.queue == first.queue && next.limited == first.limited)
        return void(++count);
    }
    runs.push_back({next, 1});
  }

  std::vector<Run> runs;
};

class UnackedWindow {
 public:
  // Of new deliveries, at consecutive positions: the first.
  DeliveryTag add(const Unacked& first, std::uint32_t count = 1) {
    return 1 + window_.append(count, [first](std::size_t n) {
      return Unacked{first.queue,   first.delivered,      first.position + n, first.consumer,
                     first.limited, first.in_transaction, first.stream};
    });
  }
  // Of those that need no acknowledgement.
  DeliveryTag skip(std::uint32_t count = 1) {
    window_.skip_to(window_.end() + count);
    return window_.end() - count + 1;
  }

  // An empty window gives its memory back.
  void shrink() { window_.shrink(); }

  std::size_t size() const { return window_.size(); }
  bool empty() const { return window_.empty(); }
  // Null: it was settled, or there is no such tag. Valid until something is added or taken.
  Unacked* find(DeliveryTag tag) { return window_.find(tag - 1); }
  // REQUIRES: find(tag)
  Unacked take(DeliveryTag tag) {
    Unacked* found = find(tag);
    assert(found);
    const Unacked taken = *found;
    window_.erase(tag - 1);
    return taken;
  }
  // The same of one that was not acknowledged in time: an acknowledgement may still come.
  Unacked take_overdue(DeliveryTag tag) {
    overdue_up_to_ = std::max(overdue_up_to_, tag);
    return take(tag);
  }
  // All up to tag `last`, 0: all.
  void take_up_to(DeliveryTag last, UnackedRuns& taken);
  // May it be of a delivery that was overdue? Then its acknowledgement is passed over.
  bool may_be_late(DeliveryTag tag) const { return tag != 0 && tag <= overdue_up_to_; }

  // Calls visit(tag, delivery), oldest first, until it returns false. It may take that delivery.
  template <typename Visit>
  void visit_while(Visit&& visit) {
    for (auto at = window_.next(window_.begin()); at < window_.end(); at = window_.next(at + 1)) {
      if (!visit(at + 1, *window_.find(at))) return;
    }
  }
  // Calls visit(tag, delivery) for all up to tag `last`, 0: for all.
  template <typename Visit>
  void visit(DeliveryTag last, Visit&& each) {
    visit_while([&](DeliveryTag tag, Unacked& delivery) {
      if (last != 0 && tag > last) return false;
      each(tag, delivery);
      return true;
    });
  }

  // For who asks from outside; `tick` is the time between two ticks. Looks at kMostLookedAt
  // deliveries at most.
  static constexpr std::uint32_t kMostLookedAt = 20'000;
  UnackedList list(const UnackedCall& call, TickCount now, std::chrono::milliseconds tick);

 private:
  SparseWindow<Unacked, 128> window_;  // position: delivery tag - 1
  DeliveryTag overdue_up_to_ = 0;
};

}  // namespace coney
