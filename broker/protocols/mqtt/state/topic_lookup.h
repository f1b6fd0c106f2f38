#pragma once
// Finds topics by their levels and by the positions of their messages. The order of topics alone
// does not help with the levels behind a wildcard. Pure.

#include <cstdint>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "broker/base/sorted_blocks.h"
#include "persistence/stored_ids.h"

namespace coney {

class TopicLookup {
 public:
  // The hash of a level with its depth, or the number of levels.
  using Feature = std::uint64_t;
  using Placed = std::pair<QueuePosition, const std::string*>;

  // Every topic that the filter matches has all of these.
  static std::vector<Feature> features_of(std::string_view filter);

  // The string has to stay at its address until it is removed.
  void add(const std::string& topic, QueuePosition position);
  void remove(const std::string& topic, QueuePosition position);

  // Both return the first one from `from` on, or null.
  const std::string* next_with(Feature feature, const std::string& from) const;
  const Placed* next_at(QueuePosition from) const {
    return by_position_.lower_bound({from, nullptr});
  }

 private:
  using Posting = std::pair<Feature, const std::string*>;
  struct ByTopic {
    bool operator()(const Posting& a, const Posting& b) const {
      return std::tie(a.first, *a.second) < std::tie(b.first, *b.second);
    }
  };
  struct ByPosition {
    bool operator()(const Placed& a, const Placed& b) const { return a.first < b.first; }
  };

  SortedBlocks<Posting, ByTopic> by_feature_;
  SortedBlocks<Placed, ByPosition> by_position_;
};

}  // namespace coney
