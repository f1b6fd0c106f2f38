#include "broker/protocols/mqtt/filter_set.h"

#include <algorithm>
#include <utility>

#include "protocols/mqtt/topic.h"

namespace coney {

const FilterSet::Subscription* FilterSet::find(std::string_view filter) const {
  for (const Filters* filters : {&literals_, &patterns_}) {
    if (const auto found = filters->find(filter); found != filters->end()) return &found->second;
  }
  return nullptr;
}

void FilterSet::put(const std::string& filter, Subscription subscription) {
  erase(filter);
  count(filter, subscription.options, 1);
  Filters& filters = filter.find_first_of("+#*.") == std::string::npos ? literals_ : patterns_;
  const auto added = filters.emplace(filter, std::move(subscription)).first;
  if (&filters == &patterns_) add_to_index(*added);
}

void FilterSet::add_to_index(const Filters::value_type& added) {
  constexpr std::size_t kIndexedFrom = 16;
  if (index_) return index_->add(added.second.binding->routing_key, added);
  if (patterns_.size() < kIndexedFrom) return;
  index_ = std::make_unique<PatternIndex<Filters::value_type>>();
  for (const auto& each : patterns_) index_->add(each.second.binding->routing_key, each);
}

void FilterSet::erase(std::string_view filter) {
  for (Filters* filters : {&literals_, &patterns_}) {
    const auto found = filters->find(filter);
    if (found == filters->end()) continue;
    count(filter, found->second.options, -1);
    if (index_ && filters == &patterns_) index_->remove(found->second.binding->routing_key, *found);
    filters->erase(found);
  }
}

void FilterSet::count(std::string_view filter, const mqtt::SubscriptionOptions& options,
                      int change) {
  change > 0 ? load_.add(filter) : load_.remove(filter);
  if (options.no_local) no_local_ += change;
  if (options.no_local || options.retain_as_published || options.id != 0 || options.qos == 2 ||
      filter.find_first_of("*.") != std::string_view::npos)
    unusual_ += change;
}

FilterSet::Match FilterSet::match(const MqttView& message, Source source,
                                  std::string_view client_id, bool by_key,
                                  std::vector<mqtt::SubscriptionOptions>* each) const {
  const MqttTrailer& trailer = message.trailer();
  const std::string_view topic = message.routed_topic(), key = message.message().routing_key();
  const bool by_topic = trailer.topic.size() > key.size() || (trailer.is_from_mqtt && !by_key);
  const bool is_confusable = by_topic && (!trailer.topic.empty() || topic.starts_with('$'));
  const std::uint8_t usual_qos = source == Source::kQos0 ? 0 : 1;
  if (unusual_ == 0 && !each && !is_confusable && source != Source::kShared)
    return {.qos = usual_qos};

  Match match{.is_wanted = false};
  bool is_explained = is_confusable;  // The routing has a reason, even if no subscription wants it.
  const auto is_of_source = [source](const Subscription& subscription) {
    return source == Source::kShared ||
           (subscription.options.qos == 0) == (source == Source::kQos0);
  };
  const auto add = [&](const mqtt::SubscriptionOptions& options) {
    is_explained = true;
    if (options.no_local && !trailer.is_retained_copy && trailer.publisher == client_id) return;
    match.is_wanted = true;
    if (each) each->push_back(options);
    match.qos = std::max(match.qos, options.qos);
    match.retain_as_published = match.retain_as_published || options.retain_as_published;
    if (options.id != 0) match.ids.push_back(options.id);
  };
  if (const auto found = literals_.find(topic);
      found != literals_.end() && is_of_source(found->second))
    add(found->second.options);
  const auto compare = [&](const Filters::value_type& pattern) {
    const auto& [filter, subscription] = pattern;
    if (!is_of_source(subscription)) return;
    if (by_topic && mqtt::matches(filter, topic)) {
      add(subscription.options);
    } else if (mqtt::key_matches(subscription.binding->routing_key, key)) {
      by_topic ? void(is_explained = true) : add(subscription.options);
    }
  };
  index_ ? index_->visit(key, topic, compare) : void(std::ranges::for_each(patterns_, compare));
  return is_explained ? match : Match{.qos = usual_qos};
}

}  // namespace coney
