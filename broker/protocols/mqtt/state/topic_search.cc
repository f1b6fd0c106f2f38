#include "broker/protocols/mqtt/state/topic_search.h"

#include <algorithm>
#include <utility>

#include "amqp/wire.h"
#include "protocols/mqtt/topic.h"

namespace coney {
namespace {

// Returns a key before which no further key can match, or nullopt if none can match at all.
// REQUIRES: the filter does not match `key`.
std::optional<std::string> next_candidate(std::string_view key, std::string_view filter) {
  for (std::size_t begin = 0; begin <= key.size();) {
    const std::string_view parent = key.substr(0, begin), rest = key.substr(begin);
    const std::string_view level = rest.substr(0, rest.find('/'));
    const std::string_view wanted = filter.substr(0, filter.find('/'));
    if (wanted == "#") break;
    if (wanted != "+" && wanted != level) {
      const std::string child = std::string(wanted) + '/';
      if (rest < child) return std::string(parent).append(rest < wanted ? wanted : child);
      if (parent.empty()) return std::nullopt;
      return std::string(parent.substr(0, begin - 1)) + static_cast<char>('/' + 1);
    }
    begin += level.size() + 1;
    if (wanted.size() == filter.size() && begin <= key.size())
      return std::string(key.substr(0, begin - 1)) + static_cast<char>('/' + 1);
    filter.remove_prefix(std::min(filter.size(), wanted.size() + 1));
  }
  return std::string(key) + '\0';
}

}  // namespace

TopicSearch::TopicSearch(const KeyedIndex& index, std::string filter, const std::string& from,
                         bool may_choose_order)
    : index_(index),
      filter_(std::move(filter)),
      features_(TopicLookup::features_of(filter_)),
      topic_(from) {
  if (!may_choose_order) return;
  if (from.empty() && !index.is_all_cached()) end_ = index.end();
  if (!from.starts_with('\0')) return;
  amqp::Decoder numbers(std::string_view(from).substr(1));
  position_ = numbers.u64();
  end_ = numbers.u64();
}

// No topic begins with NUL.
std::optional<std::string> TopicSearch::rest() const {
  if (end_ == 0) return topic_;
  if (position_ >= end_) return std::nullopt;
  std::string place(1, '\0');
  amqp::Encoder numbers(place);
  numbers.u64(position_);
  numbers.u64(end_);
  return place;
}

const std::string* TopicSearch::next(std::size_t& steps) {
  return end_ == 0 ? next_by_topic(steps) : next_by_position(steps);
}

const std::string* TopicSearch::next_with_features(const std::string& from) const {
  const std::string* topic = &from;
  for (const TopicLookup::Feature feature : features_) {
    if (topic) topic = index_.topics().next_with(feature, *topic);
  }
  if (topic != &from) return topic;
  const auto entry = index_.entries().lower_bound(from);
  return entry == index_.entries().end() ? nullptr : &entry->first;
}

const std::string* TopicSearch::next_by_topic(std::size_t& steps) {
  while (topic_ && steps != 0) {
    --steps;
    const std::string* const found = next_with_features(*topic_);
    if (!found || !mqtt::matches(filter_, *found)) {
      topic_ = found ? next_candidate(*found, filter_) : std::nullopt;
      continue;
    }
    topic_ = *found + '\0';
    if (index_.find(*found)) return found;
  }
  return nullptr;
}

// Only many matches pay for a walk over all positions.
void TopicSearch::collect_if_few(std::size_t& steps) {
  const std::size_t granted = steps / 4;
  std::size_t left = granted;
  std::vector<QueuePosition> positions;
  while (const std::string* topic = next_by_topic(left))
    positions.push_back(index_.find(*topic)->position);
  steps -= granted - left;
  std::ranges::sort(positions);
  if (!topic_) few_ = std::move(positions);
}

const std::string* TopicSearch::next_by_position(std::size_t& steps) {
  if (!std::exchange(has_collected_, true)) collect_if_few(steps);
  while (position_ < end_ && steps != 0) {
    --steps;
    if (few_) {
      const auto known = std::ranges::lower_bound(*few_, position_);
      position_ = known == few_->end() ? end_ : *known;
    }
    const TopicLookup::Placed* const found = index_.topics().next_at(position_);
    position_ = (found ? found->first : end_) + 1;
    if (found && position_ <= end_ && mqtt::matches(filter_, *found->second)) return found->second;
  }
  return nullptr;
}

}  // namespace coney
