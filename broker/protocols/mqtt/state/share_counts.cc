#include "broker/protocols/mqtt/state/share_counts.h"

#include <cassert>
#include <charconv>

#include "broker/protocols/mqtt/state/queue_names.h"
#include "broker/protocols/mqtt/state/session_queues.h"
#include "broker/protocols/mqtt/state/session_table.h"

namespace coney {
namespace {

constexpr std::uint64_t kUntilOverdue = 5000;  // Milliseconds.

// A mark is a tombstone, so it leaves the log by itself. The queue's id and the filter follow.
constexpr std::string_view kRetires{"\0retires ", 9};

std::string key_of_mark(StoredQueueId queue, const std::string& filter) {
  return std::string(kRetires) + std::to_string(std::to_underlying(queue)) + filter;
}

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
    unused_[share.filter] = table_.shard.uptime() + kUntilOverdue;
  }
}

void ShareCounts::on_other_key(std::string_view key) {
  if (!key.starts_with(kRetires)) return;
  const char* const end = key.data() + key.size();
  std::uint64_t id = 0;
  std::string filter(std::from_chars(key.data() + kRetires.size(), end, id).ptr, end);
  if (!counts_.contains(filter))
    retired_[{std::move(filter), StoredQueueId{id}}] = table_.shard.uptime() + kUntilOverdue;
}

void ShareCounts::clean_up(const Shares& left, std::function<void()> then) {
  Countdown countdown(std::move(then));
  for (const SharedSubscription& share : left) {
    if (unused_.contains(share.filter)) retire(share.filter, countdown.add());
  }
}

void ShareCounts::make_room(const Shares& joined, std::function<void()> then) {
  Countdown countdown(std::move(then));
  for (const SharedSubscription& share : joined) delete_retired(share.filter, countdown.add());
}

void ShareCounts::clean_up_overdue() {
  const std::uint64_t now = table_.shard.uptime();
  const auto queue_of = [this](const std::string& filter) {
    return find_queue_in(table_.shard, table_.vhost, shared_queue_name(filter));
  };
  std::erase_if(unused_, [&](const auto& each) { return !queue_of(each.first); });
  for (auto& [filter, due] : unused_) {
    if (now < due) continue;
    due = now + kUntilOverdue;
    retire(filter, [] {});
  }
  // Only the topology can tell a deleted queue from one that this node has yet to learn of.
  for (auto& [retired, due] : retired_) {
    if (now < due) continue;
    due = UINT64_MAX;
    delete_retired(retired.first, [] {});
  }
}

// A client of another protocol may still consume from the queue.
void ShareCounts::retire(const std::string& filter, const std::function<void()>& then) {
  const CatalogQueue* queue = find_queue_in(table_.shard, table_.vhost, shared_queue_name(filter));
  if (!queue || !queue->id.valid()) return then();
  const auto mark = [this, filter, id = queue->stored_id, then] {
    table_.log->write({key_of_mark(id, filter)},
                      [this, filter, then] { delete_retired(filter, then); });
  };
  ask_if_unused(table_.shard, queue->id,
                [mark = table_.if_alive(mark), then = table_.if_alive(then)](bool is_unused) {
                  is_unused ? mark() : then();
                });
}

// Tries until the subscription has no retired queue.
void ShareCounts::delete_retired(const std::string& filter, std::function<void()> then) {
  constexpr std::uint64_t kAfterFailure = 1000;  // Milliseconds.
  const auto first = retired_.lower_bound({filter, StoredQueueId{}});
  if (first == retired_.end() || first->first.first != filter) return then();
  const auto again = [this, filter, then = std::move(then)] { delete_retired(filter, then); };
  const auto deleted = table_.if_alive([this, retired = first->first, again] {
    retired_.erase(retired);
    again();
  });
  const auto failed = table_.if_alive([this, again] { table_.after(kAfterFailure, again); });
  delete_queue_by_id(table_.shard, {table_.vhost, shared_queue_name(filter), first->first.second},
                     [deleted, failed](bool is_gone) { is_gone ? deleted() : failed(); });
}

}  // namespace coney
