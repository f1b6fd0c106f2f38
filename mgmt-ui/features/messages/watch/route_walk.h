#pragma once
// Finds the bindings by which a message has reached its queues. Routing does not remember them, so
// each binding on the way is tried again alone. Used by the thread that owns the catalog.

#include <boost/json/array.hpp>
#include <span>

#include "broker/model/message/message.h"
#include "broker/topology/catalog.h"

namespace coney::management::watch {

inline constexpr std::size_t kMostHops = 64;

// Each hop is {"by", "source", "destination_type", "destination"}, where "by" is "binding", "name",
// "alternate" or "holding". A binding adds "routing_key", and the beginning of its "arguments" as
// text. Hops that lead to none of the targets are left out, and so are those beyond kMostHops.
boost::json::array hops_of(const Vhost& vhost, const Message& message,
                           std::span<const QueueId> targets);

}  // namespace coney::management::watch
