#pragma once
// What Bridges runs for a plan: a shovel, a federation link, or a part of the move from RabbitMQ.
// Used on the bridges' thread.

#include <functional>
#include <memory>

#include "broker/bridge/bridge_plan.h"
#include "broker/shard/event_loop.h"
#include "broker/shard/server_context.h"

namespace coney {

struct BridgeContext {
  const ServerContext& server;
  std::shared_ptr<EventLoop> loop;
  // Has BridgeTask::turn() called soon.
  std::function<void()> wake;
};

class BridgeTask {
 public:
  using Clock = EventLoop::Clock;

  virtual ~BridgeTask() = default;

  // Is called when the task has asked for it, and every Bridges::kTick.
  virtual void turn(Clock::time_point now) = 0;
  // REQUIRES: the plan continues the present one.
  virtual void update(const BridgePlan& plan) {
    if (plan.local_stream != StoredQueueId{}) plan_.local_stream = plan.local_stream;
  }
  // The task takes nothing new, and ends once its messages have arrived, or at the deadline. With
  // `for_good`, it deletes what it has declared at the source.
  virtual void stop(bool for_good, Clock::time_point deadline) = 0;
  virtual bool has_ended() const = 0;
  // The destination has refused the next message several times.
  virtual bool is_held_up() const { return false; }
  // See BridgeStatus::fields.
  virtual amqp::Table fields() = 0;

  const BridgePlan& plan() const { return plan_; }
  BridgeStatus::State state() const { return state_; }
  const std::string& error() const { return error_; }
  // Why the destination does not take the next message; usually empty.
  const std::string& refusal() const { return refusal_; }

 protected:
  BridgeTask(BridgeContext context, BridgePlan plan)
      : context_(std::move(context)), plan_(std::move(plan)) {}

  const BridgeContext context_;
  BridgePlan plan_;
  BridgeStatus::State state_ = BridgeStatus::State::kStarting;
  std::string error_, refusal_;
};

}  // namespace coney
