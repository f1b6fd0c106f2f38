#include "broker/protocols/mqtt/state/share_counts.h"

#include <cassert>
#include <charconv>
#include <ranges>

#include "broker/client/submit.h"
#include "broker/protocols/mqtt/state/queue_names.h"
#include "broker/protocols/mqtt/state/session_queues.h"
#include "broker/protocols/mqtt/state/session_table.h"

namespace coney {
namespace {

// All are milliseconds.
constexpr std::uint64_t kUntilOverdue = 5000, kUntilDenied = 6000, kAfterFailure = 1000;

// From reading the log to the deadline of a deletion.
constexpr std::chrono::milliseconds kTimeToDelete{1000};

// Marks and denials are tombstones, so they leave the log by themselves. The queue's id and the
// filter follow. A denial's epoch is the position up to which the queue's marks do not count.
constexpr std::string_view kRetires{"\0retires ", 9}, kKeeps{"\0keeps ", 7};

std::string key_of(std::string_view kind, const std::pair<std::string, StoredQueueId>& queue) {
  return std::string(kind) + std::to_string(std::to_underlying(queue.second)) + queue.first;
}

std::pair<std::string, StoredQueueId> queue_in_mark(std::string_view key) {
  const char* const end = key.data() + key.size();
  std::uint64_t id = 0;
  std::string filter(std::from_chars(key.data() + kRetires.size(), end, id).ptr, end);
  return {std::move(filter), StoredQueueId{id}};
}

// Returns the entries of all queues that the subscription has had.
auto entries_of_filter(const auto& by_queue, const std::string& filter) {
  return std::ranges::subrange(by_queue.lower_bound({filter, StoredQueueId{}}),
                               by_queue.upper_bound({filter, StoredQueueId{UINT64_MAX}}));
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
  const Marked queue = queue_in_mark(key);
  const QueuePosition position = table_.log->index().entries().find(key)->second.position;
  if (!counts_.contains(queue.first)) {
    const std::uint64_t now = table_.shard.uptime();
    retired_[queue] = {position, now + kUntilOverdue, now + kUntilDenied};
    doubtful_.erase(queue);
  } else if (!retired_.contains(queue) && !doubtful_.contains(queue)) {
    deny(queue, position);
  }
}

const CatalogQueue* ShareCounts::queue_of(const std::string& filter) const {
  return find_queue_in(table_.shard, table_.vhost, shared_queue_name(filter));
}

// ---- doubtful marks ----

void ShareCounts::on_reload() {
  const KeyedIndex::Entries& entries = table_.log->index().entries();
  for (auto mark = entries.lower_bound(kRetires);
       mark != entries.end() && mark->first.starts_with(kRetires); ++mark) {
    const Marked queue = queue_in_mark(mark->first);
    if (!retired_.contains(queue)) doubt(queue, mark->second.position);
  }
}

void ShareCounts::doubt(const Marked& queue, QueuePosition mark) {
  doubtful_[queue] = {.position = mark, .denies_at = table_.shard.uptime() + kUntilDenied};
}

// The log's observer must not write.
void ShareCounts::deny(const Marked& queue, QueuePosition mark) {
  table_.after(0, [this, key = key_of(kKeeps, queue), mark] {
    table_.log->write({key, {.epoch = mark}}, [] {});
  });
}

bool ShareCounts::is_denied(const Marked& queue, QueuePosition mark) const {
  const KeyedIndex::Entries& entries = table_.log->index().entries();
  const auto denial = entries.find(key_of(kKeeps, queue));
  return denial != entries.end() && denial->second.version.epoch >= mark;
}

void ShareCounts::repeat_doubtful_marks(const Shares& joined) {
  std::vector<std::string> marks;
  for (const SharedSubscription& share : joined) {
    for (const auto& [queue, mark] : entries_of_filter(doubtful_, share.filter)) {
      if (!counts_.contains(share.filter) && !is_denied(queue, mark.position))
        marks.push_back(key_of(kRetires, queue));
    }
  }
  for (const std::string& mark : marks) table_.log->write({mark}, [] {});
}

// After the topology's answer, this node has learnt of each queue that the known marks name, and of
// each deletion that was made before the question.
void ShareCounts::settle_doubts() {
  const std::uint64_t now = table_.shard.uptime();
  for (auto& [queue, mark] : doubtful_) {
    if (!counts_.contains(queue.first)) unused_.try_emplace(queue.first, now);
    if (is_denied(queue, mark.position)) {
      mark.denied_at = std::min(mark.denied_at, now);
    } else if (now >= mark.denies_at && mark.denied_at == UINT64_MAX) {
      mark.denies_at = now + kUntilDenied;
      deny(queue, mark.position);
    }
  }
  const auto settle = table_.if_alive([this, now, known = table_.log->index().end()] {
    std::erase_if(doubtful_, [&](const auto& each) {
      const auto& [marked, mark] = each;
      const CatalogQueue* queue = queue_of(marked.first);
      if (!queue || queue->stored_id != marked.second) return mark.position < known;
      return mark.denied_at < now &&
             std::chrono::milliseconds(now - mark.denied_at) > kTimeToDelete;
    });
  });
  submit(table_.shard, PermittedCommand::catching_up(),
         table_.shard.back_here<TopologyAnswer>([settle](const TopologyAnswer& answer) {
           if (!answer.error) settle();
         }));
}

// ---- deleting ----

void ShareCounts::clean_up(const Shares& left, std::function<void()> then) {
  Countdown countdown(std::move(then));
  for (const SharedSubscription& share : left) {
    if (unused_.contains(share.filter)) retire(share.filter, countdown.add());
  }
}

void ShareCounts::make_room(const Shares& joined, std::function<void()> then) {
  Countdown countdown(std::move(then));
  for (const SharedSubscription& share : joined) await_room(share.filter, countdown.add());
}

// Tries until the subscription has neither a retired queue nor a doubtful mark. The log is read
// first, because other nodes may have denied the mark.
void ShareCounts::await_room(const std::string& filter, const std::function<void()>& then) {
  constexpr std::uint64_t kLookAgain = 100;  // Milliseconds.
  const auto again = [this, filter, then] { await_room(filter, then); };
  if (entries_of_filter(retired_, filter).empty())
    return entries_of_filter(doubtful_, filter).empty() ? then() : table_.after(kLookAgain, again);
  const auto deadline = table_.shard.is_in_cluster()
                            ? std::optional(table_.shard.now() + kTimeToDelete)
                            : std::nullopt;
  table_.log->catch_up([this, filter, deadline, again](bool is_current) {
    is_current ? delete_retired(filter, deadline, again) : table_.after(kAfterFailure, again);
  });
}

void ShareCounts::clean_up_overdue() {
  const std::uint64_t now = table_.shard.uptime();
  if (!doubtful_.empty()) settle_doubts();
  std::erase_if(unused_, [&](const auto& each) { return !queue_of(each.first); });
  for (auto& [filter, due] : unused_) {
    if (now < due) continue;
    due = now + kUntilOverdue;
    retire(filter, [] {});
  }
  // Only the topology can tell a deleted queue from one that this node has yet to learn of.
  std::vector<std::string> overdue;
  for (auto& [retired, mark] : retired_) {
    if (now < mark.deletes_at) continue;
    mark.deletes_at = UINT64_MAX;
    overdue.push_back(retired.first);
  }
  for (const std::string& filter : overdue) await_room(filter, [] {});
}

// A client of another protocol may still consume from the queue.
void ShareCounts::retire(const std::string& filter, const std::function<void()>& then) {
  const CatalogQueue* queue = queue_of(filter);
  if (!queue || !queue->id.valid()) return then();
  const auto mark = [this, filter, id = queue->stored_id, then] {
    table_.log->write({key_of(kRetires, {filter, id})},
                      [this, filter, then] { await_room(filter, then); });
  };
  ask_if_unused(table_.shard, queue->id,
                [mark = table_.if_alive(mark), then = table_.if_alive(then)](bool is_unused) {
                  is_unused ? mark() : then();
                });
}

// Makes one attempt with the subscription's first retired queue.
void ShareCounts::delete_retired(const std::string& filter, std::optional<ChangeLog::Time> deadline,
                                 const std::function<void()>& then) {
  const auto queues = entries_of_filter(retired_, filter);
  if (queues.empty()) return then();
  const auto [retired, mark] = queues.front();
  if (is_denied(retired, mark.position)) {
    retired_.erase(retired);
    doubt(retired, mark.position);
    return then();
  }
  const auto deleted = table_.if_alive([this, retired, then] {
    retired_.erase(retired);
    then();
  });
  // In a slow cluster, each attempt may miss its deadline.
  const auto failed = table_.if_alive([this, retired, mark, then] {
    if (counts_.contains(retired.first) && table_.shard.uptime() >= mark.denies_at)
      deny(retired, mark.position);
    table_.after(kAfterFailure, then);
  });
  delete_queue_by_id(table_.shard,
                     {table_.vhost, shared_queue_name(filter), retired.second, {}, {}, deadline},
                     [deleted, failed](bool is_gone) { is_gone ? deleted() : failed(); });
}

}  // namespace coney
