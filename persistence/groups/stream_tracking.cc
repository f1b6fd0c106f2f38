#include "persistence/groups/stream_tracking.h"

#include <algorithm>

namespace coney {

bool StreamTracking::apply(const TrackOperation& track) {
  const std::optional<std::uint64_t> before = find(track.kind, track.name);
  if (before < track.follows) return false;
  Table& table = table_of(track.kind);
  if (!track.value) {
    if (const auto gone = table.places.extract(track.name)) table.values.erase(gone.mapped());
    return true;
  }
  if (before) {
    const auto place = table.places.at(track.name);
    place->value = track.kind == Tracked::kOffset ? *track.value : std::max(*before, *track.value);
    table.values.splice(table.values.end(), table.values, place);
    return true;
  }
  if (is_full(track.kind)) {
    table.places.erase(table.values.front().name);
    table.values.pop_front();
  }
  table.values.push_back({std::string(track.name), *track.value});
  table.places.emplace(table.values.back().name, std::prev(table.values.end()));
  return true;
}

std::optional<std::uint64_t> StreamTracking::find(Tracked kind, std::string_view name) const {
  const Table& table = table_of(kind);
  const auto place = table.places.find(name);
  return place == table.places.end() ? std::nullopt : std::optional(place->second->value);
}

std::vector<TrackedValue> StreamTracking::all(Tracked kind) const {
  return {table_of(kind).values.begin(), table_of(kind).values.end()};
}

bool StreamTracking::empty() const {
  return std::ranges::all_of(tables_, [](const Table& table) { return table.places.empty(); });
}

void StreamTracking::write(OperationWriter& to) const {
  for (const Tracked kind : {Tracked::kOffset, Tracked::kPublishingId, Tracked::kTurn}) {
    for (const TrackedValue& each : table_of(kind).values)
      to.add(TrackOperation{kind, each.name, each.value});
  }
}

}  // namespace coney
