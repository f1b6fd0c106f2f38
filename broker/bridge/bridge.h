#pragma once
// What shovels and federation links have in common: they consume at one connection, publish at
// another, and acknowledge what has arrived. Each end is connected again by itself. Used on the
// bridges' thread.

#include "broker/bridge/bridge_end.h"
#include "broker/bridge/bridge_plan.h"
#include "broker/bridge/bridge_task.h"
#include "broker/bridge/stream_place.h"
#include "broker/bridge/transit.h"
#include "broker/shard/server_context.h"

namespace coney {

class Bridge : public BridgeTask, private SessionListener {
 public:
  void turn(Clock::time_point now) final;
  void stop(bool for_good, Clock::time_point deadline) final;
  bool is_stopping() const { return phase_ != Phase::kRunning; }
  bool has_ended() const final { return phase_ == Phase::kEnded; }
  bool is_held_up() const final;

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
  // Each message has to be answered by on_confirm(). end_sending() follows in the same turn.
  virtual void send(const Message& message) { destination_.session()->publish(route_, message); }
  virtual void end_sending() {}
  void on_confirm(PublishSequence sequence, bool multiple, bool accepted) final;

  // Only if it is not there: one that is may have other arguments.
  static void provide_queue(ClientSession& at, const QueueRecord& queue,
                            const ClientSession::Then& then = {});

  BridgeRoute route_;
  Transit transit_;
  BridgeEnd source_, destination_;

 private:
  enum class Phase : std::uint8_t { kRunning, kDraining, kClosing, kEnded };
  enum class Stage : std::uint8_t { kConnecting, kPreparing, kTuning, kReady };

  void on_delivery(DeliveryTag tag, bool redelivered, MessageRef message) override;
  BridgeEnd::Setup setup_of(std::vector<AmqpUri> uris, const std::string& name,
                            std::optional<Amqp10Terminus> terminus) const;
  void notice_losses(Clock::time_point now);
  static std::optional<Stage> advance(BridgeEnd& end, Stage& stage);
  void get_ready(Clock::time_point now);
  void check_source_if_due(Clock::time_point now);
  void retry_if_due(Clock::time_point now);
  void consume(Clock::time_point now);
  void choose_start();
  void store_place(Clock::time_point now, bool is_last);
  void forward(Clock::time_point now);
  void wind_down(Clock::time_point now);

  StreamPlace place_;
  bool was_consuming_ = false;
  const bool awaits_confirms_;
  Phase phase_ = Phase::kRunning;
  Stage source_stage_ = Stage::kConnecting, destination_stage_ = Stage::kConnecting;
  bool ends_for_good_ = false;
  std::chrono::milliseconds pause_;  // After the next refusal. It grows while nothing arrives.
  std::uint64_t arrived_before_ = 0;
  Clock::time_point retry_at_, deadline_, check_at_;
};

}  // namespace coney
