#pragma once
// The deliveries of one channel that its client has not settled, by delivery tag. Tags count all
// deliveries from 1, also those that need no acknowledgement. Pure.

#include <algorithm>
#include <cassert>
#include <chrono>
#include <cstdint>

#include "broker/channel/acknowledgement_deadline.h"
#include "broker/ids.h"
#include "broker/queue/sparse_window.h"
#include "broker/stats/unacked_list.h"

namespace coney {

struct Unacked {
  QueueId queue;
  TickCount delivered = 0;
  QueuePosition position = 0;
  ConsumerNumber consumer = 0;  // 0: basic.get
  bool limited = false;         // counts against the channel's global prefetch
  bool in_transaction = false;  // settled, not committed yet
  bool stream = false;          // of a stream: settling gives its consumer credit
  bool present() const { return queue.valid(); }
};

class UnackedWindow {
 public:
  // Of a new delivery.
  DeliveryTag add(const Unacked& delivery) {
    const auto& [queue, delivered, position, consumer, limited, in_transaction, stream] = delivery;
    return window_.emplace_back(queue, delivered, position, consumer, limited, in_transaction,
                                stream) +
           1;
  }
  // Of one that needs no acknowledgement.
  DeliveryTag skip() {
    window_.skip();
    return window_.end();
  }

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
