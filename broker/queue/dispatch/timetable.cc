#include "broker/queue/dispatch/timetable.h"

#include <algorithm>
#include <functional>
#include <numeric>
#include <utility>

namespace coney {

void Timetable::add(QueuePosition position, std::uint64_t time) {
  if (!waiting_.insert(position)) return;
  by_level_.resize(std::max<std::size_t>(by_level_.size(), level_of(position) + 1U));
  ++by_level_[level_of(position)];
  push({time, position});
}

void Timetable::push(Due due) {
  ++entries_;
  recent_.push_back(due);
  std::ranges::push_heap(recent_, std::greater<>());
  if (recent_.size() < kRunLength) return;
  std::ranges::sort(recent_);
  Run& run = runs_.emplace_back();
  for (const Due& each : std::exchange(recent_, {})) {
    run.times.push(each.time);
    run.positions.push(each.position);
  }
  run.times.shrink_to_fit();
  run.positions.shrink_to_fit();
  std::ranges::push_heap(runs_, std::greater<>(), &Run::front);
}

bool Timetable::is_first_recent() const {
  assert(entries_ != 0);
  return runs_.empty() || (!recent_.empty() && recent_.front() < runs_.front().front());
}

void Timetable::pop() {
  if (is_first_recent()) {
    std::ranges::pop_heap(recent_, std::greater<>());
    recent_.pop_back();
  } else {
    std::ranges::pop_heap(runs_, std::greater<>(), &Run::front);
    runs_.back().pop();
    if (runs_.back().times.empty()) {
      runs_.pop_back();
    } else {
      std::ranges::push_heap(runs_, std::greater<>(), &Run::front);
    }
  }
  --entries_;
}

bool Timetable::remove(QueuePosition position) {
  if (!waiting_.erase(position)) return false;
  --by_level_[level_of(position)];
  if (entries_ > 2 * (size() + kRunLength)) drop_removed();
  return true;
}

void Timetable::drop_removed() {
  entries_ = recent_.size();
  for (Run& run : std::exchange(runs_, {})) {
    for (; !run.times.empty(); run.pop()) {
      if (contains(run.front().position)) push(run.front());
    }
  }
}

std::optional<std::uint64_t> Timetable::next_time() {
  while (entries_ != 0 && !contains(first().position)) pop();
  return entries_ == 0 ? std::nullopt : std::optional(first().time);
}

std::optional<QueuePosition> Timetable::take_due(std::uint64_t now) {
  if (entries_ == 0 || first().time > now || next_time().value_or(UINT64_MAX) > now)
    return std::nullopt;
  const QueuePosition position = first().position;
  pop();
  remove(position);
  return position;
}

std::vector<std::uint64_t> Timetable::count_by(std::span<const std::uint64_t> times) const {
  std::vector<std::uint64_t> counts(times.size() + 1);
  const auto count = [&](Due due, std::uint64_t weight) {
    if (entries_ != size() && !contains(due.position)) return;
    counts[static_cast<std::size_t>(std::ranges::lower_bound(times, due.time) - times.begin())] +=
        weight;
  };
  for (const Due& each : recent_) count(each, 1);
  const std::uint64_t stride = entries_ / (kSampledRuns * kRunLength + 1) + 1;
  for (std::size_t n = 0; n < runs_.size(); n += stride) {
    for (Run run = runs_[n]; !run.times.empty(); run.pop())
      count(run.front(), std::min<std::uint64_t>(stride, runs_.size() - n));
  }
  const auto sum = [&] { return std::accumulate(counts.begin(), counts.end(), std::uint64_t{0}); };
  const std::uint64_t sampled = std::max<std::uint64_t>(sum(), 1);
  for (std::uint64_t& each : counts) each = each * size() / sampled;
  *std::ranges::max_element(counts) += size() - sum();
  return counts;
}

}  // namespace coney
