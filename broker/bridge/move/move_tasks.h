#pragma once
// The tasks of the move of a whole broker. Their fields() have `vhost`, and `reason` during a
// fault. `complete_ms` says that everything had arrived so many milliseconds ago, and that nothing
// new has been seen since.

#include "broker/bridge/bridge_end.h"
#include "broker/bridge/bridge_task.h"

namespace coney::moving {

// Its field `queues` has `name`, `left`, `consumers` and `reason` of each queue that is not done.
std::unique_ptr<BridgeTask> make_queue_fetcher(const BridgeContext& context,
                                               const BridgePlan& plan);
// Its field `stream` has the name.
std::unique_ptr<BridgeTask> make_stream_copy(const BridgeContext& context, const BridgePlan& plan);

inline BridgeEnd::Setup end_at(const std::vector<std::string>& uris, const std::string& vhost,
                               const BridgeContext& context,
                               decltype(BridgeEnd::Setup::make_session) make_session = {}) {
  return {.loop = context.loop,
          .config = &context.server.config,
          .wake = context.wake,
          .uris = uris_of_vhost(uris, vhost),
          .name = std::string(kConnectionName),
          .reconnect_delay = std::chrono::seconds(2),
          .make_session = std::move(make_session)};
}

inline amqp::Value milliseconds_since(BridgeTask::Clock::time_point time) {
  return amqp::Value::int64((BridgeTask::Clock::now() - time) / std::chrono::milliseconds(1));
}

}  // namespace coney::moving
