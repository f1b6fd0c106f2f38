#include "broker/replication/held_messages.h"

#include <iterator>

namespace coney {

void HeldMessages::add(QueuePosition position, ProxyConsumer consumer) {
  const auto next = runs_.upper_bound(position);
  if (next != runs_.begin()) {
    Run& before = std::prev(next)->second;
    if (position == before.end && consumer == before.consumer) ++before.end;
    if (position < before.end) return;
  }
  runs_.emplace_hint(next, position, Run{position + 1, consumer});
}

void HeldMessages::begin_run_at(QueuePosition position) {
  const auto next = runs_.lower_bound(position);
  if (next == runs_.begin()) return;
  Run& before = std::prev(next)->second;
  if (before.end <= position) return;
  runs_.emplace_hint(next, position, before);
  before.end = position;
}

std::vector<PositionRange> HeldMessages::remove(QueuePosition first, std::uint64_t count) {
  begin_run_at(first);
  begin_run_at(first + count);
  std::vector<PositionRange> removed;
  for (auto run = runs_.lower_bound(first); run != runs_.end() && run->first - first < count;
       run = runs_.erase(run)) {
    if (removed.empty() || removed.back().last + 1 != run->first)
      removed.push_back({run->first, run->first});
    removed.back().last = run->second.end - 1;
  }
  return removed;
}

bool HeldMessages::contains(QueuePosition position) const {
  const auto next = runs_.upper_bound(position);
  return next != runs_.begin() && position < std::prev(next)->second.end;
}

std::vector<HeldMessage> HeldMessages::all() const {
  std::vector<HeldMessage> held;
  for (const auto& [first, run] : runs_) {
    for (QueuePosition at = first; at != run.end; ++at) held.push_back({at, run.consumer});
  }
  return held;
}

}  // namespace coney
