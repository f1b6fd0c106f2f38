#include "broker/protocols/mqtt/state/share_counts.h"

#include <cassert>

#include "broker/protocols/mqtt/state/queue_names.h"
#include "broker/protocols/mqtt/state/session_queues.h"

namespace coney {
namespace {

constexpr std::uint64_t kUntilOverdue = 5000;  // Milliseconds.

}  // namespace

void ShareCounts::change(const Shares& before, const Shares& now) {
  for (const SharedSubscription& share : now) {
    ++counts_[share.filter];
    unused_.erase(share.filter);
  }
  for (const SharedSubscription& share : before) {
    const auto count = counts_.find(share.filter);
    assert(count != counts_.end());
    if (--count->second != 0) continue;
    counts_.erase(count);
    unused_[share.filter] = shard_.uptime() + kUntilOverdue;
  }
}

void ShareCounts::clean_up(const Shares& left, std::function<void()> then) {
  Countdown countdown(std::move(then));
  for (const SharedSubscription& share : left) {
    if (unused_.contains(share.filter))
      delete_unused_session_queue(shard_, vhost_, shared_queue_name(share.filter), countdown.add());
  }
}

void ShareCounts::clean_up_overdue() {
  std::erase_if(unused_, [this](const auto& each) {
    return !find_queue_in(shard_, vhost_, shared_queue_name(each.first));
  });
  for (auto& [filter, due] : unused_) {
    if (shard_.uptime() < due) continue;
    due = shard_.uptime() + kUntilOverdue;
    delete_unused_session_queue(shard_, vhost_, shared_queue_name(filter), [] {});
  }
}

}  // namespace coney
