#include "broker/model/exchange/weighted_bindings.h"

#include <algorithm>
#include <boost/unordered/unordered_flat_set.hpp>

namespace coney {

void WeightedBindings::add(std::string_view routing_key, const amqp::Table& arguments,
                           DestinationIndex destination) {
  add_numbered(routing_key, arguments, destination, last_ + 1);
}

void WeightedBindings::add_numbered(std::string_view routing_key, const amqp::Table&,
                                    DestinationIndex destination, BindingNumber number) {
  shares_.edit(number) = {destination, weight_of(routing_key)};
  last_ = std::max(last_, number);
  ranges_.reset();
}

// The latest of equal bindings goes, so that the fewest keys move.
void WeightedBindings::remove(std::string_view routing_key, const amqp::Table& arguments,
                              DestinationIndex destination) {
  const std::uint64_t weight = weight_of(routing_key);
  BindingNumber latest = 0;
  for (const auto& [number, share] : shares_) {
    if (share.destination == destination && share.weight == weight)
      latest = std::max(latest, number);
  }
  remove_numbered(routing_key, arguments, destination, latest);
}

void WeightedBindings::remove_numbered(std::string_view, const amqp::Table&, DestinationIndex,
                                       BindingNumber number) {
  if (shares_.erase(number)) ranges_.reset();
}

DestinationIndex WeightedBindings::owner_of(std::uint64_t bucket) const {
  return std::ranges::upper_bound(ranges(), bucket, {}, &Range::end)->destination;
}

const std::vector<WeightedBindings::Range>& WeightedBindings::ranges() const {
  return ranges_.get([this] {
    std::vector<std::pair<BindingNumber, Share>> ordered(shares_.begin(), shares_.end());
    std::ranges::sort(ordered, {}, [](const auto& each) { return each.first; });
    boost::unordered_flat_set<DestinationIndex> seen;
    std::vector<Range> made;
    std::uint64_t end = 0;
    for (const auto& [number, share] : ordered) {
      if (!counts_destinations_once() || seen.insert(share.destination).second)
        made.push_back({share.destination, end += share.weight});
    }
    return made;
  });
}

}  // namespace coney
