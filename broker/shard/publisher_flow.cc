#include "broker/shard/publisher_flow.h"

#include <algorithm>
#include <utility>

namespace coney {

bool PublisherFlow::holds(QueueId queue, const Backlog& backlog, ConnectionId publisher, Time now) {
  const auto [place, is_new] = queues_.try_emplace(queue);
  Behind& behind = place->second;
  if (is_new) behind = {.mark = backlog.work(), .delivered = backlog.delivered, .judged_at = now};
  behind.is_fed = true;
  if (!behind.is_fast || backlog.work() <= behind.mark + kSlack) return false;
  if (behind.held.empty() || behind.held.back() != publisher) behind.held.push_back(publisher);
  return true;
}

// False: nobody publishes to it any more.
bool PublisherFlow::follow(Behind& queue, const Backlog& backlog, Time now) {
  const std::uint64_t delivered =
      backlog.delivered - std::exchange(queue.delivered, backlog.delivered);
  const std::uint64_t done =
      delivered * backlog.work() / std::max<std::uint64_t>(backlog.messages, 1);
  queue.done += done;
  // A little less comes in than goes out, so that a queue which has grown gets short again.
  queue.mark = queue.is_fast ? std::min(queue.mark - std::min(queue.mark, done / 8), backlog.work())
                             : backlog.work();
  if (now < queue.judged_at + kInterval) return true;
  const std::chrono::duration<double> passed = now - std::exchange(queue.judged_at, now);
  rate_ -= queue.rate;
  queue.rate = static_cast<std::uint64_t>(static_cast<double>(std::exchange(queue.done, 0)) /
                                          passed.count());
  rate_ += queue.rate;
  // Not for the sake of other queues that are much faster.
  queue.is_fast = rate_ >= kFast && queue.rate >= std::max(rate_ / queues_.size() / 4, kFastEach);
  return std::exchange(queue.is_fed, false) || !queue.held.empty();
}

std::vector<ConnectionId> PublisherFlow::release(
    const std::function<std::optional<Backlog>(QueueId)>& backlog_of, Time now) {
  std::vector<ConnectionId> released;
  for (auto at = queues_.begin(); at != queues_.end();) {
    Behind& queue = at->second;
    if (!queue.is_fast && now < queue.judged_at + kInterval) {
      ++at;
      continue;
    }
    const std::optional<Backlog> backlog = backlog_of(at->first);
    const bool stays = backlog && follow(queue, *backlog, now);
    if (!stays || !queue.is_fast || backlog->work() <= queue.mark) {
      released.insert(released.end(), queue.held.begin(), queue.held.end());
      queue.held.clear();
    }
    if (!stays) rate_ -= queue.rate;
    at = stays ? std::next(at) : queues_.erase(at);
  }
  return released;
}

}  // namespace coney
