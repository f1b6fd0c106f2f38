#pragma once
// What shards have counted, as bytes for another node. Each event has its length in front, so that
// a newer version may say more. Pure.

#include <map>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "broker/stats/stats_event.h"

namespace coney::management {

// A replicated queue has another id on each node: on the way it goes by its stored one.
struct ReplicatedIds {
  std::map<QueueId, StoredQueueId> stored;
  std::unordered_map<StoredQueueId, QueueId> local;
};

// Empty: it is of no use to others.
std::string encode_event(const StatsEvent& event, NodeNumber self, const ReplicatedIds& ids);
// Of any number of them back to back. What cannot be read is left out.
std::vector<StatsEvent> decode_events(std::string_view bytes, NodeNumber self,
                                      const ReplicatedIds& ids);

}  // namespace coney::management
