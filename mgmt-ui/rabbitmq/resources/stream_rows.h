#pragma once
// What the publishers and subscriptions of the stream protocol look like in the API. Used by the
// management's thread.

#include <boost/json.hpp>
#include <memory>
#include <vector>

#include "mgmt-ui/http/routing/call.h"
#include "mgmt-ui/views/stats/stats_tables.h"

namespace coney::management {

// A publisher or a subscription as it was last told. It stays valid when its connection has gone.
template <typename State>
struct StreamUser {
  ConnectionId connection;
  std::shared_ptr<const ConnectionFacts> facts;
  std::shared_ptr<const State> state;
};
using StreamPublisher = StreamUser<StreamPublisherState>;
using StreamConsumer = StreamUser<SubscriptionStats>;

// An empty field selects all.
struct StreamSelection {
  std::string_view vhost{}, stream{};
  const ConnectionStats* connection = nullptr;
};
// Those that the caller may see, by connection and id.
std::vector<StreamPublisher> stream_publishers(const Call& call, const StreamSelection& wanted);
std::vector<StreamConsumer> stream_consumers(const Call& call, const StreamSelection& wanted);

boost::json::object stream_row(const Call& call, const StreamPublisher& publisher);
boost::json::object stream_row(const Call& call, const StreamConsumer& consumer);
boost::json::object stream_connection_details(const Call& call, ConnectionId connection,
                                              const ConnectionFacts& facts);

// The answers of the routes that list them.
Answer list_stream_publishers(const Call& call, const StreamSelection& wanted);
Answer list_stream_consumers(const Call& call, const StreamSelection& wanted);

}  // namespace coney::management
