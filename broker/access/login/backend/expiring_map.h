#pragma once
// A bounded map whose entries all live for the same time. When it is full, the oldest entry goes.
// Its owner provides the time and any locking.

#include <chrono>
#include <deque>
#include <string>
#include <unordered_map>
#include <utility>

namespace coney {

template <typename T>
class ExpiringMap {
 public:
  using Clock = std::chrono::steady_clock;

  ExpiringMap(Clock::duration lifetime, std::size_t capacity)
      : lifetime_(lifetime), capacity_(capacity) {}

  // The result is valid until the next call.
  T* find(const std::string& key, Clock::time_point now) {
    expire(now);
    const auto found = values_.find(key);
    return found == values_.end() ? nullptr : &found->second;
  }

  // An entry that is there already keeps its value and its age. REQUIRES: `now` never goes back.
  // NOLINTNEXTLINE(performance-unnecessary-value-param): try_emplace() moves the value.
  void add(const std::string& key, T value, Clock::time_point now) {
    expire(now);
    const auto [entry, is_new] = values_.try_emplace(key, std::move(value));
    if (is_new) by_age_.emplace_back(now, &entry->first);
    if (values_.size() > capacity_) drop_oldest();
  }

  void expire(Clock::time_point now) {
    while (!by_age_.empty() && by_age_.front().first + lifetime_ <= now) drop_oldest();
  }

  void clear() {
    by_age_.clear();
    values_.clear();
  }

 private:
  void drop_oldest() {
    values_.erase(values_.find(*by_age_.front().second));
    by_age_.pop_front();
  }

  const Clock::duration lifetime_;
  const std::size_t capacity_;
  std::unordered_map<std::string, T> values_;
  std::deque<std::pair<Clock::time_point, const std::string*>> by_age_;
};

}  // namespace coney
