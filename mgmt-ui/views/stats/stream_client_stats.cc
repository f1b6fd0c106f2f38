#include "mgmt-ui/views/stats/stream_client_stats.h"

#include <algorithm>

namespace coney::management {
namespace {

Millisecond time_of_last_move(const StreamSubscriptionState& subscription,
                              const StreamClientStats* before, Millisecond now) {
  if (!before) return now;
  const auto& all = before->subscriptions;
  const auto found = std::ranges::lower_bound(all, subscription.id, {}, &SubscriptionStats::id);
  const bool has_stayed = found != all.end() && found->id == subscription.id &&
                          found->consumer == subscription.consumer &&
                          found->next == subscription.next;
  return has_stayed ? found->moved_at : now;
}

}  // namespace

StreamClientStats::StreamClientStats(const StreamClientState& state,
                                     const StreamClientStats* before, Millisecond now)
    : publishers(state.publishers) {
  for (const StreamSubscriptionState& each : state.subscriptions)
    subscriptions.push_back({each, time_of_last_move(each, before, now)});
  std::ranges::sort(publishers, {}, &StreamPublisherState::id);
  std::ranges::sort(subscriptions, {}, &SubscriptionStats::id);
}

const SubscriptionStats* StreamClientStats::find_consumer(ConsumerNumber number) const {
  const auto found = std::ranges::find(subscriptions, number, &SubscriptionStats::consumer);
  return found == subscriptions.end() ? nullptr : &*found;
}

std::string_view activity_text(StreamActivity activity) {
  if (activity == StreamActivity::kWaiting) return "waiting";
  return activity == StreamActivity::kSingleActive ? "single_active" : "up";
}

}  // namespace coney::management
