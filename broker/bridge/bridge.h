#pragma once
// What shovels and federation links have in common: they consume at one connection, publish at
// another, and acknowledge what has arrived. Each end is connected again by itself. Used on the
// bridges' thread.

#include "broker/bridge/bridge_end.h"
#include "broker/bridge/bridge_plan.h"
#include "broker/bridge/transit.h"
#include "broker/shard/server_context.h"

namespace coney {

struct BridgeContext {
  const ServerContext& server;
  std::shared_ptr<EventLoop> loop;
  // Has Bridge::turn() called soon.
  std::function<void()> wake;
};

class Bridge : private SessionListener {
 public:
  using Clock = EventLoop::Clock;

  ~Bridge() override = default;

  // After it has asked for it, and every Bridges::kTick.
  void turn(Clock::time_point now);
  // REQUIRES: it continues the present one.
  virtual void update(const BridgePlan& /*plan*/) {}
  // It takes nothing new, and ends once what it has is through, or at the deadline. `for_good`:
  // what it has made at the source goes.
  void stop(bool for_good, Clock::time_point deadline);
  bool is_stopping() const { return phase_ != Phase::kRunning; }
  bool has_ended() const { return phase_ == Phase::kEnded; }

  const BridgePlan& plan() const { return plan_; }
  BridgeStatus::State state() const { return state_; }
  const std::string& error() const { return error_; }
  // Why the destination does not take the next message; usually empty.
  const std::string& refusal() const { return refusal_; }
  // It has refused that message several times.
  bool is_held_up() const;
  // See BridgeStatus::fields.
  virtual amqp::Table fields() = 0;

 protected:
  struct Ends {
    std::string name;
    std::vector<AmqpUri> source, destination;
    std::optional<Amqp10Terminus> source_terminus{}, destination_terminus{};
  };

  Bridge(const BridgeContext& context, BridgePlan plan, Ends ends);

  // Of each new connection of 0-9-1: the calls that declare what is needed there.
  virtual void prepare_source(ClientSession& source) = 0;
  virtual void prepare_destination(ClientSession& /*destination*/) {}
  // Called every few seconds while both ends are ready. A server tells nobody when it deletes an
  // exchange, so this makes calls that fail if one is missing, or that restore a lost binding.
  virtual void check_source(ClientSession& /*source*/) {}
  // Asked in each turn in which both ends are ready.
  virtual bool wants_messages(Clock::time_point now) = 0;
  // How many further messages it takes. The others go back to their queue in the end.
  virtual std::uint64_t room() const { return UINT64_MAX; }
  // What is to be published; null: nothing.
  virtual MessageRef convert(MessageRef message, bool redelivered) = 0;
  virtual void clean_up(ClientSession& /*source*/) {}

  // Only if it is not there: one that is may have other arguments.
  static void provide_queue(ClientSession& at, const QueueRecord& queue,
                            const ClientSession::Then& then = {});

  const BridgeContext context_;
  BridgePlan plan_;
  BridgeRoute route_;
  Transit transit_;
  BridgeEnd source_, destination_;

 private:
  enum class Phase : std::uint8_t { kRunning, kDraining, kClosing, kEnded };
  enum class Stage : std::uint8_t { kConnecting, kPreparing, kTuning, kReady };

  void on_delivery(DeliveryTag tag, bool redelivered, MessageRef message) override;
  void on_confirm(PublishSequence sequence, bool multiple, bool accepted) override;
  BridgeEnd::Setup setup_of(std::vector<AmqpUri> uris, const std::string& name,
                            std::optional<Amqp10Terminus> terminus) const;
  void notice_losses(Clock::time_point now);
  static std::optional<Stage> advance(BridgeEnd& end, Stage& stage);
  void get_ready(Clock::time_point now);
  void check_source_if_due(Clock::time_point now);
  void retry_if_due(Clock::time_point now);
  void forward(Clock::time_point now);
  void wind_down(Clock::time_point now);

  const bool awaits_confirms_;
  Phase phase_ = Phase::kRunning;
  Stage source_stage_ = Stage::kConnecting, destination_stage_ = Stage::kConnecting;
  BridgeStatus::State state_ = BridgeStatus::State::kStarting;
  std::string error_, refusal_;
  bool ends_for_good_ = false;
  std::chrono::milliseconds pause_;  // After the next refusal. It grows while nothing arrives.
  std::uint64_t arrived_before_ = 0;
  Clock::time_point retry_at_, deadline_, check_at_;
};

}  // namespace coney
