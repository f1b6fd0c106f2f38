#pragma once
// The wire format of statistics events. Each event is prefixed with its length, so that a newer
// version can append fields. Pure.

#include <map>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "broker/model/stats/stats_event.h"

namespace coney::management {

// A replicated queue has a different QueueId on each node, so the wire carries its stored id.
struct ReplicatedIds {
  std::map<QueueId, StoredQueueId> stored;
  std::unordered_map<StoredQueueId, QueueId> local;
};

// Returns an empty string if other nodes have no use for the event.
std::string encode_event(const StatsEvent& event, NodeNumber self, const ReplicatedIds& ids);
// Decodes any number of concatenated events, and skips those that cannot be decoded.
std::vector<StatsEvent> decode_events(std::string_view bytes, NodeNumber self,
                                      const ReplicatedIds& ids);

}  // namespace coney::management
