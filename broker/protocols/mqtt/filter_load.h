#pragma once
// What the filters of one session cost every shard of every node. Pure.

#include <algorithm>
#include <string_view>

#include "protocols/limits.h"

namespace coney {

class FilterLoad {
 public:
  void add(std::string_view filter) {
    ++filters_;
    levels_ += levels_of(filter);
    bytes_ += filter.size();
  }
  void remove(std::string_view filter) {
    --filters_;
    levels_ -= levels_of(filter);
    bytes_ -= filter.size();
  }
  // Adds the filter, or returns false if that would pass a limit.
  bool try_to_add(std::string_view filter) {
    const std::size_t levels = levels_of(filter);
    if (levels > limit::kLevelsOfFilter || filters_ >= limit::kFiltersOfSession ||
        levels_ + levels > limit::kLevelsOfSession ||
        bytes_ + filter.size() > limit::kFilterBytesOfSession)
      return false;
    add(filter);
    return true;
  }

  // The spare memory that one shard needs for the filter that was added last.
  std::size_t unusual_cost_of(std::string_view filter) const {
    constexpr std::size_t kBytesOfLevel = 128, kBytesOfBinding = 512;
    const std::size_t levels = levels_of(filter);
    const bool is_usual = levels <= limit::kUsualLevelsOfFilter &&
                          levels_ <= limit::kUsualLevelsOfSession &&
                          filter.size() <= limit::kUsualFilter;
    return is_usual ? 0 : kBytesOfBinding + kBytesOfLevel * levels + 2 * filter.size();
  }

 private:
  // Each word of the binding key takes a node of the exchange's trie.
  static std::size_t levels_of(std::string_view filter) {
    const auto separates = [](char each) { return each == '/' || each == '.'; };
    return 1 + static_cast<std::size_t>(std::ranges::count_if(filter, separates));
  }

  std::size_t filters_ = 0, levels_ = 0, bytes_ = 0;
};

}  // namespace coney
