// An ordered map whose copies share their unchanged blocks; see shared.h. A copy takes one pointer
// for each block of up to 128 entries. It is read like a std::map.
#pragma once

#include <algorithm>
#include <cassert>
#include <cstddef>
#include <utility>
#include <vector>

#include "broker/base/shared/shared.h"

namespace coney {

template <typename Key, typename Value>
class SharedSortedMap {
  using Entry = std::pair<Key, Value>;
  using Block = std::vector<Entry>;

 public:
  // NOLINTBEGIN(readability-identifier-naming): the standard library has these names.
  using key_type = Key;
  using mapped_type = Value;
  // NOLINTEND(readability-identifier-naming)
  struct Iterator {
    const Shared<Block>* block = nullptr;
    std::ptrdiff_t index = 0;

    const Entry& operator*() const { return (*block)->begin()[index]; }
    const Entry* operator->() const { return &**this; }
    Iterator& operator++() {
      if (++index == std::ssize(**block)) *this = {block + 1, 0};
      return *this;
    }
    bool operator==(const Iterator&) const = default;
  };

  bool empty() const { return blocks_.empty(); }
  Iterator begin() const { return {blocks_.data()}; }
  Iterator end() const { return {blocks_.data() + blocks_.size()}; }

  template <typename Sought = Key>
  Iterator lower_bound(const Sought& key) const {
    const auto is_before = [&key](const Entry& entry) { return entry.first < key; };
    const auto block = std::ranges::partition_point(
        blocks_, [&](const Shared<Block>& each) { return is_before(each->back()); });
    if (block == blocks_.end()) return end();
    return {&*block, std::ranges::partition_point(**block, is_before) - (*block)->begin()};
  }
  template <typename Sought = Key>
  Iterator find(const Sought& key) const {
    const Iterator found = lower_bound(key);
    return found != end() && found->first == key ? found : end();
  }
  template <typename Sought = Key>
  bool contains(const Sought& key) const {
    return find(key) != end();
  }
  // REQUIRES: contains(key)
  const Value& at(const Key& key) const {
    assert(contains(key));
    return find(key)->second;
  }

  void put(const Key& key, Value value) {
    constexpr std::ptrdiff_t kHalf = 64;
    erase(key);
    Iterator place = lower_bound(key);
    if (place == end()) {
      if (empty()) blocks_.push_back(Shared<Block>::make());
      place = {&blocks_.back(), std::ssize(*blocks_.back())};
    }
    const auto block = block_of(place);
    Block& entries = block->edit();
    entries.emplace(entries.begin() + place.index, key, std::move(value));
    if (std::ssize(entries) < 2 * kHalf) return;
    blocks_.emplace(block + 1)->edit().assign(entries.begin() + kHalf, entries.end());
    entries.resize(kHalf);
  }
  void erase(const Key& key) {
    const Iterator place = find(key);
    if (place == end()) return;
    Block& entries = block_of(place)->edit();
    entries.erase(entries.begin() + place.index);
    if (entries.empty()) blocks_.erase(block_of(place));
  }

 private:
  auto block_of(Iterator place) { return blocks_.begin() + (place.block - blocks_.data()); }

  std::vector<Shared<Block>> blocks_;  // None is empty.
};

}  // namespace coney
