#include "broker/protocols/mqtt/state/topic_lookup.h"

namespace coney {

// The order of topics serves for the first level.
std::vector<TopicLookup::Feature> TopicLookup::features_of(std::string_view filter) {
  constexpr std::size_t kDeepest = 12;
  std::vector<Feature> features;
  std::size_t depth = 0;
  for (std::size_t begin = 0; begin <= filter.size(); ++depth) {
    const std::string_view level = filter.substr(begin, filter.find('/', begin) - begin);
    if (level == "#") return features;
    if (depth != 0 && depth < kDeepest && level != "+")
      features.push_back(std::hash<std::string_view>()(level) + depth);
    begin += level.size() + 1;
  }
  features.push_back(depth);
  return features;
}

void TopicLookup::add(const std::string& topic, QueuePosition position) {
  for (const Feature feature : features_of(topic)) by_feature_.insert({feature, &topic});
  by_position_.insert({position, &topic});
}

void TopicLookup::remove(const std::string& topic, QueuePosition position) {
  for (const Feature feature : features_of(topic)) by_feature_.erase({feature, &topic});
  by_position_.erase({position, &topic});
}

const std::string* TopicLookup::next_with(Feature feature, const std::string& from) const {
  const Posting* found = by_feature_.lower_bound({feature, &from});
  return found && found->first == feature ? found->second : nullptr;
}

}  // namespace coney
