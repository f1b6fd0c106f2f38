#pragma once
// Lists the topics of a KeyedIndex that match a filter. The index may change between the calls.
// Pure.
//
// If some values are only on disk, a search that may choose goes by position, so that it reads each
// chunk once. It then ends where the log ended when it began.

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "broker/protocols/mqtt/state/keyed_index.h"

namespace coney {

class TopicSearch {
 public:
  // `from` is empty, or rest() of an earlier search with that filter, on any node. The index
  // outlives the search.
  TopicSearch(const KeyedIndex& index, std::string filter, const std::string& from,
              bool may_choose_order);

  // Returns null at the end, and when it has used `steps` up.
  const std::string* next(std::size_t& steps);
  // Returns nullopt once next() has found the end.
  std::optional<std::string> rest() const;

 private:
  const std::string* next_by_topic(std::size_t& steps);
  const std::string* next_by_position(std::size_t& steps);
  const std::string* next_with_features(const std::string& from) const;
  void collect_if_few(std::size_t& steps);

  const KeyedIndex& index_;
  const std::string filter_;
  const std::vector<TopicLookup::Feature> features_;
  std::optional<std::string> topic_;
  QueuePosition position_ = 0, end_ = 0;           // The end is 0 for the order of topics.
  std::optional<std::vector<QueuePosition>> few_;  // All matches, ascending.
  bool has_collected_ = false;
};

}  // namespace coney
