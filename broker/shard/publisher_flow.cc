#include "broker/shard/publisher_flow.h"

#include <algorithm>
#include <utility>

namespace coney {

bool PublisherFlow::holds(QueueId queue, const Backlog& backlog, ConnectionId publisher, Time now) {
  const auto [place, is_new] = queues_.try_emplace(queue);
  Behind& behind = place->second;
  if (is_new) behind = {.mark = backlog.work(), .delivered = backlog.delivered, .judged_at = now};
  behind.behind_at = now;
  if (!behind.is_fast || backlog.work() <= behind.mark + kSlack) return false;
  if (behind.held.empty() || behind.held.back() != publisher) behind.held.push_back(publisher);
  return true;
}

void PublisherFlow::follow(Behind& queue, const Backlog& backlog, Time now) {
  const std::uint64_t delivered = backlog.delivered - std::min(backlog.delivered, queue.delivered);
  const std::uint64_t done =
      backlog.messages == 0 ? delivered : delivered * backlog.work() / backlog.messages;
  queue.delivered = backlog.delivered;
  queue.done += done;
  if (done != 0) queue.delivered_at = now;
  // Slightly fewer messages enter than leave, so that a queue which has grown shrinks again.
  const std::uint64_t lower =
      queue.is_fast ? queue.mark - std::min(queue.mark, done / 4) : UINT64_MAX;
  queue.mark = std::max(std::min(lower, backlog.work()), Backlog::kBehindFrom);
  if (now < queue.judged_at + kInterval) return;
  const std::chrono::duration<double> passed = now - std::exchange(queue.judged_at, now);
  const auto rate = static_cast<std::uint64_t>(static_cast<double>(std::exchange(queue.done, 0)) /
                                               passed.count());
  rate_ -= queue.rate;
  // The rate is smoothed, because slow consumers also take their messages in bursts.
  queue.rate = (7 * queue.rate + rate) / 8;
  rate_ += queue.rate;
  // A queue does not count as fast merely because other queues are much faster.
  const std::uint64_t enough = std::max(rate_ / queues_.size() / 4, kFastEach);
  queue.is_fast = rate_ >= kFast && queue.rate >= enough && now < queue.delivered_at + kStopped;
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
    const bool stays = backlog && now < queue.behind_at + kForgotten;
    if (stays) follow(queue, *backlog, now);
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
