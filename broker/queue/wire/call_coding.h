#pragma once
// Encodes the calls that a proxy sends to the leader of a replicated queue, and the leader's
// answers. Pure.

#include <optional>
#include <variant>

#include "broker/model/stats/counters.h"
#include "broker/model/stats/stats_event.h"
#include "broker/queue/interfaces/browsing.h"
#include "broker/queue/interfaces/queue_call.h"
#include "persistence/groups/group_records.h"

namespace coney {

using ProxyCall = std::variant<QueueCall, BrowseCall>;

// decode_call() reads both kinds as a ProxyCall.
Payload encode_call(const QueueCall& call);
Payload encode_call(const BrowseCall& call);
std::optional<ProxyCall> decode_call(std::string_view bytes);

Payload encode_answer(const QueueAnswer& answer);
std::optional<QueueAnswer> decode_answer(std::string_view bytes);

Payload encode_slice(BrowseSlice slice);
std::optional<BrowseSlice> decode_slice(std::string_view bytes);

struct QueueStatistics {
  QueueCounters counters;
  QueueGauges gauges;
  friend bool operator==(const QueueStatistics&, const QueueStatistics&) = default;
};
Payload encode_statistics(const QueueStatistics& statistics);
std::optional<QueueStatistics> decode_statistics(std::string_view bytes);

}  // namespace coney
