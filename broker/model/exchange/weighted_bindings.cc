#include "broker/model/exchange/weighted_bindings.h"

#include <algorithm>

namespace coney {

void WeightedBindings::add(std::string_view routing_key, const amqp::Table& arguments,
                           DestinationIndex destination) {
  add_numbered(routing_key, arguments, destination, last_ + 1);
}

void WeightedBindings::add_numbered(std::string_view routing_key, const amqp::Table&,
                                    DestinationIndex destination, BindingNumber number) {
  const Share share{destination, weight_of(routing_key)};
  // A table that nobody has needed since a removal is not made now either.
  const bool has_table = table_ || empty() || renumbered_->is_known();
  table_ = has_table && number > last_ ? std::optional(table()) : std::nullopt;
  renumbered_ = Shared<Lazy<Table>>::make();
  if (table_) append(*table_, share);
  shares_.edit(number) = share;
  last_ = std::max(last_, number);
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
  if (!shares_.erase(number)) return;
  table_.reset();
  renumbered_ = Shared<Lazy<Table>>::make();
}

DestinationIndex WeightedBindings::owner_of(std::uint64_t bucket) const {
  const SharedVector<Range>& ranges = table().ranges;
  std::size_t low = 0;
  for (std::size_t high = ranges.size() - 1; low != high;) {
    const std::size_t middle = (low + high) / 2;
    bucket < ranges[middle].end ? high = middle : low = middle + 1;
  }
  return ranges[low].destination;
}

void WeightedBindings::append(Table& to, const Share& share) const {
  if (to.counted.contains(share.destination)) return;
  if (counts_destinations_once()) to.counted.insert(share.destination);
  to.ranges.push_back(
      {share.destination, (to.ranges.empty() ? 0 : to.ranges.back().end) + share.weight});
}

const WeightedBindings::Table& WeightedBindings::table() const {
  if (table_) return *table_;
  return renumbered_->get([this] {
    std::vector<std::pair<BindingNumber, Share>> ordered(shares_.begin(), shares_.end());
    std::ranges::sort(ordered, {}, [](const auto& each) { return each.first; });
    Table made;
    for (const auto& [number, share] : ordered) append(made, share);
    return made;
  });
}

}  // namespace coney
