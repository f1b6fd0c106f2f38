#include "broker/client/unacked_window.h"

namespace coney {

[[gnu::flatten]] void UnackedWindow::take_up_to(DeliveryTag last, UnackedRuns& taken) {
  const std::uint64_t end = last == 0 ? window_.end() : std::min(last, window_.end());
  for (auto at = window_.next(0); at < end; at = window_.next(at)) {
    at = window_.erase_while(at, end, [&taken](const Unacked& each) {
      taken.add(each);
      return true;
    });
  }
}

UnackedList UnackedWindow::list(const UnackedCall& call, TickCount now,
                                std::chrono::milliseconds tick) {
  UnackedList list;
  std::uint32_t looked_at = 0;
  visit_while([&](DeliveryTag tag, const Unacked& one) {
    list.more = list.deliveries.size() >= call.most || ++looked_at > kMostLookedAt;
    if (list.more) return false;
    if (call.queue && one.queue != *call.queue) return true;
    list.deliveries.push_back(
        {.queue = one.queue,
         .position = one.position,
         .tag = tag,
         .consumer = one.consumer,
         .age = std::uint64_t{now - one.delivered} * static_cast<std::uint64_t>(tick.count()),
         .in_transaction = one.in_transaction});
    return true;
  });
  return list;
}

}  // namespace coney
