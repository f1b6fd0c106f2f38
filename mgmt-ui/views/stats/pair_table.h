#pragma once
// What two objects have had to do with each other, found from either: an exchange and a queue, a
// channel and an exchange. Counts only grow. Used by the management's thread; pointers live until
// the next change.

#include <array>
#include <map>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "mgmt-ui/views/stats/counts.h"
#include "mgmt-ui/views/stats/history.h"

namespace coney::management {

// Long enough for rates; samples that are asked for further back are those of the beginning.
inline constexpr std::array<Resolution, 1> kShortPlan{{{5, 25}}};

template <typename Left, typename Right>
class PairTable {
 public:
  struct Row {
    Left left;
    Right right;
    MessageCounts counts{};
    std::unique_ptr<History> history;  // kMessageColumns wide
  };
  using Rows = std::vector<const Row*>;

  // What comes to more than `most` pairs is not kept.
  PairTable(std::size_t most, HistoryBudget& budget) : most_(most), budget_(budget) {}

  void add(const Left& left, const Right& right, const MessageCounts& more, Second now) {
    auto found = rows_.find({left, right});
    if (found == rows_.end()) {
      if (rows_.size() >= most_) return;
      found = rows_.emplace(std::pair(left, right), Row{left, right, {}, nullptr}).first;
      by_right_.emplace(right, left);
    }
    Row& row = found->second;
    for (std::size_t column = 0; column != more.size(); ++column)
      row.counts[column] += more[column];
    if (!row.history) row.history = std::make_unique<History>(kShortPlan, kMessageColumns, budget_);
    row.history->record(now, row.counts);
  }

  Rows of_left(const Left& left) const {
    Rows found;
    for (auto at = rows_.lower_bound({left, Right()}); at != rows_.end() && at->first.first == left;
         ++at) {
      found.push_back(&at->second);
    }
    return found;
  }
  Rows of_right(const Right& right) const {
    Rows found;
    for (auto at = by_right_.lower_bound({right, Left()});
         at != by_right_.end() && at->first == right; ++at) {
      found.push_back(&rows_.at({at->second, right}));
    }
    return found;
  }

  void forget_left(const Left& left) {
    for (const Row* row : of_left(left)) forget(*row);
  }
  void forget_right(const Right& right) {
    for (const Row* row : of_right(right)) forget(*row);
  }
  template <typename Wanted>
  void keep(Wanted wanted) {
    Rows others;
    for (const auto& [key, row] : rows_) {
      if (!wanted(row)) others.push_back(&row);
    }
    for (const Row* row : others) forget(*row);
  }
  template <typename Visit>
  void for_each_history(Visit visit) const {
    for (const auto& [key, row] : rows_) visit(*row.history);
  }

 private:
  void forget(const Row& row) {
    const std::pair key(row.left, row.right);
    by_right_.erase({key.second, key.first});
    rows_.erase(key);
  }

  const std::size_t most_;
  HistoryBudget& budget_;
  std::map<std::pair<Left, Right>, Row> rows_;  // by the smallest Left() and Right() first
  std::set<std::pair<Right, Left>> by_right_;
};

}  // namespace coney::management
