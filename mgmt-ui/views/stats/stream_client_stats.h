#pragma once
// What a connection of the stream protocol has told of its publishers and subscriptions. Immutable
// once it is made. Pure.

#include <cstdint>
#include <string_view>
#include <vector>

#include "broker/base/ids.h"
#include "broker/model/stats/stream_client_state.h"
#include "mgmt-ui/views/stats/history.h"

namespace coney::management {

struct SubscriptionStats : StreamSubscriptionState {
  Millisecond moved_at = 0;  // When `next` has last changed.
};

struct StreamClientStats {
  // `before` may be null.
  StreamClientStats(const StreamClientState& state, const StreamClientStats* before,
                    Millisecond now);

  // Returns null if there is none.
  const SubscriptionStats* find_consumer(ConsumerNumber number) const;

  // Both are sorted by their ids.
  std::vector<StreamPublisherState> publishers;
  std::vector<SubscriptionStats> subscriptions;
};

// "up", "single_active" or "waiting".
std::string_view activity_text(StreamActivity activity);

}  // namespace coney::management
