#include "mgmt-ui/features/findings/watched_stream.h"

#include <algorithm>
#include <set>
#include <string_view>

namespace coney::management::findings {
namespace {

constexpr double kReconnecting = 10'000;  // A consumer is not away before this time has passed.

using PlacesByOffset = std::multimap<std::uint64_t, ReadingPlace>;

// The subscription may belong to a client that stores offsets under a name which it does not tell.
// It is taken to own the newest offset that it has resumed from or has been sent.
void drop_offset_of_nameless(const WatchedSubscription& subscription, PlacesByOffset& unknown) {
  auto behind = unknown.upper_bound(subscription.progress.next);
  if (behind == unknown.begin()) return;
  --behind;
  if (subscription.has_filter || behind->first >= subscription.progress.start)
    unknown.erase(behind);
}

void add_absent_consumers(const WatchedStream& stream, std::vector<ReadingPlace>& places) {
  std::set<std::string_view> running;
  for (const WatchedSubscription& each : stream.subscriptions) running.insert(each.name);
  PlacesByOffset unknown;  // No subscription has had their names.
  for (const TrackedValue& stored : stream.offsets) {
    if (running.contains(stored.name) || stored.value >= stream.end) continue;
    const ReadingPlace place{.next = stored.value + 1, .stored = &stored};
    const auto former = stream.former_subscriptions.find(stored.name);
    if (former == stream.former_subscriptions.end()) {
      unknown.emplace(place.next, place);
    } else if (!former->second.had_filter && former->second.ago >= kReconnecting) {
      places.push_back(place);
    }
  }
  for (const WatchedSubscription& each : stream.subscriptions) {
    if (each.name.empty() && !each.is_standby) drop_offset_of_nameless(each, unknown);
  }
  for (const auto& [next, place] : unknown) places.push_back(place);
}

}  // namespace

std::uint64_t WatchedStream::lag_of(std::uint64_t next) const {
  return end - std::min(std::max(next, first), end);
}

std::vector<ReadingPlace> places_in(const WatchedStream& stream) {
  std::vector<ReadingPlace> places;
  for (const WatchedSubscription& each : stream.subscriptions) {
    if (each.is_standby || each.has_filter || !each.progress.is_placed) continue;
    places.push_back({std::max(each.progress.next, stream.first), &each});
  }
  add_absent_consumers(stream, places);
  std::ranges::stable_sort(places, {}, &ReadingPlace::next);
  return places;
}

std::optional<std::uint64_t> largest_stored_lag(const WatchedStream& stream) {
  for (const ReadingPlace& place : places_in(stream)) {
    if (place.stored) return stream.lag_of(place.next);
  }
  return std::nullopt;
}

}  // namespace coney::management::findings
