#include "mgmt-ui/http/routing/stream_lag.h"

#include "mgmt-ui/http/routing/tables_of.h"

namespace coney::management {

// A subscription that has stopped reading does not learn that its stream grows, so the stream's own
// report has to tell. But the two reports can be a second apart, and a subscription that keeps up
// must not seem to lag by the messages of that second.
std::uint64_t offset_lag(const Call& call, std::string_view vhost,
                         const SubscriptionStats& subscription) {
  constexpr Millisecond kStoppedAfter = 2000;
  if (!subscription.is_active()) return 0;
  const bool has_stopped =
      call.services.statistics().now() - subscription.moved_at >= kStoppedAfter;
  if (!has_stopped && !(call.is_current && subscription.credits == 0)) return subscription.lag;
  const Vhost* in = call.directory.find_vhost(vhost);
  const CatalogQueue* stream = in ? in->find_queue(subscription.stream) : nullptr;
  const QueueStats* stats = stream ? tables(call).find(stream->id) : nullptr;
  const std::uint64_t end = stats ? stats->gauges.next_offset : 0;
  return std::max(subscription.lag, end - std::min(end, subscription.next));
}

}  // namespace coney::management
